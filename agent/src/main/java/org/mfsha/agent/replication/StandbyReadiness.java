package org.mfsha.agent.replication;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.core.history.Position;

/**
 * Determines whether a loaded standby is ready to take over, independently of the election. Checked every second.
 * Thread-safe.
 */
final class StandbyReadiness {
    /**
     * After this many consecutive checks behind the position that the leader had at the preceding check, the standby is
     * considered too slow or disconnected.
     */
    private static final int MAX_LAG_CHECKS = 3;

    private final Supplier<Optional<Position>> leaderPosition;
    private final Supplier<Optional<String>> blocker;
    private volatile boolean caughtUp;
    private volatile boolean stopped;
    private volatile boolean leaderReachable;
    private volatile Optional<Position> previousLeaderPosition = Optional.empty();
    private int lagChecks;
    private boolean wasReady;

    /**
     * @param leaderPosition supplies the log position that the leader reports, if a leader is reachable
     * @param blocker supplies any other reason why this node must not serve
     */
    StandbyReadiness(Supplier<Optional<Position>> leaderPosition, Supplier<Optional<String>> blocker) {
        this.leaderPosition = leaderPosition;
        this.blocker = blocker;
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
     * Updates the readiness from the current state of the standby.
     *
     * @return whether the readiness or the caught-up state has changed since the previous check, including through an
     *     external blocker
     */
    boolean check(Standby standby) throws IOException {
        boolean readyBefore = wasReady;
        boolean wasCaughtUp = caughtUp;
        stopped = standby.isStopped();
        Optional<Position> leader = leaderPosition.get();
        if (leader.isPresent()) {
            boolean caughtUpNow = hasCaughtUp(standby.position(), leader.get());
            if (caughtUpNow && !caughtUp) {
                standby.fsync(); // The leader relies on a hot standby having the entries even after a power failure.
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
        return notReadyReason().isEmpty();
    }

    /** Returns why the standby is not ready to take over, or empty if it is ready. */
    Optional<String> notReadyReason() {
        if (stopped) {
            return Optional.of("its mfsmaster was stopped with SIGSTOP: resume it with SIGCONT");
        }
        if (!caughtUp && leaderReachable && leaderPosition.get().isPresent()) {
            // A standby that has not caught up must not replace a leader that is still alive.
            return Optional.of("catching up with the leader");
        }
        return blocker.get();
    }
}
