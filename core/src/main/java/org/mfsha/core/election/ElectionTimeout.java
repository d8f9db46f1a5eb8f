package org.mfsha.core.election;

import org.mfsha.core.Timing;

/**
 * Doubles the election timeout with each vote that does not produce a leader, so that nodes with slow disks elect one late rather
 * than never.
 *
 * <p>Voters count as well as candidates, because a voter must leave a candidate alone for as long as that one needs. Pre-votes are
 * not counted: they write nothing, and a partitioned node repeats them indefinitely. Safety does not depend on this timeout.
 */
final class ElectionTimeout {
    private ElectionTimeout() {}

    /** How long one stage of an election may take now. */
    static long nanos(Context context) {
        return nanos(context.timing, context.state);
    }

    static long nanos(Timing timing, NodeState state) {
        return Math.min(timing.maxBidNanos(), timing.bidNanos() << Math.max(0, state.undecidedVotes - 1));
    }

    /** This node has promised a higher epoch. */
    static void voted(Context context) {
        if (nanos(context) < context.timing.maxBidNanos()) {
            context.state.undecidedVotes++;
        }
    }

    /** A new leader is silent while it writes its own acceptance, which must not start the next election. */
    static void accepted(Context context) {
        if (context.state.undecidedVotes > 1) {
            context.state.candidacy = context.state.candidacy.quietUntil(context.now + nanos(context));
        }
    }

    /** The leader of the promised epoch holds a lease, or has already resigned. */
    static void decided(Context context) {
        NodeState state = context.state;
        if (state.undecidedVotes > 1) {
            state.candidacy = state.candidacy.quietNoLongerThan(context.now + context.timing.bidNanos());
        }
        state.undecidedVotes = 0;
    }
}
