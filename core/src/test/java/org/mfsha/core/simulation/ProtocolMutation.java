package org.mfsha.core.simulation;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;

/**
 * Breaks the protocol on purpose by altering the inputs and outputs of a coordinator. The default methods alter
 * nothing.
 */
interface ProtocolMutation {
    ProtocolMutation NONE = new ProtocolMutation() {};

    /** Returns the message to deliver in place of an incoming message. */
    default Message incoming(NodeId from, NodeId to, Message message) {
        return message;
    }

    /** Returns the message to send in place of an outgoing message. */
    default Message outgoing(NodeId from, NodeId to, Message message) {
        return message;
    }

    /** Returns the voter state that a starting agent reads from disk. */
    default VoterState loadVoterState(VoterState written, Optional<VoterState> writtenBefore) {
        return written;
    }

    /** Returns the in-sync set that a starting agent reads from disk. */
    default InSyncSet loadInSync(InSyncSet written) {
        return written;
    }

    /**
     * Returns settings with the faults under which the missing safeguard matters. The default is the generated
     * settings.
     */
    default SimSettings settings(SimSettings generated) {
        return generated;
    }

    /** Returns whether a node that has lost its disk restarts with an empty voter state under its old name. */
    default boolean wipedNodeKeepsName() {
        return false;
    }

    /** Returns whether replies are sent before the voter state is on disk. */
    default boolean repliesBeforePersisting() {
        return false;
    }

    /** Returns whether a node announces its resignation while its mfsmaster is still stopping. */
    default boolean resignsBeforeMasterStops() {
        return false;
    }

    /** Returns whether the guard does nothing when a lease expires. */
    default boolean guardIgnoresLeaseExpiry() {
        return false;
    }

    /** Returns whether a leader counts a pause from the time a quorum has confirmed it. */
    default boolean pauseCountsFromReply() {
        return false;
    }

    /** Returns whether the guard confirms a shortened lease but keeps using the extended one. */
    default boolean guardKeepsExtendedLease() {
        return false;
    }

    /** Returns whether a node in maintenance mode or with a wrong wall clock reports itself as hot. */
    default boolean ignoresExclusion() {
        return false;
    }

    /**
     * Returns whether entries that a lagging standby lacks are acknowledged before a quorum has learned that the
     * standby is no longer synchronous.
     */
    default boolean dropsSyncStandbyBeforeQuorum() {
        return false;
    }

    /** Returns whether a voter reports an in-sync set as stored before it is on its disk. */
    default boolean confirmsInSyncSetBeforeStoring() {
        return false;
    }

    /** Returns whether the witness and the leader's host crash soon after the leader has continued alone. */
    default boolean crashesAfterLeaderIsAlone() {
        return false;
    }

    /** Returns whether a node does not report that it has lost power. */
    default boolean hidesPowerFailure() {
        return false;
    }

    /** Returns whether a node does not report that its log ends before entries that it has acknowledged. */
    default boolean hidesLostEntries() {
        return false;
    }

    /** Returns whether a new leader starts its leader log without an fsync of the takeover entries. */
    default boolean leavesTakeoverEntriesUnsynced() {
        return false;
    }

    /** Returns whether a standby appends an entry that does not directly follow its last one. */
    default boolean ignoresLogGaps() {
        return false;
    }

    /** Returns whether a downloaded replica replaces the log without the entries that arrived while it was loading. */
    default boolean dropsEntriesReceivedWhileLoading() {
        return false;
    }
}
