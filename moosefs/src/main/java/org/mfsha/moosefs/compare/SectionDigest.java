package org.mfsha.moosefs.compare;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.Predicate;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.layout.Layout;
import org.mfsha.moosefs.layout.SectionReader;

/**
 * An order-independent digest of a section: one sum of record hashes per bucket. The bucket depends on the record's
 * key, so the two files' versions of a record fall into the same bucket. Uses 100 KiB regardless of the section's size.
 */
final class SectionDigest {
    private static final int BUCKET_BITS = 12;
    /** Memory overhead of a record buffered in a map: map entry, key, buffer and array. */
    static final int RECORD_OVERHEAD_BYTES = 200;

    private final long[] sums = new long[1 << BUCKET_BITS];
    private final long[] sizes = new long[1 << BUCKET_BITS];
    private final long[] counts = new long[1 << BUCKET_BITS];

    private SectionDigest() {}

    static SectionDigest of(MetadataFile file, MetadataFile.Section section, Layout layout, Predicate<Fields> ignored)
            throws IOException {
        SectionDigest digest = new SectionDigest();
        SectionReader.read(
                file, section, layout, (record, isHeader) -> (!isHeader && ignored.test(record)) || digest.add(record));
        return digest;
    }

    private boolean add(Fields record) {
        int bucket = bucket(record);
        sums[bucket] += record.hash();
        sizes[bucket] += record.length();
        counts[bucket]++;
        return true;
    }

    static int bucket(Fields record) {
        return (int) (record.keyHash() >>> (Long.SIZE - BUCKET_BITS));
    }

    /** Returns the buckets whose records differ between the two digests. */
    BitSet differingFrom(SectionDigest other) {
        BitSet differing = new BitSet();
        for (int i = 0; i < sums.length; i++) {
            differing.set(i, sums[i] != other.sums[i] || sizes[i] != other.sizes[i]);
        }
        return differing;
    }

    /** Estimates the memory needed to buffer the records of a bucket. */
    long estimatedBytes(int bucket) {
        return sizes[bucket] + counts[bucket] * RECORD_OVERHEAD_BYTES;
    }
}
