package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Rewrites a version number in files on each mount, while the next mount keeps reading them. No job takes a lock. A
 * read is stale if it lacks a version that had been synced and closed when the read began.
 *
 * <p>One reader of each mount opens its file for every read, and the other keeps its file open. Whether open(2) drops
 * the cache depends on the mount's history (WFLAG_INVALIDATE_CACHE in mfs_fuse.c, 4.59.2). The second reader always
 * depends on invalidations.
 */
final class RewriteLoad extends Load {
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(400);
    private static final Duration READ_INTERVAL = Duration.ofMillis(50);

    private final Findings findings;
    private final List<VersionFile> files = new ArrayList<>();

    /** Creates the files in a new directory, and starts two threads for each mount. */
    RewriteLoad(
            List<Path> mounts, String directory, Findings findings, LoadBarrier barrier, Consumer<Completion> observer)
            throws IOException {
        super(mounts.getFirst(), barrier, observer);
        this.findings = findings;
        Files.createDirectory(runner().resolve(directory));
        for (int i = 0; i < mounts.size(); i++) {
            Path writer = mounts.get(i);
            Path reader = mounts.get((i + 1) % mounts.size());
            List<VersionFile> pair = List.of(
                    new VersionFile(directory + "/reopened" + i, writer, reader, false),
                    new VersionFile(directory + "/kept-open" + i, writer, reader, true));
            files.addAll(pair);
            startWorker(directory + "-writer" + i, WRITE_INTERVAL, () -> pair.forEach(VersionFile::write));
            startWorker(
                    directory + "-reader" + i,
                    READ_INTERVAL,
                    () -> pair.forEach(VersionFile::read),
                    () -> pair.forEach(VersionFile::close));
        }
    }

    /** Compares the files with what a new mount shows, and returns the readers' results. The load must be paused. */
    MixedJobs.UnlockedReads checkStored(Path newMount) throws IOException {
        long reads = 0;
        long staleReads = 0;
        long longestNanos = 0;
        for (VersionFile file : files) {
            file.settle();
            findings.compareStored(file.path, version(newMount.resolve(file.path)), file.acknowledged);
            reads += file.reads;
            staleReads += file.staleReads;
            longestNanos = Math.max(longestNanos, file.longestNanos);
        }
        return new MixedJobs.UnlockedReads(reads, staleReads, Duration.ofNanos(longestNanos));
    }

    private static long version(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            return version(file);
        }
    }

    private static long version(FileChannel file) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(Long.BYTES);
        return file.read(content, 0) == Long.BYTES ? content.getLong(0) : CachedFile.END;
    }

    /** The barrier separates the accesses of the reader's thread from those of the check. */
    private final class VersionFile {
        private final String path;
        private final OperationRunner writer;
        private final OperationRunner reader;
        private final Optional<FileChannel> keptOpen;
        private volatile long acknowledged;
        private long reads;
        private long staleReads;
        private long longestNanos;

        /** The version that the reader has been missing since {@link #staleSinceNanos}, or 0. */
        private long missing;

        private long staleSinceNanos;
        private long staleForNanos;

        VersionFile(String path, Path writerMount, Path readerMount, boolean keepsOpen) throws IOException {
            this.path = path;
            writer = new OperationRunner(writerMount, ledger());
            reader = new OperationRunner(readerMount, ledger());
            Files.write(writer.resolve(path), new byte[Long.BYTES]);
            keptOpen = keepsOpen ? Optional.of(FileChannel.open(reader.resolve(path))) : Optional.empty();
        }

        /** Does not truncate the file, because a reader without a lock could then rightly find it empty. */
        void write() {
            long next = acknowledged + 1;
            writer.run(FileOperation.on(Kind.OVERWRITE, path), () -> {
                try (FileChannel file = FileChannel.open(writer.resolve(path), StandardOpenOption.WRITE)) {
                    writeAndSync(
                            file, ByteBuffer.allocate(Long.BYTES).putLong(next).array());
                }
                acknowledged = next;
            });
        }

        boolean read() {
            return reader.run(FileOperation.on(Kind.READ, path), () -> {
                long expected = acknowledged;
                long startNanos = System.nanoTime();
                long found = keptOpen.isPresent() ? version(keptOpen.get()) : version(reader.resolve(path));
                findings.countComparison();
                reads++;
                if (found >= missing) {
                    endStalePeriod();
                }
                if (found < expected) {
                    staleReads++;
                    if (missing == 0) {
                        missing = expected;
                        staleSinceNanos = startNanos;
                    }
                    staleForNanos = startNanos - staleSinceNanos;
                }
            });
        }

        /** Continues reading until it is known whether a stale read corrects itself. */
        void settle() {
            while (missing > 0 && !isLasting() && read()) {
                LockSupport.parkNanos(READ_INTERVAL.toNanos()); // No event reports an invalidation.
            }
            endStalePeriod();
        }

        private boolean isLasting() {
            return staleForNanos > CachedFile.RACE_WINDOW.toNanos();
        }

        private void endStalePeriod() {
            if (missing > 0) {
                findings.add(
                        isLasting() ? Finding.Kind.LASTING_SHARED_READS : Finding.Kind.CORRECTED_SHARED_READS,
                        FileOperation.on(Kind.READ, path),
                        "a reader without a lock missed version " + missing + " for " + staleForNanos / 1_000_000
                                + " ms");
                longestNanos = Math.max(longestNanos, staleForNanos);
                missing = 0;
            }
        }

        void close() {
            keptOpen.ifPresent(file -> closeSynced(file, path));
        }
    }
}
