package org.mfsha.core.search;

/** A fault or external event that the search may inject at any time, up to the scenario's budget for it. */
enum Fault {
    /** One link loses all messages during one node's turn. Unlimited if the scenario has no budget for it. */
    MESSAGE_LOSS(7),
    /** A message is delayed: it may arrive at any later time, any number of times, or never. */
    MESSAGE_DELAY(0),
    /**
     * An agent crashes between two events or just before a disk write. Its mfsmaster keeps serving until the guard's
     * deadline.
     */
    CRASH(1),
    /** An agent stalls for some time. Its mfsmaster keeps serving until the guard's deadline. */
    STALL(2),
    /** One node's clock stops, or runs at double speed, for one time unit. */
    CLOCK_DRIFT(3),
    /** A client modifies the metadata, which appends one changelog entry. */
    WRITE(4),
    /** The leader's mfsmaster exits while its agent keeps running. */
    MASTER_LOST(5),
    /** The operator requests a switchover. */
    SWITCHOVER(6),
    /** The operator pauses the cluster for {@link Scenario#PAUSE_NANOS}. */
    OPERATOR_PAUSE(8),
    /** The operator resumes the cluster on a node that is allowed to end the pause. */
    OPERATOR_RESUME(9),
    /** The operator removes a node other than the leader, or adds it again. The node keeps running throughout. */
    MEMBERSHIP_CHANGE(10),
    /**
     * A standby becomes synchronous or stops being synchronous. If the scenario has a budget for this, even of 0, node
     * b is a synchronous standby from the start.
     */
    SYNC_STANDBY(11),
    /** A follower loads its replica: it replicates and acknowledges entries, but is not hot until a later step. */
    LOADING(12),
    /** A node's disk stops storing in-sync sets, until its agent restarts. */
    SLOW_DISK(13),
    /** A candidate's host loses power, and with it all entries of its latest epoch. */
    POWER_CUT(14);

    private final int index;

    Fault(int index) {
        this.index = index;
    }

    /** Returns the index of this fault's counter in a {@link World}. */
    int index() {
        return index;
    }
}
