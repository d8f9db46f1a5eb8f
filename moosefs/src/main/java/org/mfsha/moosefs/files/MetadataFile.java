package org.mfsha.moosefs.files;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A checkpoint: a complete MooseFS metadata file in format {@code MFSM 2.x} (metadata.c, meta_store and
 * meta_check_metadatafile). Only the header and the end marker have been validated; sections are read on demand.
 *
 * @param path the location of the file
 * @param format the format version in the file's signature, such as {@code 2.0}
 * @param version the metadata version, which is also the version of the first changelog entry to apply
 * @param metadataId identifies the installation; 0 if not yet assigned
 * @param sizeBytes the file size
 */
public record MetadataFile(Path path, String format, long version, long metadataId, long sizeBytes) {
    private static final int HEADER_BYTES = 24;
    private static final int SECTION_HEADER_BYTES = 16;
    private static final String END_MARKER = "[MFS EOF MARKER]";
    private static final String NEVER_SAVED = "MFSM NEW";
    private static final int MAX_SECTIONS = 100;

    /**
     * Matches a section's layout version. Each of the two digits is {@code '0' + n} with n from 0 to 15, so 1.12 is
     * written as {@code 1.<} (metadata.c, meta_store_chunk).
     */
    private static final Pattern LAYOUT = Pattern.compile(" [0-?]\\.[0-?]");

    /**
     * A section of a metadata file.
     *
     * @param name four upper-case letters, such as {@code SESS}
     * @param format the layout version, with the major number in the upper four bits: 1.5 is 0x15, 1.12 is 0x1C
     * @param offset the file offset of the section's content
     * @param lengthBytes the length of the content
     */
    public record Section(String name, int format, long offset, long lengthBytes) {
        /** Returns the layout version as text, such as 1.12. */
        public String layout() {
            return (format >> 4) + "." + (format & 0xf);
        }
    }

    /**
     * Opens a metadata file and validates its header and end marker.
     *
     * @throws MetadataException if the file is not a metadata file or is incomplete
     */
    public static MetadataFile open(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(Fifos.requireNotFifo(path), StandardOpenOption.READ)) {
            long size = channel.size();
            if (size < HEADER_BYTES + SECTION_HEADER_BYTES) {
                throw new MetadataException(path + ": too short for a metadata file (" + size + " bytes)");
            }
            ByteBuffer header = read(channel, path, 0, HEADER_BYTES);
            String signature = text(header, 8);
            if (!signature.matches("MFSM [1-9]\\.[0-9]")) {
                throw new MetadataException(path + ": not a MooseFS metadata file");
            }
            String format = signature.substring(5);
            if (format.charAt(0) < '2') {
                throw new MetadataException(
                        path + ": metadata format " + format + " is not supported; 2.0 or later is required");
            }
            long version = header.getLong();
            long id = header.getLong();
            if (version < 1) {
                throw new MetadataException(path + ": metadata version " + version + " is out of range");
            }
            String end =
                    text(read(channel, path, size - END_MARKER.length(), END_MARKER.length()), END_MARKER.length());
            if (!end.equals(END_MARKER)) {
                throw new MetadataException(path + ": incomplete metadata file, the end marker is missing");
            }
            return new MetadataFile(path, format, version, id, size);
        }
    }

    /** Returns whether the file is the 8-byte placeholder of an installation that has never saved its metadata. */
    public static boolean isNeverSaved(Path path) throws IOException {
        return Files.size(path) == NEVER_SAVED.length()
                && Files.readString(path, StandardCharsets.ISO_8859_1).equals(NEVER_SAVED);
    }

    /**
     * Overwrites the version in the header, and fsyncs the file. No section depends on the version (metadata.c,
     * meta_store, 3.0.117 to 4.59.2). Does not follow a symbolic link.
     */
    public void writeVersion(long newVersion) throws IOException {
        try (FileChannel channel = DurableFile.openForWriting(path)) {
            ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).putLong(0, newVersion);
            channel.position(HEADER_BYTES - 2 * Long.BYTES);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }

    /** Returns all sections. Reads only their headers. */
    public List<Section> sections() throws IOException {
        List<Section> sections = new ArrayList<>();
        try (FileChannel channel = FileChannel.open(Fifos.requireNotFifo(path), StandardOpenOption.READ)) {
            long offset = HEADER_BYTES;
            while (true) {
                ByteBuffer header = read(channel, path, offset, SECTION_HEADER_BYTES);
                if (text(header.duplicate(), END_MARKER.length()).equals(END_MARKER)) {
                    return List.copyOf(sections);
                }
                Section section = section(header, offset);
                sections.add(section);
                if (sections.size() > MAX_SECTIONS) {
                    throw new MetadataException(path + ": more than " + MAX_SECTIONS + " sections");
                }
                offset = section.offset() + section.lengthBytes();
            }
        }
    }

    /** Returns the section with the given name, if present. */
    public Optional<Section> section(String name) throws IOException {
        return sections().stream()
                .filter(section -> section.name().equals(name))
                .findFirst();
    }

    /** Opens an unbuffered stream over a section's content. The caller should read it in blocks and must close it. */
    public InputStream open(Section section) throws IOException {
        return SectionStream.open(path, section.offset(), section.lengthBytes());
    }

    /** Copies the bytes from the offset {@code from} up to, but not including, {@code until}. */
    public void copy(long from, long until, OutputStream out) throws IOException {
        try (InputStream in = SectionStream.open(path, from, until - from)) {
            in.transferTo(out);
        }
    }

    private Section section(ByteBuffer header, long offset) throws MetadataException {
        String name = text(header, 4);
        String format = text(header, 4);
        long length = header.getLong();
        long start = offset + SECTION_HEADER_BYTES;
        if (!name.matches("[A-Z]{4}") || !LAYOUT.matcher(format).matches()) {
            throw new MetadataException(path + ": invalid section header at offset " + offset);
        }
        if (length < 0 || length > sizeBytes - start) {
            throw new MetadataException(path + ": section " + name + " at offset " + offset + " has a length of "
                    + Long.toUnsignedString(length) + " bytes, which extends beyond the end of the file");
        }
        int layout = ((format.charAt(1) - '0') << 4) + (format.charAt(3) - '0');
        return new Section(name, layout, start, length);
    }

    private static ByteBuffer read(FileChannel channel, Path path, long offset, int bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, offset + buffer.position()) < 0) {
                throw new EOFException(path + ": unexpected end of file at offset " + (offset + buffer.position()));
            }
        }
        return buffer.flip();
    }

    private static String text(ByteBuffer buffer, int bytes) {
        byte[] raw = new byte[bytes];
        buffer.get(raw);
        return new String(raw, StandardCharsets.ISO_8859_1);
    }
}
