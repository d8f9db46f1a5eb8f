package org.mfsha.node.workers;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Starts the threads that the JDK would otherwise start on demand: its timers, its socket pollers, and the carriers of
 * virtual threads. If the host refused one of them later, the error would hit whichever thread happened to need it.
 */
public final class SharedThreads {
    /** The property is set by {@code bin/mfsha}. */
    private static final int CARRIERS = Integer.getInteger("jdk.virtualThreadScheduler.parallelism", 1);

    private static final Duration START_TIMEOUT = Duration.ofSeconds(1);

    /** The JDK ends its carriers when no virtual thread has run for 30 s. */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);

    private SharedThreads() {}

    /** Starts the threads, which inherit the caller's priority, and keeps them until the process exits. */
    public static void start() {
        var _ = new CompletableFuture<Boolean>().completeOnTimeout(true, 1, TimeUnit.MILLISECONDS);
        var running = new AtomicInteger();
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        for (int i = 0; i < CARRIERS; i++) {
            Workers.startVirtual("start-carrier", () -> {
                running.incrementAndGet();
                while (running.get() < CARRIERS && System.nanoTime() - deadline < 0) {
                    Thread.onSpinWait(); // A blocking wait would free this carrier, so no further one would start.
                }
            });
        }
        Workers.startVirtual("start-pollers", SharedThreads::waitOnSocket);
        Workers.startPeriodic("keep-carriers", KEEP_ALIVE_INTERVAL, new CountDownLatch(1), () -> true);
    }

    private static void waitOnSocket() {
        try (var socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            socket.setSoTimeout(1);
            socket.receive(new DatagramPacket(new byte[1], 1));
        } catch (IOException _) {
            // The timeout is expected. After any other error, the first request starts the pollers.
        }
    }
}
