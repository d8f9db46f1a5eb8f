package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;

/**
 * Checks S6 for synchronous replication: a node starts to serve only with every acknowledged entry, whatever the number
 * and kind of faults. There are two exceptions. The operator has forced the failover, or the leader that acknowledged
 * the entries and all members of its in-sync set have lost power since.
 */
final class TakeoverHasEveryConfirmedChange implements Invariant {
    private final Simulation world;
    private final Ledger ledger;

    /** The number of entries that remain after a permitted loss, if that takeover has not reached the clients yet. */
    private int remaining = Integer.MAX_VALUE;

    TakeoverHasEveryConfirmedChange(Simulation world, Ledger ledger) {
        this.world = world;
        this.ledger = ledger;
    }

    /** The check is made when the core decides. A node that freezes afterwards may lack a later leader's entries. */
    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Action.StartServing(Lineage lineage, long _, boolean _)
                    && node.runtime().hasDataFor(lineage)) {
                check(node, lineage);
            }
        }
    }

    @Override
    public void onServiceStarted(SimNode node) {
        remaining = Integer.MAX_VALUE;
    }

    private void check(SimNode node, Lineage lineage) {
        int held = ledger.heldBy(node.runtime().replica().orElseThrow().log());
        if (held >= Math.min(remaining, ledger.size())) {
            return;
        }
        if (lineage.latestLogStart().orElseThrow().reason() != EpochRecord.Reason.FORCED
                && !haveAllLostPower(node, lineage.beforeLatestLog(), ledger.acknowledgedAt(held))) {
            throw new Violation("S6: " + node.id() + " takes over automatically with " + held + " of " + ledger.size()
                    + " acknowledged entries");
        }
        remaining = held;
    }

    private boolean haveAllLostPower(SimNode successor, Lineage before, long since) {
        InSyncSet inSync = successor.view().orElseThrow().inSync();
        boolean isOfLastLog = before.latestLogStart()
                .filter(start -> inSync.epoch() >= start.epoch())
                .isPresent();
        return before.last().filter(last -> hasLostPower(last.leader(), since)).isPresent()
                && (!isOfLastLog
                        || inSync.nodes().stream()
                                .filter(member -> world.isMember(world.node(member), successor))
                                .allMatch(member -> hasLostPower(member, since)));
    }

    private boolean hasLostPower(NodeId node, long since) {
        return world.node(node).runtime().lostPowerAt() >= since;
    }
}
