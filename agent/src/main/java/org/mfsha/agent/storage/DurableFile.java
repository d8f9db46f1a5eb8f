package org.mfsha.agent.storage;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * Reads and atomically replaces small text files. After a crash or power failure, a file has either its old or its new
 * contents: the data is written to a temporary file, fsynced and renamed, and then the directory is fsynced. The last
 * line is a checksum of the preceding lines.
 *
 * <p>Reads and writes do not follow symbolic links, because the agent runs as root and some files are in directories that
 * mfsmaster's user can write to.
 */
public final class DurableFile {
    private static final String CHECKSUM = "crc32 ";
    private static final String NOT_REGULAR =
            ": not a regular file (for example, a FIFO); mfsha did not create it, remove it";

    /** The largest file is the MooseFS configuration. The limits keep a planted file from exhausting the heap. */
    private static final int MAX_BYTES = 8 << 20;

    private static final int MAX_LINES = 200_000;

    private DurableFile() {}

    /** Replaces a file and fsyncs it before returning. */
    public static void write(Path file, List<String> lines) throws IOException {
        Path temporary = sibling(file, ".new");
        Files.deleteIfExists(temporary); // left by a crash, or planted by another user
        writeAndSync(temporary, encode(lines), StandardOpenOption.CREATE_NEW);
        replace(temporary, file);
        fsyncParent(file);
    }

    /**
     * Replaces a file like {@link #write}, but also works on a full disk. The previous version of the file is retained
     * as {@code FILE.spare}, and the next call reuses its blocks if the file system overwrites in place (ext4, XFS).
     * Use only in directories that no other user can write to.
     *
     * @param lines the contents; more than 4 KiB requires new blocks and can fail on a full disk
     */
    public static void rewrite(Path file, List<String> lines) throws IOException {
        Path spare = sibling(file, ".spare");
        Path previous = sibling(file, ".former");
        if (Files.exists(spare)) {
            Files.deleteIfExists(previous); // a hard link to the file, left by a crash
        } else if (Files.exists(previous)) {
            replace(previous, spare);
        }
        writeAndSync(spare, encode(lines), StandardOpenOption.CREATE);
        if (Files.exists(file)) {
            Files.createLink(previous, file);
            replace(spare, file);
            replace(previous, spare);
        } else {
            replace(spare, file);
            writeAndSync(spare, new byte[] {'\n'}, StandardOpenOption.CREATE); // preallocates a block
        }
        fsyncParent(file);
    }

    /** Renames a file that the caller has written over the target. After a crash, the target is either old or complete. */
    public static void install(Path temporary, Path target) throws IOException {
        fsyncFile(temporary);
        replace(temporary, target);
        fsyncParent(target);
    }

    /** Moves a file, also to another file system. After a crash, at least one of the two paths has all its data. */
    public static void move(Path source, Path target) throws IOException {
        try {
            replace(source, target);
            fsyncParent(target);
        } catch (AtomicMoveNotSupportedException _) { // Files.move would delete the source before the copy is on disk.
            Files.copy(source, target, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
            if (Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
                fsyncFile(target);
            }
            fsyncParent(target);
            Files.delete(source);
        }
        fsyncParent(source);
    }

    private static Path sibling(Path file, String suffix) {
        return file.resolveSibling(file.getFileName() + suffix);
    }

    private static byte[] encode(List<String> lines) {
        String body = String.join("\n", lines) + "\n";
        return (body + CHECKSUM + checksum(body) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private static void writeAndSync(Path file, byte[] bytes, StandardOpenOption creation) throws IOException {
        try (FileChannel out = FileChannel.open(file, creation, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            while (buffer.hasRemaining()) {
                out.write(buffer);
            }
            if (out.size() > bytes.length) {
                out.truncate(bytes.length);
            }
            out.force(true);
        }
    }

    private static void replace(Path source, Path target) throws IOException {
        Files.move(source, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /**
     * Returns the lines of a file without the checksum line, or empty if the file does not exist.
     *
     * @throws IOException if the checksum does not match
     */
    public static Optional<List<String>> read(Path file) throws IOException {
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        if (!Files.isRegularFile(
                file, LinkOption.NOFOLLOW_LINKS)) { // Opening or reading a special file could block forever.
            throw new IOException(file + NOT_REGULAR);
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        }
        List<String> lines = new String(bytes, StandardCharsets.UTF_8)
                .lines()
                .limit(MAX_LINES + 1)
                .toList();
        if (bytes.length > MAX_BYTES || lines.size() > MAX_LINES) {
            throw new IOException(file + ": file is corrupt (too large)");
        }
        if (lines.isEmpty()) {
            throw new IOException(file + ": file is empty");
        }
        List<String> body = lines.subList(0, lines.size() - 1);
        if (!lines.getLast().equals(CHECKSUM + checksum(String.join("\n", body) + "\n"))) {
            throw new IOException(file + ": file is corrupt (checksum mismatch)");
        }
        return Optional.of(List.copyOf(body));
    }

    /** Creates a directory and its missing parents, so that they survive a power failure. Returns the directory. */
    public static Path createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            createDirectories(requireNonNull(directory.toAbsolutePath().getParent()));
            fsyncParent(Files.createDirectories(directory));
        }
        return directory;
    }

    /** Fsyncs the directory of a file, so that the file's creation, renaming or deletion is durable. */
    public static void fsyncParent(Path file) throws IOException {
        fsyncDirectory(requireNonNull(file.toAbsolutePath().getParent()));
    }

    /** Fsyncs a directory. Fails without blocking if the path is anything else, such as a FIFO. */
    public static void fsyncDirectory(Path directory) throws IOException {
        // Java has no O_DIRECTORY. Only a directory has the entry ".".
        try (FileChannel handle = FileChannel.open(directory.resolve("."), StandardOpenOption.READ)) {
            handle.force(true);
        }
    }

    /** Fsyncs a regular file. Fails without blocking if the path is a symbolic link or a FIFO. */
    public static void fsyncFile(Path file) throws IOException {
        try (FileChannel handle = openForWriting(file)) {
            handle.force(true);
        }
    }

    /**
     * Opens an existing file that another user may have replaced.
     *
     * @throws IOException without blocking, if the path is a symbolic link or a FIFO
     */
    public static FileChannel openForWriting(Path file) throws IOException {
        // Linux opens a FIFO for both reading and writing without blocking (fifo(7)), but cannot seek in it.
        FileChannel handle =
                FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
        try {
            return handle.position(0);
        } catch (IOException e) {
            handle.close();
            throw new IOException(file + NOT_REGULAR, e);
        }
    }

    private static String checksum(String body) {
        var crc = new CRC32();
        crc.update(body.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }
}
