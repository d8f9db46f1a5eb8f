package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.network.requests.Requests.Report;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;

/**
 * Holds the latest {@link NodeReport} of each node, including this one. Decides when a report must be fetched, and when
 * it is too old to be shown. Times are nanoseconds of {@link BootClock}. Thread-safe.
 *
 * <p>Each heartbeat comes with the version of its sender's report. If this table has that version, the report is
 * confirmed without a fetch, for up to {@link #REFETCH_INTERVAL}. Versions are only compared for equality, and each
 * agent process starts at a random one. A delayed datagram or a restart therefore causes one more fetch at worst.
 */
public final class ReportTable {
    /** A report is unknown if it was not confirmed for this long. This allows for several attempts to fetch it. */
    static final Duration MAX_AGE = Duration.ofSeconds(5);

    /**
     * An unchanged report is fetched again after this time. A firewall that has begun to refuse new connections would
     * otherwise go unnoticed until a takeover, after which the standbys could not connect to the new leader.
     */
    static final Duration REFETCH_INTERVAL = Duration.ofSeconds(15);

    /** The longest time for which a fetch delays the status. In a local network, it takes a few milliseconds. */
    private static final Duration FETCH_WAIT = Duration.ofMillis(300);

    private static final class Slot {
        Optional<Report> held = Optional.empty();
        long announcedVersion;
        long refetchAt;
        long validUntil = Long.MIN_VALUE;
        Optional<Long> fetchingSince = Optional.empty();
        Optional<String> failure = Optional.empty();

        boolean hasAnnouncedVersion() {
            return held.isPresent() && held.get().version() == announcedVersion;
        }

        void confirm(long at) {
            validUntil = at + MAX_AGE.toNanos();
            failure = Optional.empty();
        }
    }

    @GuardedBy("this")
    private final Map<String, Slot> slots = new HashMap<>();

    @GuardedBy("this")
    private long localVersion = new SecureRandom().nextLong(Long.MAX_VALUE / 2);

    @GuardedBy("this")
    private Slot slot(String node) {
        return slots.computeIfAbsent(node, _ -> new Slot());
    }

    /** Stores this node's own report, and returns its version, which is positive and changes with the report. */
    public synchronized long publish(String self, NodeReport report, long now) {
        Slot slot = slot(self);
        if (!latest(self).equals(Optional.of(report))) {
            slot.announcedVersion = ++localVersion;
            slot.held = Optional.of(new Report(localVersion, report));
        }
        slot.confirm(now);
        return slot.announcedVersion;
    }

    /**
     * Records the version that a peer has announced.
     *
     * @return whether the caller must fetch the report, and then call {@link #onFetched} or {@link #onFailed}
     */
    synchronized boolean onAnnounced(String node, long version, long now) {
        Slot slot = slot(node);
        slot.announcedVersion = version;
        if (slot.hasAnnouncedVersion() && now < slot.refetchAt) {
            slot.confirm(now);
            return false;
        }
        if (slot.fetchingSince.isPresent()) {
            return false;
        }
        slot.fetchingSince = Optional.of(now);
        return true;
    }

    /** Stores a reply. Its age counts from the request, because the reply may have been delayed. */
    synchronized void onFetched(String node, Report reply) {
        Slot slot = slot(node);
        slot.held = Optional.of(reply);
        long requestedAt = slot.fetchingSince.orElseThrow();
        slot.confirm(requestedAt);
        slot.refetchAt = requestedAt + REFETCH_INTERVAL.toNanos();
        slot.fetchingSince = Optional.empty();
        notifyAll();
    }

    /** Ends a fetch. The next announcement starts another one. */
    synchronized void onFailed(String node, String reason) {
        Slot slot = slot(node);
        slot.failure = Optional.of(reason);
        slot.fetchingSince = Optional.empty();
        notifyAll();
    }

    synchronized Optional<Report> versioned(String node) {
        return slot(node).held;
    }

    /** Returns a node's last report, however old it is. */
    public Optional<NodeReport> latest(String node) {
        return versioned(node).map(Report::report);
    }

    /**
     * Returns a node's report; empty if it is missing or old.
     *
     * @param isLeader whether the node is the leader. An outdated report from before its takeover then does not count
     */
    public synchronized Optional<NodeReport> current(String node, boolean isLeader, long now) {
        Slot slot = slot(node);
        if (now >= slot.validUntil) {
            return Optional.empty();
        }
        return isLeader && !slot.hasAnnouncedVersion()
                ? latest(node).filter(report -> report.serving().isPresent())
                : latest(node);
    }

    /** Returns the problem to list for a reachable node that has no {@link #current} report. */
    public synchronized Problem missing(String node, int agentPort) {
        return NodeReport.missing(node, slot(node).failure.orElse("its report has not arrived yet"))
                .withRemedy("run `mfsha status` on " + node + ", and check that its port " + agentPort
                        + " is open for both TCP and UDP");
    }

    /**
     * Waits briefly for the reports that are being fetched, so that a status describes the changes that the heartbeats
     * already show. It does not wait for a node whose previous fetch has failed.
     */
    public synchronized void awaitFetches() throws InterruptedException {
        long start = BootClock.nanos();
        for (long left = waitNanos(start, start); left > 0; left = waitNanos(start, BootClock.nanos())) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }

    /** Returns the remaining time of a wait that began at {@code start}. */
    synchronized long waitNanos(long start, long now) {
        return slots.values().stream()
                .filter(slot -> slot.failure.isEmpty())
                .flatMap(slot -> slot.fetchingSince.stream())
                .mapToLong(since -> Math.min(since, start) + FETCH_WAIT.toNanos() - now)
                .reduce(0, Math::max);
    }
}
