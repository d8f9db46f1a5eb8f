package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;

/**
 * A guarantee of the design that is checked during a simulation. Each method is a callback for an event at which the
 * guarantee can be checked; an implementation throws a {@link Violation} if it does not hold.
 */
interface Invariant {
    /** Called when a lease or the reachability of a master may have changed, and periodically. */
    default void onServiceChanged(List<SimNode> nodes) {}

    /** Called when the mfsmaster of a new leader starts listening. */
    default void onServiceStarted(SimNode node) {}

    /** Called before a master serves a client request that creates an entry. */
    default void onClientRequest(SimNode node) {}

    /** Called when a voter sends a promise, except in a pre-vote. */
    default void onPromiseSent(SimNode voter, NodeId campaigner, Promise promise) {}

    /** Called when a campaigning node processes a promise, except in a pre-vote. */
    default void onPromiseReceived(SimNode voter, SimNode campaigner, Promise promise) {}

    /** Called when a voter processes a lease renewal request. */
    default void onRenewReceived(SimNode voter, Renew renew) {}

    /** Called when a voter grants the request that it processed last. */
    default void onGrantSent(SimNode voter, Grant grant) {}

    /** Called when a node records a new epoch in its replica. From then on, the epoch may have served clients. */
    default void onEpochStarted(long epoch) {}

    /** Called when the mfsmaster of an epoch has failed to start, so that the epoch served no clients. */
    default void onEpochFailed(long epoch) {}

    /** Called after a permitted loss of all acknowledged entries beyond the given log size. */
    default void onPermittedLoss(int size) {}

    /** Called when a node has persisted its voter state. */
    default void onVoterStatePersisted(SimNode node) {}

    /** Called before a node starts extending its log with the entries of another node. */
    default void onReplicationStarted(NodeId node, SimChangelog local, NodeId other, SimChangelog remote) {}

    /** Called when a standby has received entries from the serving leader. */
    default void onReplicated(SimNode node) {}

    /** Called when a node has fetched missing entries for a campaign, or has built a replica from the leader. */
    default void onCaughtUp(SimNode node) {}

    /** Called when a node's core has handled an event, before the resulting actions are executed. */
    default void onEventHandled(SimNode node, Event event, List<Action> actions) {}
}
