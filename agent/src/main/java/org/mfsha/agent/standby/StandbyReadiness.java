package org.mfsha.agent.standby;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.Eligibility;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Observations;
import org.mfsha.core.replica.Eligibility.Reason;

/**
 * Determines whether a loaded standby is ready to take over, independently of the election. Checked every second.
 * Thread-safe.
 */
public final class StandbyReadiness {
    /**
     * After this many consecutive checks behind the position that the leader had at the preceding check, the standby is
     * considered too slow or disconnected.
     */
    private static final int MAX_LAG_CHECKS = 3;

    private final PeerTable peers;
    private final Supplier<List<Condition>> conditions;
    private volatile boolean caughtUp;
    private volatile boolean stopped;
    private volatile boolean leaderReachable;
    private volatile Optional<Position> previousLeaderPosition = Optional.empty();
    private int lagChecks;
    private boolean wasReady;

    /**
     * @param conditions supplies the conditions that other components observe
     */
    public StandbyReadiness(PeerTable peers, Supplier<List<Condition>> conditions) {
        this.peers = peers;
        this.conditions = conditions;
    }

    /** Resets the state for a new leader, with which the standby must first catch up. */
    void onNewLeader() {
        leaderReachable = true;
        caughtUp = false;
        previousLeaderPosition = Optional.empty();
    }

    /**
     * Records that the leader has resigned or become unreachable. A lagging standby may now replace it, regardless of
     * the position that the leader last reported.
     */
    void onLeaderLost() {
        leaderReachable = false;
    }

    /**
     * Updates the readiness from the current state of the log, which need not be loaded yet.
     *
     * @return whether the readiness or the caught-up state has changed since the previous check, including through an
     *     external blocker
     */
    boolean check(ReplicaLog log) throws IOException {
        boolean readyBefore = wasReady;
        boolean wasCaughtUp = caughtUp;
        stopped = log instanceof Standby standby && standby.isStopped();
        Optional<Position> leader = peers.leaderPosition();
        if (leader.isPresent()) {
            boolean caughtUpNow = hasCaughtUp(log.position(), leader.get());
            if (caughtUpNow && !caughtUp) {
                log.fsync(); // The leader relies on a standby having the entries even after a power failure.
            }
            caughtUp = caughtUpNow;
        }
        wasReady = isReady();
        return wasReady != readyBefore || wasCaughtUp != caughtUp;
    }

    /**
     * Returns whether the standby has caught up with a reachable leader. A standby always trails a busy leader
     * slightly, so it only needs to have reached the position that the leader had at the previous check. A standby that
     * falls behind loses the caught-up state after {@link #MAX_LAG_CHECKS} checks. While the leader is unreachable, the
     * last result remains in effect.
     */
    boolean hasCaughtUp(Position local, Position leader) {
        boolean behind = local.isBehind(leader) && local.isBehind(previousLeaderPosition.orElse(leader));
        previousLeaderPosition = Optional.of(leader);
        lagChecks = behind ? lagChecks + 1 : 0;
        return caughtUp ? lagChecks < MAX_LAG_CHECKS : !behind;
    }

    /**
     * Returns whether the standby has all but the leader's most recent entries on disk. Ignores other reasons for not
     * being ready.
     */
    boolean isCaughtUp() {
        return caughtUp;
    }

    /** Returns whether the standby is ready to take over. */
    boolean isReady() {
        return blockers().isEmpty();
    }

    /** Returns why the standby is not ready to take over; see {@link Eligibility#blockers}. */
    public List<Condition> blockers() {
        List<Condition> found = new ArrayList<>(conditions.get());
        if (stopped) {
            found.add(new Condition(
                    Reason.MASTER_STOPPED, "its mfsmaster was stopped with SIGSTOP: resume it with SIGCONT"));
        }
        if (!caughtUp) {
            found.add(new Condition(Reason.CATCHING_UP, "catching up with the leader"));
        }
        return found.isEmpty() // The usual case; this is called many times per second.
                ? found
                : Eligibility.blockers(new Observations(
                        found, peers.leaderPosition().isPresent(), leaderReachable, peers.hasLeaderWithVirtualIp()));
    }
}
