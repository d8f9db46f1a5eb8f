package org.mfsha.lab.load;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.load.FileModel.Mismatch;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Performs random operations on a sparse file in the manner of {@code fsx} from xfstests, and compares each result with
 * a {@link FileModel}. Several mounts take turns under flock(2). Not thread-safe.
 */
final class FsxFile implements Subject {
    private static final Logger LOG = System.getLogger(FsxFile.class.getName());
    private static final int MAX_OPERATIONS_PER_TURN = 6;
    private static final long MAX_PAUSE_MILLIS = 4000;
    private static final Duration REPEAT_INTERVAL = Duration.ofMillis(50);

    /** The longest wait for a mount's queue of invalidations. */
    private static final Duration QUEUE_TIMEOUT = Duration.ofMinutes(2);

    private final Type type;
    private final ClientTools tools;
    private final List<OperationRunner> mounts;
    private final String path;
    private final SplittableRandom random;
    private final Findings findings;
    private final FsxRanges ranges;
    private final FsxLog log = new FsxLog();
    private final List<OpenFile> files = new ArrayList<>();
    private final List<FsxRanges.Range> unsynced = new ArrayList<>();
    private FileModel model = new FileModel(0);
    private Optional<Snapshot> snapshot = Optional.empty();
    private int snapshotCount;
    private int probeCount;
    private int turn;
    private boolean isUsable = true;

    /** The ways to use a file. They differ in the wrong reads that plain MooseFS has too. */
    enum Type {
        /** One mount performs all kinds of operations. Every wrong read counts, and a repetition only describes it. */
        PRIVATE(1, Finding.Kind.WRONG_READS, Finding.Kind.WRONG_READS),
        /**
         * Several mounts overwrite the file, whose length is fixed, and make no snapshots. A wrong read is repeated
         * until the mount has applied all its invalidations.
         */
        SHARED(2, Finding.Kind.CORRECTED_SHARED_READS, Finding.Kind.LASTING_SHARED_READS),
        /** Several mounts perform all kinds of operations. */
        RESIZED(2, Finding.Kind.CORRECTED_SHARED_READS, Finding.Kind.LASTING_RESIZED_READS);

        private final Duration repeatFor;
        private final Finding.Kind corrected;
        private final Finding.Kind lasting;

        Type(int repeatSeconds, Finding.Kind corrected, Finding.Kind lasting) {
            this.repeatFor = Duration.ofSeconds(repeatSeconds);
            this.corrected = corrected;
            this.lasting = lasting;
        }
    }

    private record Snapshot(String path, FileModel model) {}

    /** Reads, and compares the result with a model. */
    private interface Comparison {
        Optional<Mismatch> run(OpenFile file) throws IOException;
    }

    /** @param mounts the first must be on the host of the tools */
    FsxFile(
            Type type,
            ClientTools tools,
            List<OperationRunner> mounts,
            String path,
            SplittableRandom random,
            Findings findings) {
        this.type = type;
        this.tools = tools;
        this.mounts = mounts;
        this.path = path;
        this.random = random;
        this.findings = findings;
        this.ranges = new FsxRanges(random);
    }

    @Override
    public boolean create() {
        Path first = mounts.getFirst().resolve(path);
        run(Kind.CREATE, () -> Files.createFile(first));
        run(Kind.READ, () -> {
            model = new FileModel((Long) Files.getAttribute(first, "unix:ino"));
            if (type == Type.SHARED) {
                try (OpenFile file = new OpenFile(first)) {
                    model.truncate(ranges.all().getLast().end());
                    file.truncate(model.length());
                }
            }
            for (OperationRunner mount : mounts) {
                files.add(new OpenFile(mount.resolve(path)));
                files.getLast().openFurtherDescriptors();
            }
        });
        return isUsable;
    }

    @Override
    public Duration step() {
        if (!isShared()) {
            operate();
            return random.nextInt(100) < 3 ? randomPause() : Duration.ZERO;
        }
        takeTurn(random.nextInt(mounts.size()), () -> {
            for (int left = random.nextInt(MAX_OPERATIONS_PER_TURN); left >= 0 && isUsable; left--) {
                operate();
            }
        });
        return randomPause(); // More frequent turns would cause more invalidations than a slowed mount can apply.
    }

    private Duration randomPause() {
        return Duration.ofMillis(random.nextLong(MAX_PAUSE_MILLIS));
    }

    private boolean isShared() {
        return type != Type.PRIVATE;
    }

    private void takeTurn(int mount, Runnable operations) {
        turn = mount;
        log.addForWholeFile("lock on mount " + turn);
        lock();
        operations.run();
        sync();
        run(Kind.UNLOCK, () -> file().unlock());
    }

    /** The previous turn has released the lock. If that change was lost, a blocking request would wait for ever. */
    private void lock() {
        var isRefused = new AtomicBoolean();
        run(Kind.LOCK, () -> isRefused.set(!file().tryLock()));
        if (isRefused.get()) {
            findings.add(Finding.Kind.STALE_LOCKS, operation(Kind.LOCK), "a released lock is still held");
            isUsable = false;
        }
    }

    private OpenFile file() {
        return files.get(turn);
    }

    private void operate() {
        int percent = random.nextInt(type == Type.SHARED ? 87 : 100); // The last kinds replace chunks.
        if (percent < 24) {
            write(ranges.random());
        } else if (percent < 48) {
            check("pread", reading(model, ranges.random()));
        } else if (percent < 58) {
            readMapped(ranges.random());
        } else if (percent < 72) {
            log.addForWholeFile("drop the cache");
            run(Kind.READ, () -> file().dropCache());
        } else if (percent < 82) {
            sync();
        } else if (percent < 87) {
            check("fstat", file -> model.compareLength(file.size(false)));
        } else if (percent < 94) {
            truncate(random.nextBoolean() ? 0 : ranges.random().start());
        } else if (percent < 97) {
            ranges.randomAt(model.length()).ifPresent(this::append);
        } else if (percent < 99) {
            snapshot.ifPresent(this::readSnapshot);
        } else if (turn == 0) {
            replaceSnapshot();
        }
    }

    private void write(FsxRanges.Range range) {
        byte[] data = model.write(range.start(), range.bytes());
        unsynced.add(range);
        log.add("write version " + model.lastVersion(), range);
        run(Kind.OVERWRITE, () -> file().write(range.start(), data));
    }

    /**
     * The master chooses the offset. It does not know of buffered writes, so these must be synced first. It may also
     * leave a gap, which only the size of the file shows (docs/reference/moosefs-defects.md).
     */
    private void append(FsxRanges.Range range) {
        sync();
        byte[] data = model.write(range.start(), range.bytes());
        unsynced.add(FsxRanges.from(range.start()));
        log.add("append version " + model.lastVersion(), range);
        run(Kind.OVERWRITE, () -> {
            file().append(data);
            file().sync();
            long gap = file().size(true) - range.end();
            if (gap > 0) {
                findings.add(Finding.Kind.APPEND_GAPS, operation(Kind.OVERWRITE), gap + " bytes at " + range.start());
                file().truncate(range.start());
                model.truncate(range.start());
                log.add("truncate after a gap", FsxRanges.from(range.start()));
            }
            unsynced.clear();
        });
    }

    private void truncate(long length) {
        FsxRanges.Range removed = FsxRanges.from(Math.min(length, model.length()));
        model.truncate(length);
        unsynced.add(removed);
        log.add("truncate to " + length, removed);
        run(Kind.TRUNCATE, () -> {
            file().truncate(length);
            unsynced.removeLast();
        });
    }

    private void sync() {
        log.addForWholeFile("fsync");
        run(Kind.OVERWRITE, () -> {
            file().sync();
            unsynced.clear();
        });
    }

    private void readMapped(FsxRanges.Range range) {
        int bytes = Math.clamp(model.length() - range.start(), 0, range.bytes());
        if (bytes > 0) {
            check("mmap", file -> model.compare(range.start(), bytes, file.readMapped(range.start(), bytes)));
        }
    }

    private static Comparison reading(FileModel expected, FsxRanges.Range range) {
        return file -> expected.compare(range.start(), range.bytes(), file.read(range.start(), range.bytes()));
    }

    private Comparison readingAll(FileModel expected) {
        return file -> {
            Optional<Mismatch> mismatch = expected.compareLength(file.size(false));
            for (FsxRanges.Range range : ranges.all()) {
                mismatch = mismatch.isPresent()
                        ? mismatch
                        : reading(expected, range).run(file);
            }
            return mismatch;
        };
    }

    private void replaceSnapshot() {
        OperationRunner mount = mounts.getFirst();
        snapshot.map(Snapshot::path)
                .ifPresent(
                        old -> mount.run(FileOperation.on(Kind.UNLINK, old), () -> Files.delete(mount.resolve(old))));
        snapshot = Optional.empty();
        sync();
        String copy = path + ".snapshot" + snapshotCount++;
        log.addForWholeFile("snapshot");
        String[] arguments = {
            mount.resolve(path).toString(), mount.resolve(copy).toString()
        };
        if (isUsable
                && mount.run(FileOperation.on(Kind.SNAPSHOT, copy), () -> tools.run("mfsmakesnapshot", arguments))) {
            snapshot = Optional.of(new Snapshot(copy, model.copy()));
        }
    }

    /** A snapshot never changes, so it is like a private file on each mount. */
    private void readSnapshot(Snapshot taken) {
        List<Mismatch> found = new ArrayList<>();
        run(Kind.READ, () -> {
            try (OpenFile file = new OpenFile(mounts.get(turn).resolve(taken.path()))) {
                findings.countComparison();
                readingAll(taken.model()).run(file).ifPresent(found::add);
            }
        });
        found.forEach(wrong -> report(Finding.Kind.WRONG_READS, taken.path(), "pread", wrong, ""));
    }

    /** The repetitions are not part of the recorded operation, because they would count as an outage. */
    private void check(String call, Comparison comparison) {
        List<Mismatch> found = new ArrayList<>();
        run(Kind.READ, () -> comparison.run(file()).ifPresent(found::add));
        findings.countComparison();
        if (found.isEmpty()) {
            return;
        }
        long startNanos = System.nanoTime();
        boolean lasts = !repeatUntil(type.repeatFor, () -> matches(comparison));
        if (lasts && type == Type.SHARED) {
            awaitInvalidations();
            lasts = !matches(comparison);
        }
        String repeated =
                (lasts ? "still wrong" : "correct") + " after " + (System.nanoTime() - startNanos) / 1_000_000 + " ms";
        if (lasts) {
            run(Kind.READ, () -> file().dropCache());
            repeated += matches(comparison) ? ", but correct without the page cache" : ", also without the page cache";
        }
        run(Kind.READ, () -> file().requireLiveMount());
        if (isUsable) { // Otherwise the mount has failed, which also explains a SIGBUS.
            report(lasts ? type.lasting : type.corrected, path, call, found.getFirst(), "; " + repeated);
        }
    }

    /** Returns whether the condition has held within this time. No event reports an invalidation. */
    private boolean repeatUntil(Duration timeout, BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        while (isUsable && System.nanoTime() - startNanos < timeout.toNanos()) {
            LockSupport.parkNanos(REPEAT_INTERVAL.toNanos());
            if (condition.getAsBoolean()) {
                return true;
            }
        }
        return false;
    }

    /** A slowed mount can be more than a minute behind, and only an invalidation that never arrives is a violation. */
    private void awaitInvalidations() {
        String name = path + ".probe" + probeCount++;
        Path onOtherMount = mounts.get((turn + 1) % mounts.size()).resolve(name);
        var sent = new AtomicReference<InvalidationProbe>();
        run(Kind.READ, () -> sent.set(InvalidationProbe.send(mounts.get(turn).resolve(name), onOtherMount)));
        InvalidationProbe probe = sent.get();
        if (probe == null) {
            return; // The failure has made this file unusable.
        }
        try (probe) {
            var arrived = new AtomicBoolean();
            var _ = repeatUntil(QUEUE_TIMEOUT, () -> {
                run(Kind.READ, () -> arrived.set(probe.hasArrived()));
                return arrived.get();
            });
        } catch (IOException error) {
            LOG.log(Level.DEBUG, "could not close " + name, error); // It was only read.
        }
    }

    private boolean matches(Comparison comparison) {
        List<Mismatch> found = new ArrayList<>();
        run(Kind.READ, () -> comparison.run(file()).ifPresent(found::add));
        return found.isEmpty();
    }

    private void report(Finding.Kind kind, String file, String call, Mismatch mismatch, String repeated) {
        // The loss of a change to the file also explains a wrong snapshot.
        Optional<String> original = file.equals(path) ? Optional.empty() : Optional.of(path);
        findings.add(
                kind,
                new FileOperation(Kind.READ, file, original, Optional.empty()),
                call + ": " + mismatch.description() + repeated + "; last operations: " + log.at(mismatch.offset()));
        if (kind != Finding.Kind.CORRECTED_SHARED_READS) {
            sync();
            isUsable = false;
        }
    }

    /** Does nothing after a failure. The changes since the last fsync are then uncertain. */
    private void run(Kind kind, OperationRunner.SystemCalls calls) {
        isUsable = isUsable && mounts.get(turn).run(operation(kind), calls);
    }

    private FileOperation operation(Kind kind) {
        return FileOperation.on(kind, path);
    }

    @Override
    public void settle() {
        if (!isShared()) {
            sync();
            run(Kind.READ, () -> file().dropCache());
            check("pread", readingAll(model));
        }
    }

    @Override
    public boolean isUsable() {
        return isUsable;
    }

    @Override
    public void close() {
        unsynced.forEach(range -> model.forget(range.start(), range.end()));
        for (OpenFile file : files) {
            try {
                file.close();
            } catch (IOException error) {
                LOG.log(Level.DEBUG, "could not close " + path, error); // The model expects only synced data.
            }
        }
    }

    @Override
    public void checkStored(Path newMount) throws IOException {
        checkStored(newMount, path, model);
        if (snapshot.isPresent()) {
            checkStored(newMount, snapshot.get().path(), snapshot.get().model());
        }
    }

    private void checkStored(Path newMount, String name, FileModel expected) throws IOException {
        Optional<Mismatch> mismatch = Optional.of(new Mismatch(0, "the file does not exist"));
        if (Files.exists(newMount.resolve(name))) {
            try (OpenFile file = new OpenFile(newMount.resolve(name))) {
                mismatch = readingAll(expected).run(file);
            }
        }
        findings.countComparison();
        mismatch.ifPresent(wrong -> report(Finding.Kind.WRONG_STORED_FILES, name, "new mount", wrong, ""));
    }
}
