package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.simulation.Ledger.Durability;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Checks S6, the replication guarantee: a node that starts serving has every acknowledged entry. An entry may be
 * missing only if
 *
 * <ul>
 *   <li>every node that holds it was recently affected by a fault, or obtained it from such a node only after sending
 *       the last promise that the new leader processed; or the new leader may have missed it because the leader itself
 *       was affected by a fault; and
 *   <li>in case the entry was acknowledged while a hot standby was replicating, and is old enough to have reached that
 *       standby, faults affected more than one node.
 * </ul>
 *
 * <p>Entries whose loss an operator has accepted are exempt. {@link TakeoverHasEveryConfirmedChange} is much stricter,
 * but applies only to synchronous replication.
 */
final class AcknowledgedChangesSurvive implements Invariant {
    private final Simulation world;
    private final Ledger ledger;
    private final ServedTime served;
    private final Map<NodeId, Long> fetchedAt = new HashMap<>();
    private final Map<SentPromise, Long> sentAt = new HashMap<>();
    private final Map<Vote, Long> reportedAt = new HashMap<>();

    private record SentPromise(Vote vote, Promise promise) {}

    private record Vote(NodeId voter, NodeId campaigner) {}

    AcknowledgedChangesSurvive(Simulation world, Ledger ledger, ServedTime served) {
        this.world = world;
        this.ledger = ledger;
        this.served = served;
    }

    @Override
    public void onCaughtUp(SimNode node) {
        fetchedAt.put(node.id(), world.time().now());
    }

    @Override
    public void onPromiseSent(SimNode voter, NodeId campaigner, Promise promise) {
        sentAt.put(
                new SentPromise(new Vote(voter.id(), campaigner), promise),
                world.time().now());
    }

    @Override
    public void onPromiseReceived(SimNode voter, SimNode campaigner, Promise promise) {
        var vote = new Vote(voter.id(), campaigner.id());
        boolean undecided = campaigner.voterState().accepted().epoch() < promise.epoch();
        Long sent = sentAt.get(new SentPromise(vote, promise));
        if (undecided && sent != null) { // The send time is unknown if a mutation altered the promise.
            reportedAt.merge(vote, sent, Math::max);
        }
    }

    /**
     * Checks the claim that no acknowledged entry is missing at the time the core makes it. A node that freezes before
     * it serves may lack entries that a later leader has acknowledged since.
     */
    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Action.StartServing(var _, long _, boolean isComplete) && isComplete) {
                int local = node.runtime()
                        .replica()
                        .map(replica -> ledger.heldBy(replica.log()))
                        .orElse(0);
                if (local < ledger.size()) {
                    throw new Violation("S6: " + node.id() + " has " + local + " of " + ledger.size()
                            + " acknowledged entries, but claims that none can be missing");
                }
            }
        }
    }

    @Override
    public void onServiceStarted(SimNode node) {
        if (isForced(node)) {
            world.stats().count(ClusterEvent.FORCED_TAKEOVER);
        }
        int local = ledger.heldBy(node.runtime().replica().orElseThrow().log());
        if (local == ledger.size()) {
            return;
        }
        List<SimNode> holders = world.allNodes().stream()
                .filter(SimNode::isCandidate) // No election waits for a remote standby.
                .filter(other -> other.runtime()
                        .replica()
                        .filter(replica -> ledger.heldBy(replica.log()) > local)
                        .isPresent())
                .toList();
        boolean permitted = world.faultHistory().isImpaired(node)
                || isLossWithinDriftMargin(local, holders)
                || holders.stream()
                        .allMatch(holder -> world.faultHistory().isImpaired(holder) || fetchedLater(holder, node));
        String message = node.id() + " leads with " + local + " of " + ledger.size()
                + " acknowledged entries; the missing ones are on "
                + holders.stream().map(SimNode::id).toList();
        if (!isForced(node)) {
            if (!permitted) {
                throw new Violation("S6: " + message);
            }
            checkSingleFaultGuarantee(local, message);
        }
        world.trace()
                .log(node.id(), "leads without " + (ledger.size() - local) + " acknowledged entries (permitted loss)");
        world.stats().count(ClusterEvent.LOST_ENTRY_LEADER_ONLY, ledger.countBeyond(local, Durability.LEADER_ONLY));
        world.stats().count(ClusterEvent.LOST_ENTRY_WITH_STANDBY, ledger.countBeyond(local, Durability.WITH_STANDBY));
        world.stats().count(ClusterEvent.LOST_ENTRY_SYNCHRONOUS, ledger.countBeyond(local, Durability.SYNCHRONOUS));
        ledger.truncate(local);
        world.invariants().onPermittedLoss(local);
    }

    /**
     * Returns whether all missing entries were acknowledged within the last drift margin, and a node that holds them
     * was affected by a fault. Standbys send their final position half a margin before the longest possible lease
     * expires. At the maximum clock drift, an mfsmaster whose agent has failed can still acknowledge entries after
     * that.
     */
    private boolean isLossWithinDriftMargin(int local, List<SimNode> holders) {
        long before = ledger.lastAcknowledgedAt() - world.settings().timing().marginNanos();
        long earlier = Stream.of(Durability.values())
                .mapToLong(durability -> ledger.countBeyond(local, durability, before))
                .sum();
        return earlier == 0 && holders.stream().anyMatch(world.faultHistory()::isImpaired);
    }

    /**
     * Returns whether the holder fetched entries for its own campaign, or built a replica, after sending the last
     * promise that the new leader processed.
     */
    private boolean fetchedLater(SimNode holder, SimNode leader) {
        return fetchedAt.getOrDefault(holder.id(), 0L)
                > reportedAt.getOrDefault(new Vote(holder.id(), leader.id()), Long.MAX_VALUE);
    }

    /** Returns whether the log that the node serves was started by a forced failover. */
    private static boolean isForced(SimNode node) {
        return node.voterState().accepted().records().reversed().stream()
                .filter(record -> record.firstVersion() != EpochRecord.SAME_LOG)
                .findFirst()
                .filter(record -> record.reason() == EpochRecord.Reason.FORCED)
                .isPresent();
    }

    private void checkSingleFaultGuarantee(int local, String message) {
        long guaranteed = ledger.countBeyond(
                        local,
                        Durability.WITH_STANDBY,
                        served.before(ledger.lastAcknowledgedAt(), Ledger.MAX_STANDBY_LAG))
                + ledger.countBeyond(local, Durability.SYNCHRONOUS);
        long affectedNodes = world.allNodes().stream()
                .filter(world.faultHistory()::isAffected)
                .count();
        if (guaranteed > 0 && affectedNodes <= 1) {
            throw new Violation("S6: " + message + ", " + guaranteed
                    + " of them were acknowledged while a hot standby was replicating, and faults affected only "
                    + affectedNodes + " nodes");
        }
    }
}
