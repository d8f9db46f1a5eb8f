package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.Ledger.Durability;

/**
 * Models internal election: the agents elect the leader by quorum. There is a single history, and the acknowledged
 * entries are recorded so that the invariants can check that they survive.
 */
class InternalElection implements ElectionModel {
    private static final long FIRST_ELECTION_TIMEOUT = 4_000 * SeededRandom.MILLI;

    private final Simulation world;
    private final SynchronousStandbys.Mode synchronous;
    private final Ledger ledger;

    InternalElection(Simulation world, SynchronousStandbys.Mode synchronous) {
        this.world = world;
        this.synchronous = synchronous;
        this.ledger = new Ledger(world.time());
    }

    @Override
    public ElectionStateMachine createStateMachine(
            Membership members, VoterState voterState, InSyncSet inSync, long now) {
        return new Coordinator(members, world.settings().timing(), voterState, inSync, now);
    }

    @Override
    public ElectionStateMachine fork(ElectionStateMachine node) {
        return ((Coordinator) node).fork();
    }

    @Override
    public List<Invariant> invariants() {
        var served = new ServedTime();
        List<Invariant> all = new ArrayList<>(List.of(
                new OneReachableMaster(),
                new OneLeaseHolder(),
                new OldServiceEndsBeforeNewBegins(ledger),
                new PromotesOnlyWithFreshestReachablePosition(ledger),
                new NoGapInAnyLog(),
                new AcknowledgedChangesSurvive(world, ledger, served),
                new DivergedHistoriesNeverMerge(),
                new StandbysMatchAcknowledgedHistory(ledger),
                new NoStaleLeader(world, ledger, served),
                new ServedEpochsStayInLineage(),
                new NoActionDuringPause(world),
                new NoTakeoverInMaintenance(world.stats()),
                new EveryCommandGetsOneReply()));
        if (synchronous != SynchronousStandbys.Mode.OFF) {
            all.add(new TakeoverHasEveryConfirmedChange(world, ledger));
        }
        return all;
    }

    @Override
    public void onInitialData(SimChangelog data) {
        ledger.acknowledge(data, Durability.LEADER_ONLY);
    }

    @Override
    public void serveClientRequest(SimNode master) {
        SimChangelog log = master.runtime().replica().orElseThrow().log();
        Durability durability = currentDurability(master);
        log.append(world.newEntryId());
        acknowledgePending(master, durability);
    }

    @Override
    public SynchronousStandbys.Mode synchronousMode() {
        return synchronous;
    }

    @Override
    public void acknowledgePending(SimNode master) {
        acknowledgePending(master, currentDurability(master));
    }

    private void acknowledgePending(SimNode master, Durability asyncDurability) {
        SimChangelog log = master.runtime().replica().orElseThrow().log();
        long limit = master.runtime().leaderController().acknowledgeLimit();
        Durability durability =
                master.runtime().leaderController().isSynchronous() ? Durability.SYNCHRONOUS : asyncDurability;
        int before = ledger.size();
        ledger.acknowledge(log, (int) Math.min(limit - 1, log.size()), durability);
        for (int i = before; i < ledger.size(); i++) {
            world.stats().countAcknowledged(durability);
        }
    }

    private Durability currentDurability(SimNode leader) {
        for (SimNode node : world.nodes()) {
            if (node != leader
                    && node.isResponsive()
                    && node.isCandidate()
                    && node.runtime().isHot()
                    && node.runtime().replication().isConnectedTo(leader)
                    && world.isMember(node, leader)
                    && ledger.isWithinMaxLag(
                            node.runtime().replica().orElseThrow().log())) {
                return Durability.WITH_STANDBY;
            }
        }
        return Durability.LEADER_ONLY;
    }

    @Override
    public boolean switchover() {
        return world.operator().switchover();
    }

    /**
     * Returns whether a leader serves the latest epoch that any node has accepted, and another node has that leader's
     * entries. There are no guarantees if the only copy is lost.
     */
    @Override
    public boolean canLoseDataOf(SimNode node) {
        return !world.operator().isReplacing()
                && world.leader()
                        .filter(this::servesLatestEpoch)
                        .filter(leader -> !node.isCandidate()
                                || world.nodes().stream()
                                        .anyMatch(other ->
                                                other != node && other.isCandidate() && isUpToDate(other, leader)))
                        .isPresent();
    }

    private boolean servesLatestEpoch(SimNode leader) {
        return world.nodes().stream()
                .allMatch(node ->
                        node.voterState().accepted().epoch() <= leader.service().epoch()
                                && node.view()
                                        .flatMap(view -> view.campaignStage())
                                        .filter("Accept"::equals)
                                        .isEmpty());
    }

    private boolean isUpToDate(SimNode node, SimNode leader) {
        return node == leader
                || (node.isResponsive()
                        && node.runtime().replication().isConnectedTo(leader)
                        && ledger.isWithinMaxLag(
                                node.runtime().replica().orElseThrow().log()));
    }

    @Override
    public void awaitFirstLeader() {
        world.runUntilConverged(FIRST_ELECTION_TIMEOUT);
    }

    @Override
    public long convergenceBoundNanos() {
        int candidates =
                (int) world.nodes().stream().filter(SimNode::isCandidate).count();
        long electionTimeout = world.nodes().stream()
                .mapToLong(SimNode::electionTimeoutNanos)
                .max()
                .orElseThrow();
        return new ConvergenceBound(world.settings(), candidates, electionTimeout)
                .nanos(world.operator().isReplacing());
    }
}
