package org.mfsha.moosefs.files;

import static java.util.Objects.requireNonNull;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32;

/**
 * Writes the files of mfsha; no other class opens a file for writing. A replaced file has either its old or its new
 * contents after a crash or power failure: the data is written to {@code FILE.new}, fsynced and renamed, and then the
 * directory is fsynced. {@link #write}, {@link #rewrite} and {@link #read} handle small text files whose last line is a
 * checksum of the preceding lines. Only one thread may write a file at a time.
 *
 * <p>No method follows a symbolic link in place of the file, because the agent runs as root and some files are in
 * directories that mfsmaster's user can write to. A new file has its mode, less the umask, from its creation.
 */
public final class DurableFile {
    /** The mode of a file whose access only the umask restricts. */
    public static final Set<PosixFilePermission> DEFAULT_MODE =
            Set.copyOf(PosixFilePermissions.fromString("rw-rw-rw-"));

    /** The mode of a file that contains a secret. */
    public static final Set<PosixFilePermission> OWNER_ONLY = Set.copyOf(PosixFilePermissions.fromString("rw-------"));

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final String CHECKSUM = "crc32 ";
    private static final String NOT_REGULAR =
            ": not a regular file (for example, a FIFO); mfsha did not create it, remove it";

    /**
     * The maximum size of a file that {@link #read} accepts. The largest such file is the MooseFS configuration. This
     * limit and {@link #MAX_LINES} keep a planted file from exhausting the heap.
     */
    private static final int MAX_BYTES = 8 << 20;

    private static final int MAX_LINES = 200_000;

    private DurableFile() {}

    /** Supplies the contents of a file. */
    @FunctionalInterface
    public interface Content {
        /** Writes the contents to a buffered stream, which it may close. */
        void writeTo(OutputStream out) throws IOException;

        /** Returns a text as contents. Writing it fails if the character set lacks one of its characters. */
        static Content of(String text, Charset charset) {
            return out -> {
                ByteBuffer bytes = charset.newEncoder().encode(CharBuffer.wrap(text));
                out.write(bytes.array(), bytes.arrayOffset(), bytes.limit());
            };
        }

        /** Returns the contents of another file, which must not be a symbolic link. */
        static Content of(Path source) {
            return out -> {
                try (InputStream in = Files.newInputStream(Fifos.requireNotFifo(source), LinkOption.NOFOLLOW_LINKS)) {
                    in.transferTo(out);
                }
            };
        }
    }

    /** Changes a file that has been written, for example its owner, before it gets its final name. */
    @FunctionalInterface
    public interface Preparation {
        void applyTo(Path temporary) throws IOException;
    }

    /**
     * Creates a file and fsyncs it with its name. A failure leaves no file, but a crash can leave a partial one.
     *
     * @throws FileAlreadyExistsException if the name exists, even as a symbolic link
     */
    public static void create(Path file, Set<PosixFilePermission> mode, Content content) throws IOException {
        create(file, mode, content, true);
        fsyncParent(file);
    }

    /** Like {@link #create} without any fsync, for a temporary file or one that is passed to {@link #install}. */
    public static void createUnsynced(Path file, Set<PosixFilePermission> mode, Content content) throws IOException {
        create(file, mode, content, false);
    }

    /** Like {@link #create}, but a crash cannot leave a partial file. The file system must support hard links. */
    public static void createAtomically(Path file, Set<PosixFilePermission> mode, Content content) throws IOException {
        Path temporary = unusedTemporary(file);
        create(temporary, mode, content, true);
        try {
            Files.createLink(file, temporary); // Unlike a rename, this fails if the name exists.
        } finally {
            Files.delete(temporary);
        }
        fsyncParent(file);
    }

    /** Creates or replaces a file atomically, and fsyncs it with its name. */
    public static void replace(Path file, Set<PosixFilePermission> mode, Content content) throws IOException {
        Path temporary = unusedTemporary(file);
        create(temporary, mode, content, true);
        rename(temporary, file);
        fsyncParent(file);
    }

    /** Like {@link #replace} without any fsync, for a file that is not needed after a reboot. */
    public static void replaceUnsynced(
            Path file, Set<PosixFilePermission> mode, Content content, Preparation preparation) throws IOException {
        Path temporary = unusedTemporary(file);
        createUnsynced(temporary, mode, content);
        preparation.applyTo(temporary);
        rename(temporary, file);
    }

    /**
     * Replaces a file of the operator like {@link #replace}, but preserves its owner, mode and ACL, and saves the
     * previous contents as {@code FILE.old}. A missing file is created with {@link #OWNER_ONLY}.
     */
    public static void replaceWithBackup(Path file, Content content) throws IOException {
        if (!Files.exists(file)) {
            replace(file, OWNER_ONLY, content);
            return;
        }
        copyWithAttributes(file, sibling(file, ".old"));
        replaceContent(file, content);
    }

    /** Replaces an existing file like {@link #replace}, but preserves its owner, mode and ACL. */
    public static void replaceContent(Path file, Content content) throws IOException {
        Path temporary = unusedTemporary(file);
        copyWithAttributes(file, temporary);
        try (FileChannel out = openForWriting(temporary)) {
            fill(out.truncate(0), content);
            out.force(true);
        }
        rename(temporary, file);
        fsyncParent(file);
    }

    /** Appends to a log without an fsync, and creates it if necessary. Use only where no other user can put a FIFO. */
    public static void append(Path file, byte[] bytes) throws IOException {
        Files.write(file, bytes, StandardOpenOption.CREATE, StandardOpenOption.APPEND, LinkOption.NOFOLLOW_LINKS);
    }

    /** Replaces a file like {@link #replace}, with lines and their checksum. */
    public static void write(Path file, List<String> lines) throws IOException {
        replace(file, DEFAULT_MODE, out -> out.write(encode(lines)));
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
            rename(previous, spare);
        }
        overwrite(spare, encode(lines));
        if (Files.exists(file)) {
            Files.createLink(previous, file);
            rename(spare, file);
            rename(previous, spare);
        } else {
            rename(spare, file);
            overwrite(spare, new byte[] {'\n'}); // preallocates a block
        }
        fsyncParent(file);
    }

    /** Renames a written file over the target. After a crash, the target is either old or complete. */
    public static void install(Path temporary, Path target) throws IOException {
        fsyncFile(temporary);
        rename(temporary, target);
        fsyncParent(target);
    }

    /** Moves a file, also to another file system. After a crash, at least one of the two paths has all its data. */
    public static void move(Path source, Path target) throws IOException {
        try {
            rename(source, target);
            fsyncParent(target);
        } catch (AtomicMoveNotSupportedException _) { // Files.move would delete the source before the copy is on disk.
            copyWithAttributes(source, target);
            if (Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
                fsyncFile(target);
            }
            fsyncParent(target);
            Files.delete(source);
        }
        if (!Objects.equals(source.getParent(), target.getParent())) {
            fsyncParent(source);
        }
    }

    private static void copyWithAttributes(Path source, Path target) throws IOException {
        Files.copy(
                source,
                target,
                StandardCopyOption.COPY_ATTRIBUTES,
                StandardCopyOption.REPLACE_EXISTING,
                LinkOption.NOFOLLOW_LINKS);
    }

    private static Path unusedTemporary(Path file) throws IOException {
        Path temporary = sibling(file, ".new");
        Files.deleteIfExists(temporary); // left by a crash, or planted by another user
        return temporary;
    }

    private static void create(Path file, Set<PosixFilePermission> mode, Content content, boolean fsync)
            throws IOException {
        var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        FileChannel out = FileChannel.open(file, options, PosixFilePermissions.asFileAttribute(mode));
        try (out) {
            fill(out, content);
            if (fsync) {
                out.force(true);
            }
        } catch (IOException | RuntimeException e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }

    private static void fill(FileChannel file, Content content) throws IOException {
        var out = new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES) {
            @Override
            public void close() throws IOException {
                flush(); // The channel stays open for the fsync.
            }
        };
        content.writeTo(out);
        out.flush();
    }

    private static Path sibling(Path file, String suffix) {
        return file.resolveSibling(file.getFileName() + suffix);
    }

    private static byte[] encode(List<String> lines) {
        String body = String.join("\n", lines) + "\n";
        return (body + CHECKSUM + checksum(body) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private static void overwrite(Path file, byte[] bytes) throws IOException {
        try (FileChannel out = openOrCreate(file)) {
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

    private static void rename(Path source, Path target) throws IOException {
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
     * Opens an existing file for reading and writing, which another user may have replaced.
     *
     * @throws IOException without blocking, if the path is a symbolic link or a FIFO
     */
    public static FileChannel openForWriting(Path file) throws IOException {
        return open(file, StandardOpenOption.WRITE);
    }

    /** Like {@link #openForWriting}, but creates a missing file, such as a lock file. Does not fsync its name. */
    public static FileChannel openOrCreate(Path file) throws IOException {
        return open(file, StandardOpenOption.CREATE);
    }

    private static FileChannel open(Path file, StandardOpenOption option) throws IOException {
        // Linux opens a FIFO for both reading and writing without blocking (fifo(7)), but cannot seek in it.
        FileChannel handle = FileChannel.open(
                file, option, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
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
