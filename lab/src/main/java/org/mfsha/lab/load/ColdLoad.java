package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Installation;
import org.mfsha.lab.Lab;
import org.mfsha.lab.load.ColdOperation.Kind;

/**
 * Runs an open-loop load on untouched files of a generated {@link Installation}.
 *
 * <p>Operations start at a fixed rate, each on its own thread and its own file, so a blocked operation delays no other
 * one and no cache hides the master. They are spread evenly over the mounts. The rate is ten operations of each
 * {@link Kind} per second, or one operation per mount and second if that is more. An operation is timed from the moment
 * when it was due, so a late start on an overloaded machine counts as waiting. One thread should control the load.
 */
public final class ColdLoad implements AutoCloseable {
    private static final int MIN_ROUNDS_PER_SECOND = 10;
    private static final int WRITE_OFFSET = 500;
    private static final int WRITE_BYTES = 100;

    private final List<Path> mounts;
    private final ColdFiles files;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Thread dispatcher;

    /** Written by the dispatcher, and read only after it has exited. */
    private final List<Call> calls = new ArrayList<>();

    private boolean exhausted;

    private ColdLoad(List<Path> mounts, ColdFiles files) {
        this.mounts = mounts;
        this.files = files;
        this.dispatcher = Thread.ofPlatform().daemon().name("cold-load").unstarted(this::dispatch);
    }

    /** Starts the load on all clients of a running lab. */
    public static ColdLoad start(Lab lab, ColdFiles files) {
        return start(lab.hosts(HostKind.CLIENT).stream().map(Host::mountPoint).toList(), files);
    }

    static ColdLoad start(List<Path> mounts, ColdFiles files) {
        ColdLoad load = new ColdLoad(mounts, files);
        load.dispatcher.start();
        return load;
    }

    /**
     * Stops starting operations and waits for the running ones.
     *
     * @param timeout after which the remaining operations are reported as unfinished
     * @throws IOException if the load ended early because no untouched file was left
     */
    public ColdReport stop(Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        stopped.countDown();
        if (!dispatcher.join(Duration.ofMinutes(1))) {
            throw new IOException("the dispatcher of the cold-file load did not stop within a minute");
        }
        if (exhausted) {
            throw new IOException("the cold-file load used all sample files after " + calls.size()
                    + " operations; use a larger installation or a shorter load");
        }
        List<ColdOperation> operations = new ArrayList<>();
        for (Call call : calls) {
            operations.add(call.await(deadline));
        }
        return new ColdReport(operations);
    }

    /** Stops starting operations. Running ones end with their mount at the latest. */
    @Override
    public void close() {
        stopped.countDown();
    }

    private void dispatch() {
        int roundsPerSecond = Math.max(MIN_ROUNDS_PER_SECOND, Math.ceilDiv(mounts.size(), Kind.values().length));
        long interval = TimeUnit.SECONDS.toNanos(1) / roundsPerSecond;
        long next = System.nanoTime();
        try {
            for (int round = 0; !stopped.await(next - System.nanoTime(), TimeUnit.NANOSECONDS); round++) {
                List<Long> samples = files.take(2);
                if (samples.isEmpty()) {
                    exhausted = true;
                    return;
                }
                startRound(round, next, samples.getFirst(), samples.getLast());
                next += interval;
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void startRound(int round, long dueNanos, long read, long overwritten) {
        Kind[] kinds = Kind.values();
        for (int index = 0; index < kinds.length; index++) {
            // The order of the kinds changes after every pass over the mounts, so that each mount sees every kind.
            int slot = round * kinds.length + index;
            int shift = round / Math.ceilDiv(mounts.size(), kinds.length);
            Kind kind = kinds[(index + shift) % kinds.length];
            long file = switch (kind) {
                case METADATA -> read - 1; // Not a sample: changing the mode needs no chunk.
                case READ -> read;
                case OVERWRITE, CREATE -> overwritten;
            };
            Call call = new Call(kind, mounts.get(slot % mounts.size()), file, dueNanos);
            calls.add(call);
            Thread.ofPlatform().daemon().name("cold-" + kind.label()).start(call::run);
        }
    }

    /** Executes and times one operation. */
    private static final class Call {
        private final Kind kind;
        private final Path mount;
        private final long file;
        private final String path;
        private final long startNanos;
        private final CountDownLatch returned = new CountDownLatch(1);
        private long endNanos;
        private Optional<String> error = Optional.empty();

        Call(Kind kind, Path mount, long file, long startNanos) {
            this.startNanos = startNanos;
            this.kind = kind;
            this.mount = mount;
            this.file = file;
            this.path = Installation.path(file) + (kind == Kind.CREATE ? ".new" : "");
        }

        void run() {
            Path target = mount.resolve(path);
            try {
                switch (kind) {
                    case METADATA ->
                        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rw-r-----"));
                    case READ -> read(target);
                    case OVERWRITE -> write(target, StandardOpenOption.WRITE);
                    case CREATE -> write(target, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
                }
            } catch (IOException failure) {
                error = Optional.of(ColdOperation.errno(failure));
            }
            endNanos = System.nanoTime();
            returned.countDown();
        }

        private void read(Path target) throws IOException {
            byte[] expected = Arrays.copyOf(Installation.content(file), Installation.FILE_BYTES);
            if (!Arrays.equals(Files.readAllBytes(target), expected)) {
                throw new IOException(ColdOperation.WRONG_CONTENT);
            }
        }

        private static void write(Path target, OpenOption... options) throws IOException {
            ByteBuffer data = ByteBuffer.allocate(WRITE_BYTES);
            Arrays.fill(data.array(), (byte) 'x');
            try (FileChannel channel = FileChannel.open(target, options)) {
                while (data.hasRemaining()) {
                    channel.write(data, WRITE_OFFSET + data.position());
                }
                channel.force(true);
            }
        }

        ColdOperation await(long deadlineNanos) throws InterruptedException {
            return returned.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                    ? new ColdOperation(kind, path, startNanos, endNanos, true, error)
                    : new ColdOperation(kind, path, startNanos, System.nanoTime(), false, Optional.empty());
        }
    }
}
