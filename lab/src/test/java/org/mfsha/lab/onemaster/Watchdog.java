package org.mfsha.lab.onemaster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.linux.NativeSocket;

/**
 * Receives the agents' keep-alives in place of systemd (sd_notify(3)), and records which agents systemd would have
 * killed. Not thread-safe.
 */
final class Watchdog implements AutoCloseable {
    /** Shorter than the unit's {@code WatchdogSec}, so that a test needs no long stall. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final short AF_UNIX = 1;
    private static final int SOCK_DGRAM = 2;

    private final Path directory;
    private final List<FutureTask<Boolean>> listeners = new ArrayList<>();
    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private final Set<String> expired = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /** @param directory receives the sockets and a script */
    Watchdog(Path directory, List<String> hosts) throws IOException {
        this.directory = directory;
        for (String host : hosts) {
            byte[] path = (directory.resolve(host) + "\0").getBytes(StandardCharsets.UTF_8);
            NativeSocket socket = NativeSocket.open(AF_UNIX, SOCK_DGRAM, 0);
            socket.bind(ByteBuffer.allocate(Short.BYTES + path.length)
                    .order(ByteOrder.nativeOrder())
                    .putShort(AF_UNIX)
                    .put(path)
                    .array());
            var listener = new FutureTask<>(() -> listen(host, socket), true);
            listeners.add(listener);
            Thread.ofPlatform().daemon().name("watchdog-" + host).start(listener);
        }
    }

    /** Returns a copy of the specification whose agents send their keep-alives to this watchdog. */
    LabSpec supervise(LabSpec spec) throws IOException {
        Path script = Files.writeString(
                directory.resolve("mfsha"), """
                #!/bin/sh
                if [ "$1" = run ]; then # The arguments are: run -c LAB/HOST/etc/mfsha.cfg
                    export NOTIFY_SOCKET="%s/$(basename "${3%%/etc/*}")" WATCHDOG_USEC=%s
                fi
                exec '%s' "$@"
                """.formatted(directory, TIMEOUT.toNanos() / 1_000, spec.agentProgram()));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        return spec.withAgentProgram(script);
    }

    private void listen(String host, NativeSocket socket) {
        try (socket) {
            long deadline = 0;
            while (!closed) {
                Optional<byte[]> message = socket.receive(POLL_INTERVAL);
                if (message.isPresent() && new String(message.get(), StandardCharsets.UTF_8).contains("WATCHDOG=1")) {
                    watched.add(host);
                    deadline = System.nanoTime() + TIMEOUT.toNanos();
                } else if (watched.contains(host) && System.nanoTime() - deadline > 0) {
                    expired.add(host);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the hosts whose agents have sent a keep-alive. */
    Set<String> watched() {
        return Set.copyOf(watched);
    }

    /** Returns the hosts whose agents have been silent for the timeout at any time since their first keep-alive. */
    Set<String> expired() {
        return Set.copyOf(expired);
    }

    @Override
    public void close() throws IOException {
        closed = true;
        try {
            for (FutureTask<Boolean> listener : listeners) {
                listener.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("could not receive the keep-alives", e);
        }
    }
}
