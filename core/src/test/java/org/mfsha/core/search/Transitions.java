package org.mfsha.core.search;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;

/** Enumerates all successors of a global state, in a deterministic order. */
final class Transitions {
    private static final int NO_DRIFT = -1;

    private final Scenario scenario;
    private final TransitionCache cache;
    private final HostModel hosts;
    private final SearchTrace trace;
    private final NetworkModel network;

    Transitions(Scenario scenario, TransitionCache cache, HostModel hosts, SearchTrace trace) {
        this.scenario = scenario;
        this.cache = cache;
        this.hosts = hosts;
        this.trace = trace;
        this.network = new NetworkModel(scenario, cache, hosts, trace);
    }

    void forEachSuccessor(World world, Consumer<World> consumer) {
        Consumer<World> next = after -> network.completeTurn(after, consumer);
        network.forEachSuccessor(world, next);
        for (int node = 0; node < Scenario.NODES; node++) {
            agentTransitions(world, node, next);
        }
        boolean timerDue = false;
        for (int node = 0; node < Scenario.NODES; node++) {
            timerDue |= fireTimer(world, node, next);
        }
        if (timerDue) {
            return;
        }
        for (int node = 0; node < scenario.candidates(); node++) {
            replicaTransitions(world, node, next);
            masterTransitions(world, node, next);
            resumeTransitions(world, node, next);
        }
        timeTransitions(world, next);
    }

    private boolean hasBudget(World world, Fault fault) {
        return world.faultCount(fault) < scenario.budget(fault);
    }

    private World branch(World world, Supplier<String> description) {
        trace.add(description);
        return world.copy();
    }

    private World branch(World world, Fault fault, Supplier<String> description) {
        World next = branch(world, description);
        next.countFault(fault);
        return next;
    }

    // Agents

    private void agentTransitions(World world, int node, Consumer<World> next) {
        if (!world.isUp(node)) {
            World started = branch(world, () -> Scenario.name(node) + " restarts.");
            hosts.start(started, node);
            next.accept(started);
            return;
        }
        if (hasBudget(world, Fault.CRASH)) {
            World crashed = branch(world, Fault.CRASH, () -> Scenario.name(node) + " crashes.");
            hosts.crash(crashed, node);
            next.accept(crashed);
        }
        if (hasBudget(world, Fault.POWER_CUT) && scenario.isCandidate(node)) {
            World cut = branch(world, Fault.POWER_CUT, () -> Scenario.name(node) + " loses power.");
            hosts.cutPower(cut, node);
            next.accept(cut);
        }
        if (hasBudget(world, Fault.SLOW_DISK)) {
            World slow = branch(world, Fault.SLOW_DISK, () -> "The disk of " + Scenario.name(node) + " becomes slow.");
            slow.setBit(World.STALLED, World.SLOW_DISK + node, true);
            next.accept(slow);
        }
        if (!world.isRunning(node)) {
            World resumed = branch(world, () -> Scenario.name(node) + " resumes after the stall.");
            resumed.setBit(World.STALLED, node, false);
            next.accept(resumed);
            return;
        }
        if (hasBudget(world, Fault.STALL)) {
            World stalled = branch(world, Fault.STALL, () -> Scenario.name(node) + " stalls.");
            stalled.setBit(World.STALLED, node, true);
            next.accept(stalled);
        }
    }

    /**
     * Fires a node's timer if it is due, and returns whether it was. Time cannot advance while a running node's timer
     * is due.
     */
    private boolean fireTimer(World world, int node, Consumer<World> next) {
        if (!world.bit(World.STALLED, World.DUE + node) || !world.isRunning(node)) {
            return false;
        }
        World after = world.copy();
        after.setBit(World.STALLED, World.DUE + node, false);
        if (cache.facts(node, world.get(World.NODE_STATE, node)).isLeader() && hasUnreportedStatus(world, node)) {
            hosts.reportStatus(after, node); // A real leader polls its position many times per time unit.
        }
        Outcome outcome = cache.on(node, after.get(World.NODE_STATE, node), cache.tick());
        network.crashBeforeWrites(after, node, outcome, cache.tick(), next);
        trace.add(() -> "The timer of " + Scenario.name(node) + " fires.");
        hosts.handle(after, node, cache.tick());
        next.accept(after);
        return true;
    }

    // Replicas and mfsmaster on the candidates

    private void replicaTransitions(World world, int node, Consumer<World> next) {
        if (!world.isRunning(node)) {
            return;
        }
        if (hasUnreportedStatus(world, node)) {
            World reported = branch(world, () -> Scenario.name(node) + " reads its replica status.");
            hosts.reportStatus(reported, node);
            next.accept(reported);
        }
        boolean loading = world.bit(World.STALLED, World.LOADING + node);
        if (loading
                || (hasBudget(world, Fault.LOADING) && hosts.source(world, node).isPresent())) {
            World after = loading
                    ? branch(world, () -> Scenario.name(node) + " has loaded its replica.")
                    : branch(world, Fault.LOADING, () -> Scenario.name(node) + " starts to load its replica.");
            after.setBit(World.STALLED, World.LOADING + node, !loading);
            hosts.reportStatus(after, node);
            next.accept(after);
        }
        hosts.source(world, node)
                .filter(leader -> !hosts.data(world, leader).equals(hosts.data(world, node)))
                .ifPresent(leader -> {
                    World after = branch(
                            world,
                            () -> Scenario.name(node) + " receives all entries of " + Scenario.name(leader) + ".");
                    hosts.setData(after, node, hosts.data(world, leader));
                    after.setBit(World.STALLED, World.COLD + node, false);
                    hosts.reportStatus(after, node);
                    next.accept(after);
                });
        hosts.fetch(world, node).ifPresent(fetch -> next.accept(fetched(world, node, fetch)));
    }

    private boolean hasUnreportedStatus(World world, int node) {
        int state = world.get(World.NODE_STATE, node);
        var reported = cache.state(node, state).localStatus();
        var actual = hosts.status(world, node);
        return cache.facts(node, state).isLeader()
                ? !reported.position().equals(actual.position())
                : !reported.equals(actual);
    }

    private World fetched(World world, int node, Action.FetchTail fetch) {
        int from = Scenario.node(fetch.from());
        boolean available = world.isRunning(from) && hosts.data(world, from).reaches(fetch.upTo());
        World after = branch(
                world,
                () -> Scenario.name(node) + (available ? " completes the fetch." : " fails to fetch.") + " " + fetch);
        after.set(World.FETCH, node, 0);
        if (!available) {
            hosts.handle(after, node, new Event.TailFailed(fetch.from(), "not available"));
            return after;
        }
        ModelReplica local = hosts.data(world, node);
        ModelReplica remote = hosts.data(world, from);
        if (!local.isPrefixOf(remote) && !remote.isPrefixOf(local)) {
            SafetyChecker.recordViolation(after, SafetyProperty.S7);
        }
        ModelReplica longer = local.extendedTo(fetch.upTo(), remote);
        hosts.setData(after, node, longer);
        hosts.handle(after, node, new Event.TailFetched(hosts.status(after, node)));
        return after;
    }

    private void masterTransitions(World world, int node, Consumer<World> next) {
        if (!world.isServing(node)) {
            return;
        }
        int epoch = world.get(World.SERVING_EPOCH, node);
        boolean up = world.isUp(node);
        boolean listens =
                up && cache.facts(node, world.get(World.NODE_STATE, node)).isServing();
        if (hasBudget(world, Fault.WRITE) && (up ? listens : scenario.budget(Fault.SWITCHOVER) == 0)) {
            World after = branch(world, Fault.WRITE, () -> "A client writes on " + Scenario.name(node) + ".");
            hosts.setData(after, node, hosts.data(after, node).withEntry(epoch));
            SafetyChecker.onWrite(after, epoch);
            hosts.reportStatus(after, node);
            next.accept(after);
        }
        if (hasBudget(world, Fault.MASTER_LOST) && listens && world.isRunning(node)) {
            World after = branch(world, Fault.MASTER_LOST, () -> "mfsmaster exits on " + Scenario.name(node) + ".");
            after.set(World.GUARD, node, 0);
            hosts.clients().onMasterStopped(after, node);
            hosts.handle(after, node, new Event.MasterLost(epoch, "exited"));
            next.accept(after);
        }
        if (hasBudget(world, Fault.SWITCHOVER) && listens && world.isRunning(node)) {
            World after = branch(
                    world,
                    Fault.SWITCHOVER,
                    () -> "The operator requests a switchover away from " + Scenario.name(node));
            hosts.handle(after, node, new Event.SwitchoverRequested(Optional.empty()));
            next.accept(after);
        }
        for (int other = 0; other < Scenario.NODES; other++) {
            if (other != node && hasBudget(world, Fault.MEMBERSHIP_CHANGE) && listens && world.isRunning(node)) {
                next.accept(requestMembershipChange(world, node, other));
            }
        }
        if (scenario.isSynchronous() && listens && world.isRunning(node)) {
            syncStandbyTransitions(world, node, next);
        }
        if (hasBudget(world, Fault.OPERATOR_PAUSE) && listens && world.isRunning(node)) {
            World after = branch(
                    world,
                    Fault.OPERATOR_PAUSE,
                    () -> "The operator pauses the cluster on " + Scenario.name(node) + ".");
            hosts.handle(after, node, new Event.PauseRequested(Scenario.PAUSE_NANOS, ""));
            next.accept(after);
        }
    }

    /** Enumerates the transitions in which a standby becomes synchronous or stops being synchronous. */
    private void syncStandbyTransitions(World world, int leader, Consumer<World> next) {
        ClientModel clients = hosts.clients();
        clients.pendingEvent(world, leader)
                .filter(event -> !cache.on(leader, world.get(World.NODE_STATE, leader), cache.event(event))
                        .idle())
                .ifPresent(_ -> next.accept(notifyLeader(
                        branch(world, () -> Scenario.name(leader) + " is notified of its synchronous standbys again."),
                        leader)));
        for (int node = 0; node < scenario.candidates() && hasBudget(world, Fault.SYNC_STANDBY); node++) {
            NodeId standby = Scenario.name(node);
            if (clients.awaits(world, leader, node)) {
                World after = branch(world, Fault.SYNC_STANDBY, () -> standby + " does not acknowledge in time.");
                clients.exclude(after, leader, node);
                next.accept(notifyLeader(after, leader));
            } else if (hosts.source(world, node).equals(Optional.of(leader))) {
                World after = branch(
                        world, Fault.SYNC_STANDBY, () -> standby + " keeps up and becomes a synchronous standby.");
                clients.await(after, leader, node);
                next.accept(notifyLeader(after, leader));
            }
        }
    }

    private World notifyLeader(World world, int leader) {
        hosts.clients().pendingEvent(world, leader).ifPresent(event -> hosts.handle(world, leader, event));
        return world;
    }

    private World requestMembershipChange(World world, int leader, int other) {
        MemberSet present = cache.state(leader, world.get(World.NODE_STATE, leader))
                .voterState()
                .memberSet();
        MemberSet wanted = scenario.toggleMember(present, other);
        World after = branch(
                world,
                Fault.MEMBERSHIP_CHANGE,
                () -> "The operator asks " + Scenario.name(leader) + " to change the membership to "
                        + wanted.members().stream().map(Member::id).toList() + ".");
        hosts.handle(after, leader, new Event.MembershipChangeRequested(wanted, false));
        return after;
    }

    /** Enumerates the ways to end a pause. Only its leader can end it, even after the leader's agent has restarted. */
    private void resumeTransitions(World world, int node, Consumer<World> next) {
        if (hasBudget(world, Fault.OPERATOR_RESUME)
                && world.isRunning(node)
                && cache.facts(node, world.get(World.NODE_STATE, node)).mayResume()) {
            World after = branch(
                    world,
                    Fault.OPERATOR_RESUME,
                    () -> "The operator resumes the cluster on " + Scenario.name(node) + ".");
            hosts.handle(after, node, new Event.ResumeRequested());
            next.accept(after);
        }
    }

    // Time

    private void timeTransitions(World world, Consumer<World> next) {
        advanceTime(world, NO_DRIFT, 1, next);
        for (int node = 0; node < Scenario.NODES && hasBudget(world, Fault.CLOCK_DRIFT); node++) {
            if (world.isUp(node) || world.isServing(node)) {
                advanceTime(world, node, 0, next);
                advanceTime(world, node, 2, next);
            }
        }
    }

    /**
     * Advances time by one unit, or by zero or two units on a drifting node's clock. In-flight messages that were not
     * delayed are lost.
     */
    private void advanceTime(World world, int driftingNode, int units, Consumer<World> next) {
        String description = driftingNode == NO_DRIFT
                ? "One time unit passes."
                : "One time unit passes; the clock of " + Scenario.name(driftingNode) + " advances by " + units + ".";
        World after = branch(world, () -> description);
        if (driftingNode != NO_DRIFT) {
            after.countFault(Fault.CLOCK_DRIFT);
        }
        after.setInFlight(new int[0]);
        for (int node = 0; node < Scenario.NODES; node++) {
            for (int i = 0; i < (node == driftingNode ? units : 1); i++) {
                advanceNode(after, node);
            }
        }
        for (int node = 0; node < Scenario.NODES; node++) {
            after.setBit(World.STALLED, World.DUE + node, world.isUp(node) && isDue(after, node));
        }
        next.accept(after);
    }

    private boolean isDue(World world, int node) {
        return cache.facts(node, world.get(World.NODE_STATE, node)).due();
    }

    private void advanceNode(World world, int node) {
        if (world.isUp(node)) {
            world.set(World.NODE_STATE, node, cache.afterTimeUnit(node, world.get(World.NODE_STATE, node)));
        }
        if (world.isServing(node)) {
            int remaining = world.get(World.GUARD, node) - (int) Flaw.ONE_UNIT;
            world.set(World.GUARD, node, Math.max(0, remaining));
        }
    }
}
