package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.zip.CRC32;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;

/**
 * Downloads a master's latest checkpoint and its two newest changelogs over a dedicated connection.
 *
 * <p>The master opens all three files when the first is requested, so they are consistent with each other
 * (matomlserv.c, matomlserv_download_start). Each file is written under a {@code *.part} name, validated and fsynced
 * before it is renamed, the checkpoint last. A failure leaves no partial file under a final name, so it is always safe
 * to retry. The changelogs may end with a partial line, and may contain entries that are older than the checkpoint.
 */
public final class CheckpointDownload {
    /** The final file name of the downloaded checkpoint. */
    public static final String CHECKPOINT_NAME = "metadata.mfs.back";

    private static final int CHECKPOINT = 1;
    private static final int NEWEST_CHANGELOG = 11;
    private static final int OLDER_CHANGELOG = 12;
    private static final int BLOCK_BYTES = 1_000_000;
    /** Signature, version, metadata id (metadata.c, meta_store). */
    private static final int HEADER_BYTES = 24;

    private static final long MAX_FILE_BYTES = 1L << 42;

    private final PacketChannel channel;
    private final Path directory;
    private final Duration stepTimeout;
    private final DownloadLimit limit;

    CheckpointDownload(PacketChannel channel, Path directory, Duration stepTimeout, DownloadLimit limit) {
        this.limit = limit;
        this.channel = channel;
        this.directory = directory;
        this.stepTimeout = stepTimeout;
    }

    /** The result of a download. */
    public sealed interface Result {
        /**
         * The checkpoint and the changelogs have been downloaded.
         *
         * @param checkpoint the complete checkpoint, {@value #CHECKPOINT_NAME}. The changelogs are in the same
         *     directory as {@code changelog.0.mfs} and {@code changelog.1.mfs}, if the master had them
         */
        record Complete(MetadataFile checkpoint) implements Result {}

        /** The master has never saved its metadata and has only the 8-byte placeholder of a new installation. */
        record NeverSaved() implements Result {}

        /** The master refused the download because it has no metadata file. */
        record Refused() implements Result {}
    }

    /**
     * Downloads the checkpoint and the changelogs into {@code directory}, which must exist.
     *
     * @param master the address of the master's metalogger port (9419)
     * @param stepTimeout the timeout for connecting and for each reply
     * @throws IOException if the connection, a checksum or the validation failed; no new checkpoint is left in the
     *     directory
     */
    public static Result into(Path directory, InetSocketAddress master, Duration stepTimeout) throws IOException {
        return into(directory, Route.to(master), stepTimeout, DownloadLimit.none(), _ -> {});
    }

    /**
     * Like {@link #into(Path, InetSocketAddress, Duration)}, but limits the rate and reports the size of the
     * checkpoint.
     *
     * @param sizeListener receives the size in bytes before the transfer starts
     */
    public static Result into(
            Path directory, Route master, Duration stepTimeout, DownloadLimit limit, LongConsumer sizeListener)
            throws IOException {
        try (PacketChannel channel = PacketChannel.connect(master, stepTimeout, MetaloggerClient.MAX_PAYLOAD_BYTES)) {
            return new CheckpointDownload(channel, directory, stepTimeout, limit).run(sizeListener);
        }
    }

    /**
     * Describes a master's latest checkpoint.
     *
     * @param version the metadata version
     * @param metadataId identifies the installation
     * @param sizeBytes the file size
     */
    public record CheckpointInfo(long version, long metadataId, long sizeBytes) {}

    /**
     * Reads the header of the master's latest checkpoint without downloading the rest.
     *
     * @param master the address of the master's metalogger port (9419)
     * @param stepTimeout the timeout for connecting and for each reply
     * @return empty if the master has no metadata file or has never saved its metadata
     * @throws IOException if the connection or a checksum failed, or if the file is not a metadata file
     */
    public static Optional<CheckpointInfo> probe(Route master, Duration stepTimeout) throws IOException {
        try (PacketChannel channel = PacketChannel.connect(master, stepTimeout, MetaloggerClient.MAX_PAYLOAD_BYTES)) {
            CheckpointDownload download =
                    new CheckpointDownload(channel, Path.of(""), stepTimeout, DownloadLimit.none());
            long size = download.start(CHECKPOINT);
            if (size < HEADER_BYTES) {
                return Optional.empty();
            }
            ByteBuffer header = download.block(0, HEADER_BYTES);
            channel.send(Packet.empty(Packet.DOWNLOAD_END));
            byte[] signature = new byte[8];
            header.get(signature);
            if (!new String(signature, StandardCharsets.ISO_8859_1).startsWith("MFSM ")) {
                throw new ProtocolException(
                        "the file offered by " + channel.peer() + " is not a MooseFS metadata file");
            }
            return Optional.of(new CheckpointInfo(header.getLong(), header.getLong(), size));
        }
    }

    /**
     * Downloads only the checkpoint into {@code directory}, which must exist, as {@value #CHECKPOINT_NAME}.
     *
     * @throws IOException if the master has no checkpoint, or for the same reasons as {@link #into}
     */
    public static MetadataFile checkpointInto(Path directory, Route master, Duration stepTimeout, DownloadLimit limit)
            throws IOException {
        try (PacketChannel channel = PacketChannel.connect(master, stepTimeout, MetaloggerClient.MAX_PAYLOAD_BYTES)) {
            return new CheckpointDownload(channel, directory, stepTimeout, limit).downloadCheckpointOnly();
        }
    }

    private MetadataFile downloadCheckpointOnly() throws IOException {
        Path part = part(CHECKPOINT);
        try {
            long size = start(CHECKPOINT);
            if (size < 0) {
                throw new ProtocolException(channel.peer() + " has no metadata file to download");
            }
            fetch(part, size);
            channel.send(Packet.empty(Packet.DOWNLOAD_END));
            MetadataFile.open(part); // Throws if the file is invalid or incomplete.
            commit(part, CHECKPOINT_NAME);
            return MetadataFile.open(directory.resolve(CHECKPOINT_NAME));
        } finally {
            Files.deleteIfExists(part);
        }
    }

    Result run(LongConsumer sizeListener) throws IOException {
        Path checkpointPart = part(CHECKPOINT);
        Path newestPart = part(NEWEST_CHANGELOG);
        Path olderPart = part(OLDER_CHANGELOG);
        try {
            long size = start(CHECKPOINT);
            if (size < 0) {
                return new Result.Refused();
            }
            sizeListener.accept(size);
            fetch(checkpointPart, size);
            if (MetadataFile.isNeverSaved(checkpointPart)) {
                return new Result.NeverSaved();
            }
            MetadataFile.open(checkpointPart); // Throws if the file is invalid or incomplete.
            fetch(newestPart, start(NEWEST_CHANGELOG));
            fetch(olderPart, start(OLDER_CHANGELOG));
            channel.send(Packet.empty(Packet.DOWNLOAD_END));
            commit(newestPart, "changelog.0.mfs");
            commit(olderPart, "changelog.1.mfs");
            commit(checkpointPart, CHECKPOINT_NAME);
            DurableFile.fsyncDirectory(directory);
            return new Result.Complete(MetadataFile.open(directory.resolve(CHECKPOINT_NAME)));
        } finally {
            Files.deleteIfExists(checkpointPart);
            Files.deleteIfExists(newestPart);
            Files.deleteIfExists(olderPart);
        }
    }

    private Path part(int file) {
        return directory.resolve("download-" + file + ".part");
    }

    /** Starts the download of a file and returns its size in bytes, or -1 if the master refuses. */
    private long start(int file) throws IOException {
        channel.send(new Packet(Packet.DOWNLOAD_START, new byte[] {(byte) file}));
        Packet reply = channel.expect(Packet.DOWNLOAD_INFO, stepTimeout);
        if (reply.payload().length == 1) {
            return -1;
        }
        String context = "size of file " + file + " from " + channel.peer();
        PayloadReader in = new PayloadReader(context, reply);
        long size = in.nonNegative64("size");
        in.expectEnd();
        if (size > MAX_FILE_BYTES) {
            throw new ProtocolException(context + ": " + size + " bytes exceeds the limit of " + MAX_FILE_BYTES);
        }
        return size;
    }

    private void fetch(Path part, long size) throws IOException {
        Files.deleteIfExists(part);
        DurableFile.create(part, DurableFile.DEFAULT_MODE, out -> {
            for (long offset = 0; offset < size; ) {
                int length = limit.acquire((int) Math.min(BLOCK_BYTES, size - offset));
                ByteBuffer block = block(offset, length);
                out.write(block.array(), block.arrayOffset() + block.position(), length);
                offset += length;
            }
        });
    }

    private ByteBuffer block(long offset, int length) throws IOException {
        byte[] request = ByteBuffer.allocate(12).putLong(offset).putInt(length).array();
        channel.send(new Packet(Packet.DOWNLOAD_REQUEST, request));
        Packet reply = channel.expect(Packet.DOWNLOAD_DATA, stepTimeout);
        String context = "data at offset " + offset + " from " + channel.peer();
        PayloadReader in = new PayloadReader(context, reply);
        long gotOffset = in.i64();
        int gotLength = in.i32();
        int crc = in.i32();
        if (gotOffset != offset || gotLength != length || in.remaining() != length) {
            throw new ProtocolException(context + ": requested " + length + " bytes, but received " + gotLength
                    + " at offset " + gotOffset + " in " + reply);
        }
        ByteBuffer data = ByteBuffer.wrap(reply.payload(), 16, length);
        CRC32 computed = new CRC32();
        computed.update(data.duplicate());
        if ((int) computed.getValue() != crc) {
            throw new ProtocolException(context + ": checksum mismatch: computed "
                    + Integer.toHexString((int) computed.getValue()) + ", expected " + Integer.toHexString(crc));
        }
        return data;
    }

    private void commit(Path part, String name) throws IOException {
        Path target = directory.resolve(name);
        if (Files.size(part) == 0) {
            Files.deleteIfExists(target); // A file from an earlier download does not match the new checkpoint.
        } else {
            Files.move(part, target, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
