package org.mfsha.lab;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32;

/**
 * Writes one chunkserver's share of an {@link Installation}.
 *
 * <p>At startup a chunkserver reads the index file {@code .chunkdb} instead of scanning its disk, and registers every
 * chunk in it without checking that the chunk's file exists. All formats are from hddspacemgr.c
 * ({@code hdd_folder_fastscan}, {@code hdd_add_chunk}; 3.0.117, 4.57.5 and 4.59.2).
 *
 * @param number the chunkserver, counted from 0
 * @param directory the disk as listed in {@code mfshdd.cfg}
 */
record ChunkserverDisk(Installation installation, int number, Path directory) {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final int SUBDIRECTORIES = 256;
    private static final int CHUNK_VERSION = 1;
    private static final int HEADER_BYTES = 1024;
    private static final int CHECKSUMS_BYTES = 4096;
    private static final int BLOCK_BYTES = 65_536;
    private static final int DISK_USAGE_BYTES = 8192;

    /** Makes the chunkserver read the size from the chunk's file. */
    private static final int UNKNOWN_BLOCKS = 0xFFFF;

    private static final int BUFFER_BYTES = 1 << 20;
    private static final int MAX_RECORD_BYTES = 23;

    /** Returns the disk of a chunkserver host. */
    static ChunkserverDisk of(LabSpec spec, Host host) throws IOException {
        int number = spec.hosts().stream()
                .filter(other -> other.kind() == spec.kindWithChunks())
                .toList()
                .indexOf(host);
        return new ChunkserverDisk(spec.installation(), number, new ChunkserverInstance(host, 1).disk());
    }

    /** Creates the subdirectories and the chunks of the sample files on an empty disk. */
    void writeSamples() throws IOException {
        for (int index = 0; index < SUBDIRECTORIES; index++) {
            Files.createDirectory(subdirectory(index));
        }
        for (long chunk : installation.samples()) {
            if (installation.hasCopy(number, chunk)) {
                writeChunk(chunk);
            }
        }
    }

    private Path subdirectory(long index) {
        return directory.resolve(HEX.toHexDigits((byte) index));
    }

    private void writeChunk(long chunk) throws IOException {
        byte[] content = Installation.content(chunk);
        CRC32 checksum = new CRC32();
        checksum.update(Arrays.copyOf(content, BLOCK_BYTES));
        ByteBuffer start = ByteBuffer.allocate(HEADER_BYTES + CHECKSUMS_BYTES + content.length)
                .put("MFSC 1.0".getBytes(StandardCharsets.US_ASCII))
                .putLong(chunk)
                .putInt(CHUNK_VERSION)
                .putInt(HEADER_BYTES, (int) checksum.getValue())
                .put(HEADER_BYTES + CHECKSUMS_BYTES, content);
        String name = "chunk_" + HEX.toHexDigits(chunk) + "_" + HEX.toHexDigits(CHUNK_VERSION) + ".mfs";
        try (var file = new RandomAccessFile(subdirectory(chunk).resolve(name).toFile(), "rw")) {
            file.write(start.array());
            file.setLength(HEADER_BYTES + CHECKSUMS_BYTES + BLOCK_BYTES);
        }
    }

    /**
     * Writes {@code .chunkdb} with the chunks that exist on the disk now and the generated chunks that have no file.
     * The chunkserver deletes the index after reading it, so this must precede every start.
     *
     * @param majorVersion of the chunkserver: MooseFS 3 reads format 2, MooseFS 4 format 4
     */
    void writeIndex(int majorVersion) throws IOException {
        Path file = directory.resolve(".chunkdb");
        try (Index index = new Index(Files.newOutputStream(file), majorVersion >= 4, directory + "/")) {
            for (int subdirectory = 0; subdirectory < SUBDIRECTORIES; subdirectory++) {
                try (DirectoryStream<Path> chunks =
                        Files.newDirectoryStream(subdirectory(subdirectory), "chunk_*.mfs")) {
                    for (Path chunk : chunks) {
                        String[] name = chunk.getFileName().toString().split("[_.]", -1);
                        long id = HexFormat.fromHexDigitsToLong(name[1]);
                        index.add(id, HexFormat.fromHexDigits(name[2]), UNKNOWN_BLOCKS, 0, subdirectory, 0);
                    }
                }
            }
            long interval = installation.sampleInterval();
            for (long chunk = 1; chunk <= installation.files(); chunk++) {
                if (installation.hasCopy(number, chunk) && chunk % interval != 0) {
                    index.add(chunk, CHUNK_VERSION, 1, HEADER_BYTES, (int) (chunk % SUBDIRECTORIES), DISK_USAGE_BYTES);
                }
            }
        }
        // The index is ignored if a directory is newer, and the chunkserver creates its lock file there first.
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().plus(Duration.ofHours(1))));
    }

    /** Encodes a {@code .chunkdb} file. Closing it appends the end marker. */
    private static final class Index implements AutoCloseable {
        private final OutputStream out;
        private final boolean format4;
        private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

        Index(OutputStream out, boolean format4, String disk) {
            this.out = out;
            this.format4 = format4;
            byte[] path = disk.getBytes(StandardCharsets.UTF_8);
            buffer.put(("MFS CHUNKDB" + (format4 ? 4 : 2)).getBytes(StandardCharsets.US_ASCII));
            buffer.putShort((short) path.length).put(path);
        }

        void add(long chunk, int version, int blocks, int headerBytes, int subdirectory, int diskUsageBytes)
                throws IOException {
            if (buffer.remaining() < MAX_RECORD_BYTES) {
                flush();
            }
            buffer.putLong(chunk).putInt(version);
            buffer.putShort((short) blocks).putShort((short) headerBytes).putShort((short) subdirectory);
            if (format4) {
                boolean tested = chunk != 0;
                buffer.put((byte) (tested ? 1 : 0)).putInt(diskUsageBytes);
            }
        }

        private void flush() throws IOException {
            out.write(buffer.array(), 0, buffer.position());
            buffer.clear();
        }

        @Override
        public void close() throws IOException {
            try (out) {
                add(0, 0, 0, 0, 0, 0);
                flush();
            }
        }
    }
}
