package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.load.AppendedFile.Line;
import org.mfsha.lab.load.FileOperation.Kind;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Appends lines to files opened with {@code O_APPEND}, and checks them through a new mount. For each {@link Style}
 * there is one file with a single writer and one file with a writer on each of two mounts. A
 * <em>service</em> instead has twelve files with one writer each, which can move to another mount.
 *
 * <p>A line is <em>acknowledged</em> when its write(2) has returned and a later fsync(2) or close(2) of the same
 * descriptor has succeeded, with no error in between. An acknowledged line must occur exactly once, intact. Any other
 * line may be absent.
 */
final class AppendLoad extends Load {
    private static final Duration INTERVAL = Duration.ofMillis(20);
    private static final Duration QUIET_DELAY = Duration.ofMillis(1500);
    private static final Duration MIXED_DELAY = Duration.ofMillis(150);

    /** More than the ten threads of a mount. */
    private static final int SERVICE_LOGS = 12;

    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    /** Longer than a chunk lock that a reset connection leaves behind (LOCKTIMEOUT, 120 s, chunks.c, 4.59.2). */
    private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(3);

    /** The ways in which a writer uses its descriptor. A descriptor that is kept open is closed only before a check. */
    private enum Style {
        OPEN(true, false),
        OPEN_FSYNC(true, true),
        REOPEN(false, false),
        REOPEN_FSYNC(false, true);

        private final boolean keepsOpen;
        private final boolean fsyncs;

        Style(boolean keepsOpen, boolean fsyncs) {
            this.keepsOpen = keepsOpen;
            this.fsyncs = fsyncs;
        }
    }

    private final List<Log> logs = new ArrayList<>();
    private AppendCounts counts = AppendCounts.NONE;

    /** Creates the directory and the files, and starts the writers on client1 and client2. */
    AppendLoad(Lab lab, String directory, LoadBarrier barrier, Duration extraDelay, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        super(lab.mount("client1"), barrier, observer);

        List<OperationRunner> mounts = List.of(runner(), new OperationRunner(lab.mount("client2"), ledger()));
        Files.createDirectory(runner().resolve(directory));
        awaitTwoCopies(lab.host("client1"), runner().resolve(directory + "/probe"));
        for (Style style : Style.values()) {
            String name = directory + "/" + style.name().toLowerCase(Locale.ROOT);
            logs.add(new Log(name + "-single", style, List.of(style.fsyncs ? mounts.getFirst() : mounts.getLast())));
            logs.add(new Log(name + "-shared", style, mounts));
        }
        startWriters(extraDelay);
    }

    /** Creates the directory and the files of a service, and starts its writers. Most of them never call fsync. */
    AppendLoad(Path mount, String directory, LoadBarrier barrier) throws IOException {
        super(mount, barrier, _ -> {});
        Files.createDirectory(runner().resolve(directory));
        for (int i = 0; i < SERVICE_LOGS; i++) {
            logs.add(new Log(directory + "/log" + i, i < 2 ? Style.OPEN_FSYNC : Style.OPEN, List.of(runner())));
        }
        startWriters(Duration.ZERO);
    }

    /**
     * Creates the directory and the files of a mount that will be cut off, and starts the writers. They keep their
     * files open. Half of the files have a second writer on the other mount.
     *
     * @param busy see {@link Workload#remote}
     */
    AppendLoad(
            Path mount,
            OperationRunner other,
            String directory,
            boolean busy,
            LoadBarrier barrier,
            Consumer<Completion> observer)
            throws IOException {
        super(mount, barrier, observer);
        Files.createDirectory(runner().resolve(directory));
        for (Style style : busy ? List.of(Style.OPEN, Style.OPEN_FSYNC) : List.of(Style.OPEN_FSYNC)) {
            String name = directory + "/" + style.name().toLowerCase(Locale.ROOT);
            logs.add(new Log(name + "-single", style, List.of(runner())));
            logs.add(new Log(name + "-shared", style, List.of(runner(), other)));
        }
        startWriters(busy ? Duration.ZERO : QUIET_DELAY);
    }

    /**
     * Creates the directory and the logs of {@link MixedJobs}, and starts the writers. All mounts append to the first
     * log. Each also has a private log, which the other mounts open once.
     */
    AppendLoad(List<Path> mounts, String directory, LoadBarrier barrier, Consumer<Completion> observer)
            throws IOException {
        super(mounts.getFirst(), barrier, observer);
        Files.createDirectory(runner().resolve(directory));
        List<OperationRunner> runners = mounts.stream()
                .map(mount -> new OperationRunner(mount, ledger()))
                .toList();
        logs.add(new Log(directory + "/all-shared", Style.OPEN_FSYNC, runners));
        for (OperationRunner owner : runners) {
            logs.add(new Log(directory + "/private" + runners.indexOf(owner), Style.OPEN, List.of(owner)));
        }
        for (Path mount : mounts) {
            openEachLog(mount);
        }
        startWriters(MIXED_DELAY);
    }

    /** Opens each log once on a further mount, and returns a load that appends to the first log there. */
    Load addGuest(Path mount, Duration pause, Consumer<Completion> observer) throws IOException {
        openEachLog(mount);
        Load guest = new Load(mount, barrier(), observer) {};
        Log log = logs.getFirst();
        var writer = new Writer(log, log.writers.size(), guest.runner());
        log.writers.add(writer);
        guest.startWorker(log.name + "-" + writer.number, pause, writer::iterate, writer::finish);
        return guest;
    }

    /** The mount reports the files as open for some more minutes. */
    private void openEachLog(Path mount) throws IOException {
        for (Log log : logs) {
            FileChannel.open(mount.resolve(log.file().path())).close();
        }
    }

    /** Continues the files of a stopped service through another mount. */
    AppendLoad(AppendLoad stopped, Path mount, LoadBarrier barrier, Consumer<Completion> observer) {
        super(mount, barrier, observer);
        stopped.logs.forEach(log -> logs.add(new Log(log)));
        startWriters(Duration.ZERO);
    }

    private void startWriters(Duration extraDelay) {
        for (Log log : logs) {
            for (Writer writer : log.writers) {
                startWorker(log.name + "-" + writer.number, INTERVAL.plus(extraDelay), writer::iterate, writer::finish);
            }
        }
    }

    /**
     * Waits until new chunks get both copies, which takes a second after the chunkservers have connected. When
     * mfsmaster unlocks a chunk that lacks a copy, it does not resume the requests that wait for it
     * ({@code chunk_unlock} in chunks.c, 4.59.2), and the second writer of a shared file stalls for 30 s without any
     * fault.
     */
    private static void awaitTwoCopies(Host client, Path probe) throws IOException, InterruptedException {
        List<String> info = List.of(client.moosefs().program("mfsfileinfo").toString(), probe.toString());
        try {
            Await.until("two copies of a new chunk (the append load needs two chunkservers)", START_TIMEOUT, () -> {
                Files.writeString(probe, "probe");
                boolean both = Commands.run(client.namespace().inside(info)).contains("copy 2:");
                Files.delete(probe);
                return both;
            });
        } catch (TimeoutException timeout) {
            throw new LabException(timeout.getMessage(), timeout);
        }
    }

    /** Waits until every writer has completed this many more appends, successfully or not. */
    void awaitLines(int lines, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        List<Writer> writers =
                logs.stream().flatMap(log -> log.writers.stream()).toList();
        List<Long> targets =
                writers.stream().map(writer -> writer.iterations.get() + lines).toList();
        long deadline = System.nanoTime() + timeout.toNanos();
        for (int i = 0; i < writers.size(); i++) {
            Writer writer = writers.get(i);
            long target = targets.get(i);
            Await.until(
                    lines + " appends to " + writer.log.name,
                    Duration.ofNanos(deadline - System.nanoTime()),
                    () -> writer.iterations.get() >= target);
        }
    }

    /**
     * Closes the descriptors, reads the files through a new mount and returns the defects not reported before. The
     * writers must be paused. A file with an operation in progress is skipped.
     */
    List<Anomaly> check(Path newMount) throws IOException, InterruptedException {
        Set<String> busy = ledger().inFlight().stream().map(FileOperation::path).collect(Collectors.toSet());
        List<Log> idle =
                logs.stream().filter(log -> !busy.contains(log.file().path())).toList();
        try {
            return Await.within("check of the appended files", CHECK_TIMEOUT, () -> check(newMount, idle));
        } catch (TimeoutException timeout) {
            throw new LabException(timeout.getMessage(), timeout);
        }
    }

    private List<Anomaly> check(Path newMount, List<Log> idle) throws IOException {
        // Concurrently, because one writer's close waits for the chunk lock of the other writer.
        List<CompletableFuture<Void>> closing = idle.stream()
                .flatMap(log -> log.writers.stream())
                .map(writer -> CompletableFuture.runAsync(
                        writer::finish, task -> Thread.ofPlatform().daemon().start(task)))
                .toList();
        closing.forEach(CompletableFuture::join);
        List<Anomaly> findings = new ArrayList<>(ledger().takeAnomalies());

        for (Log log : idle) {
            // A later takeover could damage a file that was intact at its own check.
            for (AppendedFile file : log.files) {
                AppendedFile.Report report = file.check(read(newMount.resolve(file.path())));
                findings.addAll(report.findings());
                addCounts(report.counts());
            }
            // The check's session keeps the file open and then exits, so the next takeover would wait for it.
            log.startFile();
        }
        return findings;
    }

    private static byte[] read(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException _) {
            return new byte[0]; // Each of its acknowledged lines is then reported as lost.
        }
    }

    private synchronized void addCounts(AppendCounts more) {
        counts = counts.plus(more);
    }

    /** Returns the counts of all checks since the previous call. */
    synchronized AppendCounts takeCounts() {
        AppendCounts taken = counts;
        counts = AppendCounts.NONE;
        return taken;
    }

    /** A series of files and their writers. */
    private final class Log {
        private final String name;
        private final Style style;
        private final List<Writer> writers = new ArrayList<>();
        private final List<AppendedFile> files = new CopyOnWriteArrayList<>();

        Log(String name, Style style, List<OperationRunner> mounts) throws IOException {
            this.name = name;
            this.style = style;
            startFile();
            mounts.forEach(mount -> writers.add(new Writer(this, writers.size(), mount)));
        }

        Log(Log previous) {
            this.name = previous.name;
            this.style = previous.style;
            files.addAll(previous.files);
            writers.add(new Writer(this, previous.writers.size(), runner()));
        }

        void startFile() throws IOException {
            String path = name + "." + files.size();
            Files.createFile(runner().resolve(path));
            files.add(new AppendedFile(path));
        }

        AppendedFile file() {
            return files.getLast();
        }
    }

    /** Appends to one file through one mount. */
    private final class Writer {
        private final Log log;
        private final int number;
        private final OperationRunner mount;
        private final List<Line> unacknowledged = new ArrayList<>();
        private Optional<FileChannel> open = Optional.empty();
        private long openedNanos;
        private final AtomicLong iterations = new AtomicLong();

        Writer(Log log, int number, OperationRunner mount) {
            this.log = log;
            this.number = number;
            this.mount = mount;
        }

        synchronized void iterate() {
            mount.run(FileOperation.on(Kind.APPEND, log.file().path()), () -> {
                try {
                    append();
                } catch (IOException failure) {
                    unacknowledged.clear();
                    try {
                        closeFile();
                    } catch (IOException second) {
                        failure.addSuppressed(second);
                    }
                    throw failure;
                }
            });
            iterations.incrementAndGet();
        }

        private void append() throws IOException {
            if (open.isEmpty()) {
                open = Optional.of(FileChannel.open(mount.resolve(log.file().path()), StandardOpenOption.APPEND));
                openedNanos = System.nanoTime();
            }
            Line line = log.file().next(number);
            int written = open.get().write(ByteBuffer.wrap(line.bytes()));
            log.file().written(line, System.nanoTime());
            if (written != AppendedFile.LINE_BYTES) {
                throw new IOException("short write: " + written + " of " + AppendedFile.LINE_BYTES + " bytes");
            }
            unacknowledged.add(line);
            if (log.style.fsyncs) {
                open.get().force(true);
                acknowledge();
            }
            if (!log.style.keepsOpen) {
                closeFile();
            }
        }

        /** Closes the descriptor. This happens outside the measured period, so a failure is reported as a finding. */
        synchronized void finish() {
            try {
                closeFile();
            } catch (IOException failure) {
                unacknowledged.clear();
                FileOperation append = FileOperation.on(Kind.APPEND, log.file().path());
                ledger().reportAnomaly(new Anomaly(append, openedNanos, System.nanoTime(), "close failed: " + failure));
            }
        }

        private void closeFile() throws IOException {
            if (open.isPresent()) {
                FileChannel channel = open.get();
                open = Optional.empty();
                channel.close();
                acknowledge();
            }
        }

        private void acknowledge() {
            log.file().acknowledge(unacknowledged, System.nanoTime());
            unacknowledged.clear();
        }
    }
}
