package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.Decider;
import org.mfsha.core.protocol.Action.Ballot;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.Ledger.Contract;

/** The agents elect by majority: there is one history, and clients are promised that what they were told stays. */
final class InternalElection implements Election {
    private static final long FIRST_START = 4_000 * Dice.MILLI;

    private final Simulation world;
    private final SynchronousStandbys.Mode synchronous;
    private final Ledger ledger;

    InternalElection(Simulation world, SynchronousStandbys.Mode synchronous) {
        this.world = world;
        this.synchronous = synchronous;
        this.ledger = new Ledger(world.time());
    }

    @Override
    public Decider decider(Membership members, Ballot found, InSync inSync, long now) {
        return new Coordinator(members, world.settings().timing(), found, inSync, now);
    }

    @Override
    public Decider fork(Decider node) {
        return ((Coordinator) node).fork();
    }

    @Override
    public List<Invariant> promises() {
        var served = new ServedTime();
        return List.of(
                new OneReachableMaster(),
                new OneLeaseHolder(),
                new OldServiceEndsBeforeNewBegins(ledger),
                new PromotesOnlyWithFreshestReachablePosition(ledger),
                new NoGapInAnyLog(),
                new AcknowledgedChangesSurvive(world, ledger, served),
                new DivergedHistoriesNeverMerge(),
                new FollowersHaveWhatClientsWereTold(ledger),
                new NobodyFarBehindLeads(world, ledger, served),
                new ServedEpochsStayHistory(),
                new PausedMeansNoAction(world),
                new NobodyInMaintenanceBeginsToLead(world.tally()),
                new EveryCommandIsAnsweredOnce());
    }

    @Override
    public void founded(Log data) {
        ledger.acknowledge(data, Contract.ALONE);
    }

    @Override
    public void acknowledge(SimNode master) {
        Log log = master.shell().image().orElseThrow().log();
        Contract contract = contractOf(master);
        log.append(world.newChange());
        tell(master, contract);
    }

    @Override
    public SynchronousStandbys.Mode synchronous() {
        return synchronous;
    }

    @Override
    public void tell(SimNode master) {
        tell(master, contractOf(master));
    }

    private void tell(SimNode master, Contract otherwise) {
        Log log = master.shell().image().orElseThrow().log();
        long limit = master.shell().leading().limit();
        Contract contract = master.shell().leading().isSynchronous() ? Contract.SYNCHRONOUS : otherwise;
        int before = ledger.size();
        ledger.acknowledge(log, (int) Math.min(limit - 1, log.size()), contract);
        for (int i = before; i < ledger.size(); i++) {
            world.tally().acknowledged(contract);
        }
    }

    private Contract contractOf(SimNode leader) {
        for (SimNode node : world.nodes()) {
            if (node != leader
                    && node.isResponsive()
                    && node.shell().isHot()
                    && node.shell().replication().isConnectedTo(leader)
                    && world.isWith(node, leader)
                    && ledger.isFollowedBy(node.shell().image().orElseThrow().log())) {
                return Contract.FOLLOWED;
            }
        }
        return Contract.ALONE;
    }

    @Override
    public boolean switchover() {
        return world.administrator().switchover();
    }

    /**
     * Whether somebody serves the latest epoch that anybody accepted, and another node has its changes. Nobody promises
     * anything when the only copy is lost.
     */
    @Override
    public boolean canSpare(SimNode node) {
        return !world.administrator().isReplacing()
                && world.leader()
                        .filter(this::servesTheLatestEpoch)
                        .filter(leader -> !node.isCandidate()
                                || world.nodes().stream()
                                        .anyMatch(other -> other != node && hasEverything(other, leader)))
                        .isPresent();
    }

    private boolean servesTheLatestEpoch(SimNode leader) {
        return world.nodes().stream()
                .allMatch(node ->
                        node.ballot().accepted().epoch() <= leader.service().epoch()
                                && node.view()
                                        .flatMap(view -> view.bidStage())
                                        .filter("Committing"::equals)
                                        .isEmpty());
    }

    private boolean hasEverything(SimNode node, SimNode leader) {
        return node == leader
                || (node.isResponsive()
                        && node.shell().replication().isConnectedTo(leader)
                        && ledger.isFollowedBy(
                                node.shell().image().orElseThrow().log()));
    }

    @Override
    public void awaitFirstLeader() {
        world.runUntilSettled(FIRST_START);
    }

    @Override
    public long settlingNanos() {
        int candidates =
                (int) world.nodes().stream().filter(SimNode::isCandidate).count();
        long electionTimeout = world.nodes().stream()
                .mapToLong(SimNode::electionTimeoutNanos)
                .max()
                .orElseThrow();
        return new SettlingBound(world.settings(), candidates, electionTimeout)
                .nanos(world.administrator().isReplacing());
    }
}
