package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.core.election.Coordinator;
import org.mfsha.linux.ServiceManager;

/**
 * Sends readiness, status and watchdog notifications to systemd. They are sent from the core thread after an event, so
 * systemd kills and restarts an agent whose core thread has stalled. Safety does not depend on this: the guard stops
 * mfsmaster when the lease expires.
 */
final class SystemdNotifier {
    private static final Logger LOG = System.getLogger(SystemdNotifier.class.getName());
    /** The notification interval if the systemd watchdog is disabled. */
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(10);

    private final Optional<ServiceManager> manager;
    private final Function<Coordinator.View, Role> role;
    private final long intervalNanos;
    private volatile boolean started;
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
        String status = formatStatus(view);
        if (started && (!status.equals(lastStatus) || now - lastSentNanos >= intervalNanos)) {
            lastStatus = status;
            lastSentNanos = now;
            // Repeat READY=1 every time, because an earlier notification may have been lost.
            send("READY=1\nWATCHDOG=1\nSTATUS=" + status);
        }
    }

    /** Notifies systemd that the agent is shutting down. May be called from any thread. */
    void notifyStopping() {
        send("STOPPING=1");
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
