package org.mfsha.core.simulation;

import java.util.List;
import java.util.function.Consumer;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;

/** Forwards each callback to all invariants in a list. */
final class CompositeInvariant implements Invariant {
    private List<Invariant> invariants;

    CompositeInvariant(List<Invariant> invariants) {
        this.invariants = List.copyOf(invariants);
    }

    /** Stops checking, because the run continues with events that the invariants exclude. */
    void clear() {
        invariants = List.of();
    }

    private void notifyEach(Consumer<Invariant> callback) {
        invariants.forEach(callback);
    }

    @Override
    public void onServiceChanged(List<SimNode> nodes) {
        notifyEach(invariant -> invariant.onServiceChanged(nodes));
    }

    @Override
    public void onServiceStarted(SimNode node) {
        notifyEach(invariant -> invariant.onServiceStarted(node));
    }

    @Override
    public void onClientRequest(SimNode node) {
        notifyEach(invariant -> invariant.onClientRequest(node));
    }

    @Override
    public void onPromiseSent(SimNode voter, NodeId campaigner, Promise promise) {
        notifyEach(invariant -> invariant.onPromiseSent(voter, campaigner, promise));
    }

    @Override
    public void onPromiseReceived(SimNode voter, SimNode campaigner, Promise promise) {
        notifyEach(invariant -> invariant.onPromiseReceived(voter, campaigner, promise));
    }

    @Override
    public void onRenewReceived(SimNode voter, Renew renew) {
        notifyEach(invariant -> invariant.onRenewReceived(voter, renew));
    }

    @Override
    public void onGrantSent(SimNode voter, Grant grant) {
        notifyEach(invariant -> invariant.onGrantSent(voter, grant));
    }

    @Override
    public void onEpochStarted(long epoch) {
        notifyEach(invariant -> invariant.onEpochStarted(epoch));
    }

    @Override
    public void onEpochFailed(long epoch) {
        notifyEach(invariant -> invariant.onEpochFailed(epoch));
    }

    @Override
    public void onPermittedLoss(int size) {
        notifyEach(invariant -> invariant.onPermittedLoss(size));
    }

    @Override
    public void onVoterStatePersisted(SimNode node) {
        notifyEach(invariant -> invariant.onVoterStatePersisted(node));
    }

    @Override
    public void onReplicationStarted(NodeId node, SimChangelog local, NodeId other, SimChangelog remote) {
        notifyEach(invariant -> invariant.onReplicationStarted(node, local, other, remote));
    }

    @Override
    public void onReplicated(SimNode node) {
        notifyEach(invariant -> invariant.onReplicated(node));
    }

    @Override
    public void onCaughtUp(SimNode node) {
        notifyEach(invariant -> invariant.onCaughtUp(node));
    }

    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        notifyEach(invariant -> invariant.onEventHandled(node, event, actions));
    }
}
