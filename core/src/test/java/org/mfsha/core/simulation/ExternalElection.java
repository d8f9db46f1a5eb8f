package org.mfsha.core.simulation;

import java.util.List;
import java.util.Optional;
import org.mfsha.core.Membership;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.external.ExternalCoordinator;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;

/**
 * Models external election: a failover manager chooses the leader, and mfsha does the rest. During a network partition
 * there may be two masters, and the entries of one of them are lost. The invariants therefore apply only among nodes
 * that can reach each other.
 */
final class ExternalElection implements ElectionModel {
    private static final long VIRTUAL_IP_POLL_INTERVAL = 200 * SeededRandom.MILLI;

    private final Simulation world;
    private final FailoverManagerGroup managers;
    private final long settleNanos;

    ExternalElection(Simulation world) {
        this.world = world;
        this.managers = new FailoverManagerGroup(world, FailoverManagerProfile.generate(world.random()));
        this.settleNanos = world.random().oneOf(List.of(0, 600, 1_200, 1_200, 1_200, 3_000)) * SeededRandom.MILLI;
    }

    @Override
    public ElectionStateMachine createStateMachine(
            Membership members, VoterState voterState, InSyncSet inSync, long now) {
        return new ExternalCoordinator(members, world.settings().timing(), settleNanos, voterState, now);
    }

    @Override
    public ElectionStateMachine fork(ElectionStateMachine node) {
        return ((ExternalCoordinator) node).fork();
    }

    @Override
    public List<Invariant> invariants() {
        return List.of(
                new OneMasterAmongConnectedNodes(world),
                new NoTakeoverWhilePeerServes(world),
                new NoReachablePeerIsAhead(world),
                new OnlyLaterEpochDeposesMaster(world.stats()),
                new EveryEpochHasOneLeader(),
                new IdleVirtualIpHolderFailsCheck(world),
                new NoGapInAnyLog(),
                new DivergedHistoriesNeverMerge(),
                new EveryCommandGetsOneReply());
    }

    @Override
    public void serveClientRequest(SimNode master) {
        master.runtime().replica().orElseThrow().log().append(world.newEntryId());
    }

    @Override
    public boolean switchover() {
        Optional<SimFailoverManager> master = managers.all().stream()
                .filter(manager -> manager.state() == SimFailoverManager.State.MASTER)
                .findFirst();
        return master.filter(SimFailoverManager::stepDown).isPresent();
    }

    @Override
    public boolean crashFailoverManager(SimNode host) {
        SimFailoverManager manager = managers.forHost(host);
        boolean wasRunning = manager.crash();
        world.time().schedule(world.random().millis(10, 3_000), () -> {
            if (manager.state() == SimFailoverManager.State.OFF && host.isHostRunning()) {
                manager.start();
            }
        });
        return wasRunning;
    }

    @Override
    public boolean partitionFailoverManagers() {
        managers.partition(world.random().millis(100, 6_000));
        return true;
    }

    /** Returns false: when two histories may be served, it cannot be determined whose data is redundant. */
    @Override
    public boolean canLoseDataOf(SimNode node) {
        return false;
    }

    @Override
    public void heal() {
        managers.start();
    }

    @Override
    public void awaitFirstLeader() {
        world.runUntilConverged(convergenceBoundNanos());
    }

    /** Returns the maximum delay of a hook, because a delayed demote hook would stop any serving master. */
    @Override
    public long residualEffectNanos() {
        return FailoverManagerHooks.MAX_DELAY_MILLIS * SeededRandom.MILLI;
    }

    @Override
    public boolean isStable() {
        return managers.areStable();
    }

    @Override
    public long convergenceBoundNanos() {
        return new ExternalConvergenceBound(world.settings(), managers.profile(), settleNanos).nanos();
    }

    @Override
    public void onPowerOn(SimNode host) {
        managers.forHost(host).start();
    }

    @Override
    public void onPowerOff(SimNode host) {
        managers.forHost(host).powerOff();
    }

    @Override
    public void onAgentStarted(SimNode node) {
        pollVirtualIp(node, node.incarnation());
    }

    private void pollVirtualIp(SimNode node, int incarnation) {
        if (node.incarnation() == incarnation) {
            if (node.isResponsive()) {
                node.deliver(new Event.VirtualIpObserved(node.service().hasVirtualIp()));
            }
            world.time().schedule(VIRTUAL_IP_POLL_INTERVAL, () -> pollVirtualIp(node, incarnation));
        }
    }
}
