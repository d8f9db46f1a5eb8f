package org.mfsha.lab.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SequencedMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Host;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Repeats every {@link Kind} of call on several mounts, each in its own thread, and records how long the calls take. A
 * call that fails is counted, and its thread continues. One thread must control the calls.
 */
public final class TimedCalls implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(20);

    /** A snapshot starts a process. A guest must rarely die with a chunk lock, which only an eviction releases. */
    private static final Duration LONG_PAUSE = Duration.ofMillis(200);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);
    private static final int BLOCK_BYTES = 4096;
    private static final int IMAGE_CHUNKS = 4;
    private static final int OVERWRITES_PER_APPEND = 4;
    private static final byte[] BLOCK =
            "0123456789abcde\n".repeat(BLOCK_BYTES / 16).getBytes(US_ASCII);
    private static final String LOG = "log";
    private static final String LOCK = "lock";
    private static final String CONSTANT = "constant";

    private final CallTimes times = new CallTimes();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final String name;

    /** The kinds of calls. Each write includes its {@code fsync}. */
    public enum Kind {
        /** Creates, renames or removes a directory. */
        NAMES,
        /** Opens a file, and reads it without the page cache. */
        READS,
        /** Overwrites a block in one of the chunks of an image. */
        OVERWRITES,
        /** Appends to a log that all mounts share. */
        APPENDS,
        /** Overwrites the start of a file several times, and then appends to it. */
        MIXED_WRITES,
        /** Takes and releases an exclusive {@code flock} for which all mounts compete. */
        LOCKS,
        /** Changes the length of a file within its chunk. */
        TRUNCATIONS,
        /** Runs {@code mfsmakesnapshot} for one file. */
        SNAPSHOTS,
        /** Calls {@code statfs}. */
        DF;

        /** Returns its name in reports. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private interface Call {
        /** Makes the call with this number, which starts at 0. */
        void run(long number) throws IOException;
    }

    /**
     * Creates the files, and starts the calls.
     *
     * @param mounts the mount points by their hosts
     * @param name that of a new directory in the root
     */
    public TimedCalls(SequencedMap<Host, Path> mounts, String name) throws IOException {
        this.name = name;
        Path first = Files.createDirectory(mounts.firstEntry().getValue().resolve(name));
        for (String file : List.of(LOG, LOCK, CONSTANT)) {
            Files.write(first.resolve(file), BLOCK);
        }
        try {
            for (var mount : mounts.entrySet()) {
                startOn(mount.getKey(), mount.getValue().resolve(name));
            }
        } catch (IOException failure) {
            close();
            throw failure;
        }
    }

    private void startOn(Host host, Path shared) throws IOException {
        Path own = Files.createDirectory(shared.resolve(host.name()));
        Path constant = shared.resolve(CONSTANT);
        start(Kind.NAMES, List.of(), number -> changeName(own, number));
        start(Kind.READS, List.of(), _ -> read(constant));

        var image = new OpenFile(Files.createFile(own.resolve("image")));
        for (int chunk = 0; chunk < IMAGE_CHUNKS; chunk++) {
            overwrite(image, chunk * MooseConstants.CHUNK_BYTES);
        }
        start(
                Kind.OVERWRITES,
                List.of(image),
                number -> overwrite(image, number % IMAGE_CHUNKS * MooseConstants.CHUNK_BYTES));

        OpenFile log = OpenFile.withAppender(shared.resolve(LOG));
        start(Kind.APPENDS, List.of(log), _ -> append(log));

        OpenFile journal = OpenFile.withAppender(Files.write(own.resolve("journal"), BLOCK));
        start(Kind.MIXED_WRITES, List.of(journal), number -> {
            if (number % (OVERWRITES_PER_APPEND + 1) == OVERWRITES_PER_APPEND) {
                append(journal);
            } else {
                overwrite(journal, 0);
            }
        });

        var lock = new OpenFile(shared.resolve(LOCK));
        start(Kind.LOCKS, List.of(lock), _ -> {
            lock.lock();
            lock.unlock();
        });

        var resized = new OpenFile(Files.write(own.resolve("resized"), BLOCK));
        start(Kind.TRUNCATIONS, List.of(resized), number -> resized.truncate(BLOCK_BYTES - 1 + number % 2));

        var tools = new ClientTools(host);
        String snapshot = own.resolve("snapshot").toString();
        start(Kind.SNAPSHOTS, List.of(), _ -> tools.run("mfsmakesnapshot", "-o", constant.toString(), snapshot));

        FileStore store = Files.getFileStore(own);
        start(Kind.DF, List.of(), _ -> {
            if (store.getUsableSpace() == 0) {
                throw new IOException("no space");
            }
        });
    }

    private static void changeName(Path directory, long number) throws IOException {
        Path created = directory.resolve("created-" + number / 3);
        Path renamed = directory.resolve("renamed-" + number / 3);
        switch ((int) (number % 3)) {
            case 0 -> Files.createDirectory(created);
            case 1 -> Files.move(created, renamed);
            default -> Files.delete(renamed);
        }
    }

    private static void read(Path path) throws IOException {
        try (var file = new OpenFile(path)) {
            file.dropCache();
            if (!Arrays.equals(file.read(0, BLOCK_BYTES), BLOCK)) {
                throw new IOException(ColdOperation.WRONG_CONTENT);
            }
        }
    }

    private static void overwrite(OpenFile file, long offset) throws IOException {
        file.write(offset, BLOCK);
        file.sync();
    }

    private static void append(OpenFile file) throws IOException {
        file.append(BLOCK);
        file.sync();
    }

    /**
     * Adds a mount whose host may fail, and whose calls are not timed. It appends to the shared log until its first
     * error, and has all other files open, as it would for some minutes after a backup.
     */
    public void addGuest(Path mount) throws IOException {
        Path shared = mount.resolve(name);
        List<OpenFile> files = new ArrayList<>(List.of(OpenFile.withAppender(shared.resolve(LOG))));
        for (Path path : List.of(shared.resolve(LOCK), shared.resolve(CONSTANT))) {
            files.add(new OpenFile(path));
        }
        try (Stream<Path> entries = Files.list(shared)) {
            for (Path own : entries.filter(Files::isDirectory).toList()) {
                for (String file : List.of("image", "journal", "resized")) {
                    files.add(new OpenFile(own.resolve(file)));
                }
            }
        }
        repeat("guest", LONG_PAUSE, files, _ -> append(files.getFirst()));
    }

    private void start(Kind kind, List<OpenFile> files, Call call) {
        CallTimes.Caller caller = times.addCaller(kind);
        repeat(kind.label(), kind == Kind.SNAPSHOTS ? LONG_PAUSE : PAUSE, files, number -> {
            caller.started(System.nanoTime());
            try {
                call.run(number);
            } catch (IOException failure) {
                // The message of a tool has paths, which do not belong in the results.
                caller.failed(kind == Kind.SNAPSHOTS ? "failed" : ColdOperation.errno(failure));
            }
            caller.returned(System.nanoTime());
        });
    }

    /** Repeats a call until it fails or the calls are stopped, and then closes the files. */
    private void repeat(String thread, Duration pause, List<OpenFile> files, Call call) {
        threads.add(Thread.ofPlatform().daemon().name(thread).start(() -> {
            try {
                for (long number = 0; !stopped.await(pause.toNanos(), TimeUnit.NANOSECONDS); number++) {
                    call.run(number);
                }
            } catch (IOException _) {
                // The guest's mount has ended.
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            files.forEach(TimedCalls::closeSynced);
        }));
    }

    private static void closeSynced(OpenFile file) {
        try {
            file.close();
        } catch (IOException _) {
            // Its mount has ended, or the error of its last write has already been counted.
        }
    }

    /** Returns the times of the calls so far. */
    public CallTimes times() {
        return times;
    }

    /** Stops the calls. Threads that hang in the file system end with their mount. */
    @Override
    public void close() {
        stopped.countDown();
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        try {
            for (Thread thread : threads) {
                var _ = thread.join(Duration.ofNanos(deadline - System.nanoTime()));
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
