package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;

/**
 * Checks S9: a node commits an epoch only if it has every acknowledged entry that was at least {@link #bound} old when
 * one of the promising voters last granted the previous leader's lease. This holds even after power cuts. Entries whose
 * loss an operator has accepted are exempt.
 */
final class NoStaleLeader implements Invariant {
    /** An in-sync set that a voter received less than this long before a power cut may not be on its disk. */
    static final long MAX_PERSIST_DELAY = 20 * SeededRandom.MILLI;

    private static final double DRIFT = 1.05;

    private record Vote(NodeId voter, NodeId campaigner, long epoch) {}

    private record Arrival(Vote vote, int incarnation) {}

    private record RequiredEntries(Position position, int acknowledged) {}

    /** The times of a voter's last lease grant that is certainly persisted, and of its latest grant. */
    private record GrantTimes(int incarnation, long epoch, long persistedAt, long latestAt) {
        GrantTimes withGrant(SimNode voter, long newEpoch, long now) {
            boolean isPersisted = incarnation == voter.incarnation() && now - latestAt >= MAX_PERSIST_DELAY;
            return new GrantTimes(voter.incarnation(), newEpoch, isPersisted ? latestAt : persistedAt, now);
        }

        long lastPersistedAt(SimNode voter, long now) {
            return incarnation == voter.incarnation() && now - latestAt >= MAX_PERSIST_DELAY ? latestAt : persistedAt;
        }
    }

    private final Simulation world;
    private final VirtualTime time;
    private final Ledger ledger;
    private final long bound;
    private final Map<NodeId, Renew> lastRenew = new HashMap<>();
    private final Map<NodeId, GrantTimes> granted = new HashMap<>();
    private final Map<Vote, RequiredEntries> sent = new HashMap<>();
    private final Map<Arrival, RequiredEntries> arrived = new HashMap<>();
    private final StartedEpochs startedEpochs = new StartedEpochs();
    private final AcceptedLosses losses = new AcceptedLosses();
    private final ServedTime served;

    NoStaleLeader(Simulation world, Ledger ledger, ServedTime served) {
        this.world = world;
        this.time = world.time();
        this.ledger = ledger;
        this.served = served;
        this.bound = bound(world.settings().timing());
    }

    /**
     * Returns the maximum lag of an in-sync standby. Every {@code lagNanos}, a leader requires its standbys to have
     * reached its position of the previous check; it learns its own position with a short delay.
     */
    private static long bound(Timing timing) {
        return (long) (DRIFT * (2 * timing.lagNanos() + timing.detectionNanos() + 3 * timing.leaseNanos()));
    }

    @Override
    public void onServiceChanged(List<SimNode> nodes) {
        served.sample(time.now(), nodes.stream().anyMatch(node -> node.service().acceptsRequests()));
    }

    @Override
    public void onRenewReceived(SimNode voter, Renew renew) {
        lastRenew.put(voter.id(), renew);
    }

    @Override
    public void onGrantSent(SimNode voter, Grant grant) {
        Optional.ofNullable(lastRenew.get(voter.id()))
                .filter(renew ->
                        renew.epoch() == grant.epoch() && renew.round() == grant.round() && serves(grant.epoch()))
                .ifPresent(_ -> granted.merge(
                        voter.id(),
                        new GrantTimes(voter.incarnation(), grant.epoch(), 0, time.now()),
                        (old, _) -> old.withGrant(voter, grant.epoch(), time.now())));
    }

    private boolean serves(long epoch) {
        return world.nodes().stream()
                .anyMatch(node -> node.service().isListening() && node.service().epoch() == epoch);
    }

    @Override
    public void onPromiseSent(SimNode voter, NodeId campaigner, Promise promise) {
        Optional.ofNullable(granted.get(voter.id())).ifPresent(last -> {
            int acknowledged = ledger.sizeAt(served.before(last.lastPersistedAt(voter, time.now()), bound));
            sent.put(
                    new Vote(voter.id(), campaigner, promise.epoch()),
                    new RequiredEntries(new Position(last.epoch(), acknowledged + 1L), acknowledged));
        });
    }

    @Override
    public void onPromiseReceived(SimNode voter, SimNode campaigner, Promise promise) {
        var vote = new Vote(voter.id(), campaigner.id(), promise.epoch());
        Optional.ofNullable(sent.get(vote))
                .ifPresent(required -> arrived.put(new Arrival(vote, campaigner.incarnation()), required));
    }

    @Override
    public void onPermittedLoss(int size) {
        sent.clear();
        arrived.clear();
        granted.clear();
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
            losses.onEpochCommitted(node);
            if (losses.isAcceptedFor(node.voterState().accepted().withoutLast())) {
                return; // An operator has accepted the loss.
            }
            int local = ledger.heldBy(node.runtime().replica().orElseThrow().log());
            arrived.forEach((arrival, required) -> {
                Vote vote = arrival.vote();
                boolean isForThisCampaign = vote.campaigner().equals(node.id())
                        && arrival.incarnation() == node.incarnation()
                        && vote.epoch() == last.epoch();
                if (isForThisCampaign
                        && local < required.acknowledged()
                        && !startedEpochs.supersedes(
                                required.position(),
                                node.voterState().accepted().withoutLast())) {
                    throw new Violation("S9: " + node.id() + " commits epoch " + last.epoch() + " with " + local
                            + " acknowledged entries, but " + required.acknowledged()
                            + " had been acknowledged long before "
                            + vote.voter() + " last granted a lease");
                }
            });
        });
    }
}
