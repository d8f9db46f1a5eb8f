package org.mfsha.moosefs.files;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/**
 * An append-only changelog file written by mfsha. It contains only complete lines in MooseFS's exact format, with every
 * version exactly once and in order.
 *
 * <p>Opening the file drops a partial line at its end. The in-memory index takes 8 bytes per 1024 entries. Safe for one
 * appending thread and any number of readers. mfsmaster may read the file concurrently, but must not append to it while
 * it is open here.
 */
public final class ChangelogFile implements AutoCloseable {
    private static final int INDEX_INTERVAL = 1024;
    private static final int READ_BYTES = 64 * 1024;

    private final Path file;
    private final FileChannel channel;
    private final ReentrantLock lock = new ReentrantLock();
    private final long firstVersion;
    private long[] offsetIndex = new long[16]; // element i is the offset of the entry firstVersion + i * index interval
    private volatile long nextVersion;
    private long sizeBytes;
    private volatile boolean isNameUnsynced;
    private volatile boolean fsyncFailed; // After a failed fsync the state on disk is unknown.

    private ChangelogFile(Path file, FileChannel channel, long firstVersion) {
        this.file = file;
        this.channel = channel;
        this.firstVersion = firstVersion;
        this.nextVersion = firstVersion;
    }

    /** The result of {@link #append}. */
    public sealed interface AppendResult {
        /** The entry had the next version and was appended. */
        record Appended() implements AppendResult {}

        /** The file already contains an identical entry. */
        record Duplicate() implements AppendResult {}

        /** The entry precedes the first entry of the file, so it could not be compared. */
        record TooOld() implements AppendResult {}

        /** Entries are missing before this one. Nothing was written. */
        record Gap(long expectedVersion) implements AppendResult {}

        /** The file contains a different entry for this version. Nothing was written. */
        record Diverged(ChangelogEntry existing) implements AppendResult {}
    }

    /**
     * Opens a changelog file, creating it if necessary. Rejects a symbolic link, because mfsmaster's user can create
     * one there and the caller may be running as root.
     *
     * @param versionIfEmpty the version that the first entry must have if the file is empty
     * @throws MetadataException if the file contains a malformed line or a gap
     */
    public static ChangelogFile open(Path file, long versionIfEmpty) throws IOException {
        if (versionIfEmpty < 1) {
            throw new IllegalArgumentException("invalid metadata version: " + versionIfEmpty);
        }
        boolean isNew = Files.notExists(file);
        if (isNew) {
            DurableFile.openOrCreate(file).close();
        }
        long first = firstVersion(file, versionIfEmpty);
        FileChannel channel = DurableFile.openForWriting(file);
        try {
            ChangelogFile changelog = new ChangelogFile(file, channel, first);
            changelog.isNameUnsynced = isNew;
            changelog.index();
            changelog.dropPartialLine();
            return changelog;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * Opens a file that may be damaged, for reading only, and without modifying it. The result contains the entries
     * before the first gap or damaged line.
     *
     * @return empty if the file does not start with an intact entry
     */
    public static Optional<ChangelogFile> openIntactPrefix(Path file) throws IOException {
        long first;
        try {
            first = firstVersion(file, 0);
        } catch (MetadataException _) {
            return Optional.empty(); // The first line is damaged.
        }
        if (first == 0) {
            return Optional.empty();
        }
        var changelog = new ChangelogFile(file, FileChannel.open(file, LinkOption.NOFOLLOW_LINKS), first);
        try {
            changelog.index();
        } catch (MetadataException _) {
            // The index ends before the damage.
        } catch (IOException | RuntimeException e) {
            changelog.close();
            throw e;
        }
        return Optional.of(changelog);
    }

    /** Appends an entry if it has the next version, and returns the result. */
    public AppendResult append(ChangelogEntry entry) throws IOException {
        lock.lock();
        try {
            if (entry.version() == nextVersion) {
                byte[] bytes = entry.bytes();
                write(bytes);
                advance(bytes.length);
                return new AppendResult.Appended();
            }
            if (entry.version() > nextVersion) {
                return new AppendResult.Gap(nextVersion);
            }
            if (entry.version() < firstVersion) {
                return new AppendResult.TooOld();
            }
        } finally {
            lock.unlock();
        }
        ChangelogEntry existing = read(entry.version(), 1).getFirst();
        return existing.equals(entry) ? new AppendResult.Duplicate() : new AppendResult.Diverged(existing);
    }

    /**
     * Appends several entries with a single write.
     *
     * @throws IllegalArgumentException if their versions are not consecutive, starting at the next version
     */
    public void appendAll(List<ChangelogEntry> entries) throws IOException {
        appendAll(entries, ChangelogEntry::bytes);
    }

    /**
     * Like {@link #appendAll(List)}, but for a file that mfsmaster replays.
     *
     * @param format returns {@link ChangelogEntry#replayBytes} or {@link ChangelogEntry#maskedBytes}; called once for
     *     each entry, in order
     */
    public void appendAll(List<ChangelogEntry> entries, Function<ChangelogEntry, byte[]> format) throws IOException {
        lock.lock();
        try {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            List<Integer> lengths = new ArrayList<>(entries.size());
            for (ChangelogEntry entry : entries) {
                if (entry.version() != nextVersion + lengths.size()) {
                    throw new IllegalArgumentException("expected changelog entry " + (nextVersion + lengths.size())
                            + " but got entry " + entry.version());
                }
                byte[] bytes = format.apply(entry);
                lengths.add(bytes.length);
                all.writeBytes(bytes);
            }
            write(all.toByteArray());
            lengths.forEach(this::advance);
        } finally {
            lock.unlock();
        }
    }

    /** Returns the path of the file. */
    public Path file() {
        return file;
    }

    /** Returns the version of the first entry, or the version that it must have if the file is empty. */
    public long firstVersion() {
        return firstVersion;
    }

    /** Returns the version that the next appended entry must have. Does not wait for a write that the disk delays. */
    public long nextVersion() {
        return nextVersion;
    }

    /** Returns the total size of all complete lines. */
    public long sizeBytes() {
        lock.lock();
        try {
            return sizeBytes;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Reads entries starting at {@code fromVersion}, up to {@code maxBytes} in total but at least one entry. Returns an
     * empty list if {@code fromVersion} is the next version.
     *
     * @throws IllegalArgumentException if {@code fromVersion} is before the first version or after the next version
     */
    public List<ChangelogEntry> read(long fromVersion, int maxBytes) throws IOException {
        long offset;
        long end;
        long last;
        lock.lock();
        try {
            if (fromVersion < firstVersion || fromVersion > nextVersion) {
                throw new IllegalArgumentException("version " + fromVersion + " is outside the range " + firstVersion
                        + ".." + nextVersion + " of " + file);
            }
            offset = offsetIndex[Math.toIntExact((fromVersion - firstVersion) / INDEX_INTERVAL)];
            end = sizeBytes;
            last = nextVersion;
        } finally {
            lock.unlock();
        }
        return fromVersion == last ? List.of() : readEntries(offset, end, fromVersion, maxBytes);
    }

    /**
     * Flushes all appended entries to stable storage, and the name of a file that {@link #open} has created.
     *
     * @throws IOException if this or any earlier fsync failed. The kernel reports a failure only once and discards the
     *     data that it could not write
     */
    public void force() throws IOException {
        if (fsyncFailed) {
            throw new IOException(file + ": an earlier fsync failed, so written entries may not be on disk");
        }
        try {
            channel.force(false);
            if (isNameUnsynced) {
                DurableFile.fsyncParent(file);
                isNameUnsynced = false;
            }
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            fsyncFailed = true;
            throw new IOException(file + ": fsync failed: " + e.getMessage(), e);
        }
    }

    /**
     * Returns whether {@link #force} has ever failed. If so, entries appended later are not known to be durable either.
     */
    public boolean hasFsyncFailed() {
        return fsyncFailed;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private static long firstVersion(Path file, long versionIfEmpty) throws IOException {
        try (ChangelogReader reader = ChangelogReader.open(file)) {
            return reader.next().map(ChangelogEntry::version).orElse(versionIfEmpty);
        }
    }

    private void index() throws IOException {
        offsetIndex[0] = 0;
        try (ChangelogReader reader = ChangelogReader.open(file)) {
            while (reader.skip() || reader.next().isPresent()) {
                advance(reader.nextOffset() - sizeBytes);
            }
        }
    }

    private void dropPartialLine() throws IOException {
        if (channel.size() > sizeBytes) {
            channel.truncate(sizeBytes);
            channel.force(true);
        }
    }

    private void write(byte[] bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        try {
            while (buffer.hasRemaining()) {
                channel.write(buffer, sizeBytes + buffer.position());
            }
        } catch (IOException e) {
            truncateAfterFailure(e);
            throw e;
        }
    }

    /** Removes the partial line that a failed write, for example on a full disk, may have left. */
    private void truncateAfterFailure(IOException cause) {
        try {
            channel.truncate(sizeBytes);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private void advance(long bytes) {
        sizeBytes += bytes;
        long next = nextVersion + 1; // No atomic increment is needed, because only one thread writes the field.
        nextVersion = next;
        long entryCount = next - firstVersion;
        if (entryCount % INDEX_INTERVAL == 0) {
            int slot = Math.toIntExact(entryCount / INDEX_INTERVAL);
            if (slot == offsetIndex.length) {
                offsetIndex = Arrays.copyOf(offsetIndex, offsetIndex.length * 2);
            }
            offsetIndex[slot] = sizeBytes;
        }
    }

    private List<ChangelogEntry> readEntries(long start, long end, long fromVersion, int maxBytes) throws IOException {
        List<ChangelogEntry> entries = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        long bytesRead = 0;
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        for (long offset = start; offset < end; offset += buffer.limit()) {
            buffer.clear().limit((int) Math.min(READ_BYTES, end - offset));
            fill(buffer, offset);
            while (buffer.hasRemaining()) {
                char c = (char) (buffer.get() & 0xff);
                if (c != '\n') {
                    text.append(c);
                    continue;
                }
                ChangelogEntry entry = ChangelogEntry.split(text.toString());
                bytesRead += entry.version() < fromVersion ? 0 : text.length() + 1;
                text.setLength(0);
                if (entry.version() >= fromVersion) {
                    if (!entries.isEmpty() && bytesRead > maxBytes) {
                        return entries;
                    }
                    entries.add(entry);
                    if (bytesRead >= maxBytes) {
                        return entries;
                    }
                }
            }
        }
        return entries;
    }

    private void fill(ByteBuffer buffer, long offset) throws IOException {
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, offset + buffer.position()) < 0) {
                throw new MetadataException(
                        file + ": file was truncated externally; expected " + sizeBytes() + " bytes");
            }
        }
        buffer.flip();
    }
}
