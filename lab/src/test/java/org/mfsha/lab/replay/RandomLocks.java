package org.mfsha.lab.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;

/**
 * Takes random locks on one file through real mounts, and compares each result with a model of the locks that the
 * callers have been granted. The model never asks mfsha or mfsmaster. At most one request waits. Not thread-safe.
 */
final class RandomLocks implements AutoCloseable {
    private enum Type {
        SHARED(Posix.LOCK_SH, 0),
        EXCLUSIVE(Posix.LOCK_EX, 1),
        NONE(Posix.LOCK_UN, 2);

        final int flock;
        final int range;

        Type(int flock, int range) {
            this.flock = flock;
            this.range = range;
        }
    }

    /** A request for the bytes from {@code start} up to {@code end}. A flock counts as a lock on the only byte. */
    private record Request(int owner, Type type, int start, int end, boolean waits) {}

    private record Waiter(Request request, Future<Boolean> result) {}

    private final String name;
    private final boolean isFlock;
    private final int bytes;
    private final List<Integer> descriptors = new ArrayList<>();

    /** By owner and byte. The last owner only probes. */
    private final Type[][] held;

    private final List<String> history = new ArrayList<>();
    private Optional<Waiter> waiter = Optional.empty();

    /** Opens the file once for each path, which makes that many lock owners. */
    RandomLocks(List<Path> paths, boolean isFlock) throws IOException {
        this.name = String.valueOf(paths.getFirst().getFileName());
        this.isFlock = isFlock;
        this.bytes = isFlock ? 1 : 4;
        this.held = new Type[paths.size()][bytes];
        for (Path path : paths) {
            Arrays.fill(held[descriptors.size()], Type.NONE);
            descriptors.add(Posix.open(path, Posix.O_RDWR | Posix.O_CREAT, 0644));
        }
    }

    /** Executes one request, unless its owner is waiting. */
    void step(RandomGenerator random) throws Exception {
        int owner = random.nextInt(descriptors.size() - 1);
        boolean holds = Arrays.stream(held[owner]).anyMatch(type -> type != Type.NONE);
        // Few holders and few waiters make conversions likely.
        if (isWaiting(owner) || (!holds && isLocked() && random.nextInt(4) != 0)) {
            return;
        }
        Type type = Type.values()[random.nextInt(holds ? 3 : 2)];
        int start = random.nextInt(bytes);
        boolean waits = waiter.isEmpty() && type != Type.NONE && random.nextInt(5) == 0;
        execute(new Request(owner, type, start, random.nextInt(start, bytes) + 1, waits));
    }

    /** Tests for each byte that it can be locked exactly as far as the model permits. */
    void probe() throws Exception {
        for (int at = 0; at < bytes; at++) {
            for (Type type : List.of(Type.SHARED, Type.EXCLUSIVE)) {
                execute(new Request(descriptors.size() - 1, type, at, at + 1, false));
                execute(new Request(descriptors.size() - 1, Type.NONE, at, at + 1, false));
            }
        }
    }

    /** Adds a line to the history that a failure shows. */
    void note(String event) {
        history.add(event);
    }

    private void execute(Request request) throws Exception {
        note(request.toString());
        if (request.waits) {
            if (isFlock && held[request.owner][0] != request.type) {
                held[request.owner][0] = Type.NONE; // A blocking conversion first releases the lock (flock(2)).
            }
            var result = new FutureTask<>(() -> call(request));
            Thread.ofPlatform().daemon().start(result);
            waiter = Optional.of(new Waiter(request, result));
        } else if (call(request)) {
            grant(request);
        } else {
            // mfsmaster refuses a new shared flock while another request waits.
            assertThat(conflicts(request) || (isFlock && waiter.isPresent()))
                    .as("a free lock on %s was refused: %s", name, history)
                    .isTrue();
        }
        if (waiter.isPresent() && (waiter.get().result.isDone() || !conflicts(waiter.get().request))) {
            assertThat(waiter.get().result)
                    .as("a waiter for a free lock on %s: %s", name, history)
                    .succeedsWithin(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            grant(waiter.get().request);
            waiter = Optional.empty();
        }
    }

    private void grant(Request request) {
        assertThat(conflicts(request))
                .as("a lock on %s has a second holder: %s", name, history)
                .isFalse();
        Arrays.fill(held[request.owner], request.start, request.end, request.type);
    }

    private boolean conflicts(Request request) {
        return request.type != Type.NONE
                && IntStream.range(0, held.length)
                        .filter(owner -> owner != request.owner)
                        .mapToObj(owner -> Arrays.stream(held[owner], request.start, request.end))
                        .flatMap(types -> types)
                        .anyMatch(type -> type != Type.NONE && (type != request.type || type == Type.EXCLUSIVE));
    }

    private boolean isLocked() {
        return conflicts(new Request(-1, Type.EXCLUSIVE, 0, bytes, false));
    }

    private boolean isWaiting(int owner) {
        return waiter.filter(waiting -> waiting.request.owner == owner).isPresent();
    }

    /** Returns false if the request was refused because of another lock. */
    private boolean call(Request request) throws IOException {
        int descriptor = descriptors.get(request.owner);
        try {
            if (isFlock) {
                Posix.flock(descriptor, request.type.flock | (request.waits ? 0 : Posix.LOCK_NB));
            } else {
                Posix.lockRange(
                        descriptor, request.type.range, request.start, request.end - request.start, request.waits);
            }
            return true;
        } catch (LinuxException e) {
            if (e.errno() != Errno.EAGAIN) {
                throw e;
            }
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        for (int descriptor : descriptors) {
            Posix.close(descriptor);
        }
    }
}
