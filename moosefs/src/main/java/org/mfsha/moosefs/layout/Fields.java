package org.mfsha.moosefs.layout;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.Printable;

/**
 * Reads the records of a section field by field, and holds the current record in canonical form: fields that a
 * changelog replay does not reproduce are set to zero. Does not allocate in the steady state, unless it is describing a
 * record as text. Not thread-safe.
 */
public final class Fields {
    private static final int BLOCK_BYTES = 64 * 1024;
    private static final int INITIAL_RECORD_BYTES = 512;
    /**
     * The canonical form of a longer field ends with a hash of its remaining bytes. A sparse file can have 2^31 chunks,
     * with 8 bytes for each (filesystem.c, MAX_INDEX, 4.59.2).
     */
    private static final int MAX_FIELD_BYTES = 128 * 1024;
    /** Exceeds the number of fields in every layout. */
    private static final int MAX_FIELDS = 64;

    private static final int MAX_SHOWN_BYTES = 80;

    private final InputStream in;
    private final int format;
    private final boolean collectsDescriptions;
    private final List<Field> descriptions = new ArrayList<>();

    private final byte[] block; // input buffer
    private int blockPosition;
    private int blockEnd;

    private byte[] bytes = new byte[INITIAL_RECORD_BYTES];
    private int length;
    private long keyHash;
    private long headerValue;

    private final String[] names = new String[MAX_FIELDS];
    private final long[] values = new long[MAX_FIELDS]; // valid for numeric fields only
    private final int[] ends = new int[MAX_FIELDS];
    private int count;

    /**
     * A field with its value formatted as text.
     *
     * @param key whether the field is part of the record's key
     */
    public record Field(String name, String value, boolean key) {}

    private Fields(InputStream in, byte[] block, int format, boolean collectsDescriptions, long headerValue) {
        this.in = in;
        this.block = block;
        this.format = format;
        this.collectsDescriptions = collectsDescriptions;
        this.headerValue = headerValue;
    }

    /** Creates a reader for a section with the given layout version. */
    static Fields of(InputStream section, int format) {
        return new Fields(section, new byte[BLOCK_BYTES], format, false, 0);
    }

    /**
     * Creates a reader that parses a copied record again in order to describe it as text. The last argument is the
     * value of {@link #headerValue()} at the first read.
     */
    static Fields forDescription(byte[] record, int format, long headerValue) {
        Fields fields = new Fields(InputStream.nullInputStream(), record, format, true, headerValue);
        fields.blockEnd = record.length;
        return fields;
    }

    /** Returns the layout version of the section. */
    int format() {
        return format;
    }

    /**
     * Returns the value of a numeric field of the current record.
     *
     * @throws IllegalArgumentException if the record has no such field
     */
    public long value(String field) {
        return values[index(field)];
    }

    /** Returns the bytes of a field of the current record, such as a name. */
    public byte[] content(String field) {
        int index = index(field);
        return Arrays.copyOfRange(bytes, index == 0 ? 0 : ends[index - 1], ends[index]);
    }

    private int index(String field) {
        for (int i = 0; i < count; i++) {
            if (names[i].equals(field)) {
                return i;
            }
        }
        throw new IllegalArgumentException("the current record has no field \"" + field + "\"");
    }

    /** Discards the current record and starts the next. */
    void startRecord() {
        length = 0;
        keyHash = 0;
        count = 0;
        descriptions.clear();
    }

    /** Reads a number of 1, 2, 4 or 8 bytes. */
    long number(String name, int width) throws IOException {
        long value = readNumber(name, width);
        describeNumber(name, value, false);
        return value;
    }

    /** Reads a number of 8 bytes without adding it to the record. */
    long skipLong() throws IOException {
        int start = length;
        long value = readNumber("", Long.BYTES);
        length = start;
        count--;
        return value;
    }

    /** Reads a number that is part of the record's key. */
    long key(String name, int width) throws IOException {
        long value = readNumber(name, width);
        keyHash = Hash.mix(keyHash ^ value);
        describeNumber(name, value, true);
        return value;
    }

    /** Reads two bytes of permission bits. */
    void octal(String name) throws IOException {
        long value = readNumber(name, 2);
        if (collectsDescriptions) {
            descriptions.add(new Field(name, String.format(Locale.ROOT, "0%o", value), false));
        }
    }

    /** Reads a timestamp in seconds since 1970. */
    void time(String name) throws IOException {
        long value = readNumber(name, 4);
        if (collectsDescriptions) {
            descriptions.add(new Field(name, Instant.ofEpochSecond(value).toString(), false));
        }
    }

    /** Reads an IPv4 address. */
    void address(String name, boolean key) throws IOException {
        long value = readNumber(name, 4);
        keyHash = key ? Hash.mix(keyHash ^ value) : keyHash;
        if (collectsDescriptions) {
            String text = (value >>> 24) + "." + ((value >>> 16) & 0xff) + "." + ((value >>> 8) & 0xff) + "."
                    + (value & 0xff);
            descriptions.add(new Field(name, text, key));
        }
    }

    /** Reads a name that is part of the record's key. */
    void keyText(String name, long width) throws IOException {
        int start = readBytes(name, width);
        keyHash = Hash.mix(keyHash ^ Hash.of(bytes, start, length));
        describeText(name, start, true);
    }

    /** Reads a name or other text. */
    void text(String name, long width) throws IOException {
        describeText(name, readBytes(name, width), false);
    }

    /** Reads bytes that are not interpreted. */
    void raw(String name, long width) throws IOException {
        int start = readBytes(name, width);
        if (collectsDescriptions && length > start) {
            int end = Math.min(length, start + MAX_SHOWN_BYTES);
            String shown = HexFormat.of().formatHex(bytes, start, end) + (end < length ? "..." : "");
            descriptions.add(new Field(name, width + " bytes " + shown, false));
        }
    }

    /**
     * Reads a field that a changelog replay does not reproduce, and zeroes it in the canonical form. {@link #value}
     * still returns the original value.
     */
    void notReproduced(String name, long width) throws IOException {
        int start = length;
        if (width <= Long.BYTES) {
            readNumber(name, (int) width);
        } else {
            readBytes(name, width);
        }
        Arrays.fill(bytes, start, length, (byte) 0);
    }

    /** Stores a value from the section header that is needed to parse the records. */
    void setHeaderValue(long value) {
        headerValue = value;
    }

    /** Returns the value last passed to {@link #setHeaderValue}. */
    public long headerValue() {
        return headerValue;
    }

    /** Returns a hash of the record's key fields. It is equal for all records that describe the same object. */
    public long keyHash() {
        return keyHash;
    }

    /** Returns a copy of the record's canonical bytes. */
    public byte[] copy() {
        return Arrays.copyOf(bytes, length);
    }

    /** Returns a hash of the record's canonical bytes. */
    public long hash() {
        return Hash.of(bytes, 0, length);
    }

    /** Returns the length of the record in bytes. */
    public int length() {
        return length;
    }

    boolean isAllZeros() {
        return Arrays.equals(bytes, 0, length, new byte[length], 0, length);
    }

    /** Returns the fields as text. Available only on a reader created by {@link #forDescription}. */
    List<Field> descriptions() {
        return List.copyOf(descriptions);
    }

    /** Returns whether the section has unread bytes. */
    boolean hasMore() throws IOException {
        return blockPosition < blockEnd || in.read() >= 0;
    }

    private long readNumber(String name, int width) throws IOException {
        int start = readBytes(name, width);
        long value = 0;
        for (int i = start; i < length; i++) {
            value = (value << 8) | (bytes[i] & 0xff);
        }
        values[count - 1] = value;
        return value;
    }

    private int readBytes(String name, long width) throws IOException {
        if (width < 0) {
            throw new MetadataException("metadata record has an invalid field length of " + width + " bytes");
        }
        int start = length;
        int end = start + (int) Math.min(width, MAX_FIELD_BYTES);
        if (end > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(end, bytes.length * 2));
        }
        readInto(bytes, start, end);
        if (width > MAX_FIELD_BYTES && !collectsDescriptions) { // A copied record is already canonical.
            ByteBuffer record = ByteBuffer.wrap(bytes);
            int last = end - Long.BYTES;
            record.putLong(last, hashInput(record.getLong(last), width - MAX_FIELD_BYTES));
        }
        length = end;
        names[count] = name;
        ends[count] = end;
        count++;
        return start;
    }

    private long hashInput(long seed, long width) throws IOException {
        byte[] part = new byte[BLOCK_BYTES];
        long hash = seed;
        for (long remaining = width; remaining > 0; remaining -= part.length) {
            int end = (int) Math.min(remaining, part.length);
            readInto(part, 0, end);
            hash = Hash.mix(hash ^ Hash.of(part, 0, end));
        }
        return hash;
    }

    private void readInto(byte[] target, int start, int end) throws IOException {
        for (int at = start; at < end; ) {
            if (blockPosition == blockEnd) {
                fill();
            }
            int part = Math.min(end - at, blockEnd - blockPosition);
            System.arraycopy(block, blockPosition, target, at, part);
            blockPosition += part;
            at += part;
        }
    }

    private void fill() throws IOException {
        blockPosition = 0;
        blockEnd = Math.max(0, in.read(block));
        if (blockEnd == 0) {
            throw new EOFException();
        }
    }

    private void describeNumber(String name, long value, boolean key) {
        if (collectsDescriptions) {
            descriptions.add(new Field(name, Long.toUnsignedString(value), key));
        }
    }

    private void describeText(String name, int start, boolean key) {
        if (collectsDescriptions) {
            int end = Math.min(length, start + MAX_SHOWN_BYTES);
            String text = Printable.of(new String(bytes, start, end - start, StandardCharsets.UTF_8));
            descriptions.add(new Field(name, "'" + text + (end < length ? "..." : "") + "'", key));
        }
    }
}
