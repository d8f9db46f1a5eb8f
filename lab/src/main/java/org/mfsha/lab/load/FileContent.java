package org.mfsha.lab.load;

import java.util.Arrays;
import java.util.OptionalInt;
import java.util.SplittableRandom;

/**
 * Describes the expected content of a file as records of equal length. Each record is generated from a seed, so no copy
 * of the data is stored.
 *
 * @param seed the seed of the first record; it is incremented for each following record
 * @param recordBytes the length of each record
 * @param records the number of acknowledged records
 */
public record FileContent(long seed, int recordBytes, int records) {
    /** Returns the bytes of one record, counted from 0. */
    public byte[] record(int number) {
        byte[] bytes = new byte[recordBytes];
        new SplittableRandom(seed + number).nextBytes(bytes);
        return bytes;
    }

    /** Returns a copy with one more record. */
    public FileContent appended() {
        return new FileContent(seed, recordBytes, records + 1);
    }

    /** Returns whether these bytes consist of exactly the acknowledged records. */
    public boolean matches(byte[] file) {
        return firstMismatch(file).isEmpty();
    }

    /**
     * Returns the index of the first missing or different record, or the number of records if the file has extra data.
     */
    OptionalInt firstMismatch(byte[] file) {
        for (int number = 0; number < records; number++) {
            int from = number * recordBytes;
            int to = from + recordBytes;
            if (to > file.length || !Arrays.equals(file, from, to, record(number), 0, recordBytes)) {
                return OptionalInt.of(number);
            }
        }
        return file.length > (long) recordBytes * records ? OptionalInt.of(records) : OptionalInt.empty();
    }
}
