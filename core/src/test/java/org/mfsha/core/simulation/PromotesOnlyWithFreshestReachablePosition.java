package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message.Promise;

/**
 * Checks S4: a node commits its own epoch only if it has every acknowledged entry that a voter reported in a promise to
 * it. Entries that were discarded by an epoch which may have served are exempt.
 */
final class PromotesOnlyWithFreshestReachablePosition implements Invariant {
    private record Vote(NodeId voter, NodeId campaigner, long epoch) {}

    /** One incarnation of a campaigning node. A restart discards the promises that the node has received. */
    private record PromiseRecipient(NodeId node, int incarnation) {
        static PromiseRecipient of(SimNode node) {
            return new PromiseRecipient(node.id(), node.incarnation());
        }
    }

    private record ReportedEntries(int acknowledged, Position reported) {}

    private final Ledger ledger;
    private final StartedEpochs startedEpochs = new StartedEpochs();
    private final Map<Vote, ReportedEntries> sent = new HashMap<>();

    private final AcceptedLosses losses = new AcceptedLosses();
    private final Map<PromiseRecipient, Map<Vote, ReportedEntries>> arrived = new HashMap<>();

    PromotesOnlyWithFreshestReachablePosition(Ledger ledger) {
        this.ledger = ledger;
    }

    @Override
    public void onPromiseSent(SimNode voter, NodeId campaigner, Promise promise) {
        long reported = promise.status().position().version() - 1;
        int held = voter.runtime()
                .replica()
                .map(replica -> ledger.heldBy(replica.log()))
                .orElse(0);
        sent.put(
                new Vote(voter.id(), campaigner, promise.epoch()),
                new ReportedEntries(
                        (int) Math.min(reported, held), promise.status().position()));
    }

    @Override
    public void onPromiseReceived(SimNode voter, SimNode campaigner, Promise promise) {
        var vote = new Vote(voter.id(), campaigner.id(), promise.epoch());
        // A voter resends its promise, possibly with a later position each time. Use the position in the message that
        // arrived.
        int reported = (int) promise.status().position().version() - 1;
        Optional.ofNullable(sent.get(vote))
                .map(latest -> new ReportedEntries(
                        Math.min(reported, latest.acknowledged()),
                        promise.status().position()))
                .ifPresent(held -> arrived.computeIfAbsent(PromiseRecipient.of(campaigner), _ -> new HashMap<>())
                        .put(vote, held));
    }

    @Override
    public void onPermittedLoss(int size) {
        UnaryOperator<ReportedEntries> truncate =
                held -> new ReportedEntries(Math.min(held.acknowledged(), size), held.reported());
        sent.replaceAll((_, held) -> truncate.apply(held));
        arrived.values().forEach(votes -> votes.replaceAll((_, held) -> truncate.apply(held)));
    }

    @Override
    public void onEpochStarted(long epoch) {
        losses.onEpochStarted();
        startedEpochs.add(epoch);
    }

    @Override
    public void onEpochFailed(long epoch) {
        losses.onEpochFailed();
        startedEpochs.remove(epoch);
    }

    @Override
    public void onVoterStatePersisted(SimNode node) {
        node.ownNewLogEpoch().ifPresent(last -> {
            if (!node.runtime().hasDataFor(node.voterState().accepted())) {
                return; // Data was lost during the write: mfsmaster will not start, so no client is served.
            }
            Lineage before = node.voterState().accepted().withoutLast();
            losses.onEpochCommitted(node);
            SimReplica replica = node.runtime().replica().orElseThrow();
            startedEpochs.add(replica.epoch()); // The leader that passed on this epoch may have failed to start since.
            int local = ledger.heldBy(replica.log());
            arrived.getOrDefault(PromiseRecipient.of(node), Map.of()).forEach((vote, held) -> {
                if (vote.epoch() == last.epoch()
                        && !startedEpochs.supersedes(held.reported(), before)
                        && requiredEntries(before, held) > local) {
                    throw new Violation("S4: " + node.id() + " commits epoch " + last.epoch() + " with " + local
                            + " acknowledged entries, but " + vote.voter() + " reported " + held.acknowledged());
                }
            });
        });
    }

    /**
     * Returns how many of the entries that a voter reported the new leader must have. An operator who forces a failover
     * cannot know whether the last epoch served. Until an epoch serves again, the operator therefore accepts both the
     * loss of that epoch and the truncation it caused; the voter reports its extra entries as lost when it follows the
     * new leader. The common prefix of both histories must not be lost.
     */
    private long requiredEntries(Lineage before, ReportedEntries held) {
        return losses.isAcceptedFor(before)
                        && before.relationOf(held.reported()) instanceof Lineage.Relation.DivergesAt(long end)
                ? Math.min(held.acknowledged(), end - 1)
                : held.acknowledged();
    }
}
