package org.mfsha.core.election;

import org.mfsha.core.Timing;

/**
 * Doubles the election timeout with each vote that does not produce a leader, so that a cluster with slow disks
 * eventually elects one.
 *
 * <p>The timeout grows on voters as well as on the campaigning node, because a voter must not start its own campaign
 * while the other node still needs time. Pre-votes are not counted: they write nothing, and a partitioned node repeats
 * them indefinitely. Safety does not depend on this timeout.
 */
final class ElectionTimeout {
    private ElectionTimeout() {}

    /** Returns the current timeout for one stage of an election. */
    static long nanos(Context context) {
        return nanos(context.timing, context.state);
    }

    static long nanos(Timing timing, NodeState state) {
        return Math.min(
                timing.maxElectionTimeoutNanos(),
                timing.electionTimeoutNanos() << Math.max(0, state.undecidedVotes - 1));
    }

    /** Counts a vote after this node has promised a higher epoch. */
    static void onPromised(Context context) {
        if (nanos(context) < context.timing.maxElectionTimeoutNanos()) {
            context.state.undecidedVotes++;
        }
    }

    /**
     * Delays this node's next campaign after it has accepted an epoch. The new leader sends nothing while it persists
     * its own acceptance, and that silence must not trigger another election.
     */
    static void onAccepted(Context context) {
        if (context.state.undecidedVotes > 1) {
            context.state.backoff = context.state.backoff.backoffUntil(context.now + nanos(context));
        }
    }

    /** Resets the timeout once the leader of the promised epoch holds a lease or has resigned. */
    static void onDecided(Context context) {
        NodeState state = context.state;
        if (state.undecidedVotes > 1) {
            state.backoff = state.backoff.capBackoffAt(context.now + context.timing.electionTimeoutNanos());
        }
        state.undecidedVotes = 0;
    }
}
