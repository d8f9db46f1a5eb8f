package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.mfsha.agent.cluster.DiskProbe;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.replica.StepDownPolicy.Write;
import org.mfsha.linux.ServiceManager;
import org.mfsha.node.status.Role;

/**
 * Sends readiness, status and watchdog notifications to systemd. They are sent from the core thread after an event, so
 * systemd kills and restarts an agent whose core thread has stalled. Safety does not depend on this: the guard stops
 * mfsmaster when the lease expires.
 *
 * <p>The exception is a stall of the disk, during which {@link #keepAliveWhileDiskIsBlocked} notifies the watchdog. A
 * new agent could not start before the stall ends, and would then have to load the metadata again.
 */
final class SystemdNotifier {
    private static final Logger LOG = System.getLogger(SystemdNotifier.class.getName());
    /** The notification interval if the systemd watchdog is disabled. */
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(10);

    /**
     * How often the core thread is checked within one watchdog timeout. If that thread only waits for a
     * blocked disk, this class sends the keep-alives in its place. Recognizing that state takes up to three checks, and
     * the core's last keep-alive may already be a third of the timeout old, so ten checks leave enough time.
     */
    private static final int CHECKS_PER_TIMEOUT = 10;

    private final Optional<ServiceManager> manager;
    private final Function<Coordinator.View, Role> role;
    private final long intervalNanos;
    private volatile boolean started;
    private volatile long lastEventNanos = System.nanoTime();
    private String lastStatus = "";
    private long lastSentNanos;

    /** @param manager empty if no service manager expects notifications */
    SystemdNotifier(Optional<ServiceManager> manager, Function<Coordinator.View, Role> role) {
        this.manager = manager;
        this.role = role;
        this.intervalNanos = manager.flatMap(ServiceManager::watchdogTimeout)
                .map(watchdogTimeout -> watchdogTimeout.dividedBy(3))
                .orElse(DEFAULT_INTERVAL)
                .toNanos();
    }

    /** Records that all components have started, which enables the notifications. May be called from any thread. */
    void markStarted() {
        started = true;
    }

    /**
     * Sends a notification if the status has changed or the interval has elapsed. Called by the core thread after each
     * event.
     */
    void observe(Coordinator.View view) {
        if (manager.isEmpty()) {
            return;
        }
        long now = System.nanoTime();
        lastEventNanos = now;
        String status = formatStatus(view);
        if (started && (!status.equals(lastStatus) || now - lastSentNanos >= intervalNanos)) {
            lastStatus = status;
            lastSentNanos = now;
            // Repeat READY=1 every time, because an earlier notification may have been lost.
            send("READY=1\nWATCHDOG=1\nSTATUS=" + status);
        }
    }

    /**
     * Sends the keep-alives in place of a core thread that has stalled, but only while a test write is blocked too.
     * Needs a dedicated thread. Returns when the latch is released, or at once if the watchdog is disabled.
     */
    void keepAliveWhileDiskIsBlocked(DiskProbe disk, CountDownLatch stopped) {
        Optional<Duration> timeout = manager.flatMap(ServiceManager::watchdogTimeout);
        if (timeout.isEmpty()) {
            return;
        }
        Duration interval = timeout.get().dividedBy(CHECKS_PER_TIMEOUT);
        try {
            while (!stopped.await(interval.toNanos(), TimeUnit.NANOSECONDS)) {
                boolean coreStalled = System.nanoTime() - lastEventNanos >= interval.toNanos();
                if (coreStalled && disk.test(interval) == Write.BLOCKED) {
                    send("WATCHDOG=1"); // Nothing is logged, because the log may be on the same storage.
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Notifies systemd that the agent is shutting down. May be called from any thread. */
    void notifyStopping() {
        send("STOPPING=1");
    }

    /** Asks systemd to permit this much more time for the shutdown. May be called from any thread. */
    void extendTimeout(Duration time) {
        send("EXTEND_TIMEOUT_USEC=" + TimeUnit.MICROSECONDS.convert(time));
    }

    private String formatStatus(Coordinator.View view) {
        return role.apply(view).label()
                + view.leader()
                        .map(leader -> "; " + leader + " is the leader in epoch " + view.leaderEpoch())
                        .orElse("; no leader");
    }

    private void send(String lines) {
        try {
            if (manager.isPresent()) {
                manager.get().send(lines);
            }
        } catch (IOException e) {
            // The next notification is sent before the watchdog timeout expires.
            LOG.log(Level.WARNING, "could not notify the service manager: {0}", e.getMessage());
        }
    }
}
