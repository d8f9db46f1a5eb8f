package org.mfsha.core.simulation;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.SimSettings.Fault;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/** Runs one simulation: a cluster, its clients, the injected faults, and the invariants that must hold throughout. */
final class Simulation {
    private static final long STEADY_STATE_DURATION = 3_000 * SeededRandom.MILLI;
    private static final long POLL_INTERVAL = 50 * SeededRandom.MILLI;
    private static final int INITIAL_ENTRIES = 100;

    private final SeededRandom random;
    private final SimSettings settings;
    private final ProtocolMutation mutation;
    private final VirtualTime time = new VirtualTime();
    private final SimStats stats = new SimStats();
    private final FaultHistory faultHistory = new FaultHistory(time);
    private final WallClocks wallClocks = new WallClocks(this);
    private final SimTrace trace;
    private final CompositeInvariant invariants;
    private final Network network;
    private final SimFaultInjector faultInjector;
    private final SimOperator operator;
    private final ElectionModel election;
    private final Map<NodeId, SimNode> nodes = new LinkedHashMap<>();
    private List<SimNode> activeNodes = List.of();
    private final Map<NodeId, SimNode> retired = new LinkedHashMap<>();
    private boolean inFaultPhase;
    private long nextEntryId = 1;

    Simulation(ElectionModel.Kind kind, long seed, ProtocolMutation mutation, boolean tracing) {
        this.random = new SeededRandom(seed);
        this.mutation = mutation;
        this.settings = mutation.settings(kind.generateSettings(random, seed));
        this.trace = new SimTrace(tracing, time);
        this.network = new Network(time, random, stats, this::deliver);
        this.faultInjector = new SimFaultInjector(this);
        this.operator = new SimOperator(this);
        this.election = kind.createModel(this);
        this.invariants = new CompositeInvariant(election.invariants());
        build();
    }

    private void build() {
        List<NodeId> candidates = names("c", settings.candidates());
        List<NodeId> witnesses = names("w", settings.witnesses());
        Stream.of(candidates, witnesses, election.remotes())
                .flatMap(List::stream)
                .forEach(id -> addNode(new Membership(id, candidates, witnesses, election.remotes())));
        var data = new SimChangelog();
        IntStream.range(0, INITIAL_ENTRIES).forEach(_ -> data.append(newEntryId()));
        election.onInitialData(data);
        node(candidates.getFirst()).runtime().replication().startWith(new SimReplica(Lineage.EMPTY, data));
        if (random.chance(0.3)) {
            SimChangelog older = data.copy();
            older.truncate(INITIAL_ENTRIES / 2);
            node(candidates.get(1)).runtime().replication().startWith(new SimReplica(Lineage.EMPTY, older));
        }
    }

    private static List<NodeId> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> new NodeId(prefix + i)).toList();
    }

    // ---------------------------------------------------------------- running

    /** Runs the whole simulation. Throws a {@link Violation} if an invariant is violated. */
    void run() {
        nodes().forEach(node -> time.schedule(random.millis(0, 200), () -> startIfDown(node)));
        time.schedule(random.millis(1, 10), this::clients);
        if (settings.faultFreeStart()) {
            election.awaitFirstLeader();
            require(isConverged(), "L1: no leader was elected after the first start");
        }
        inFaultPhase = true;
        faultInjector.start();
        runFor(settings.faultPhaseMillis() * SeededRandom.MILLI);
        heal();
        awaitConvergence();
        // During a pause, a master is not replaced, even if its agent learns of its failure only now.
        boolean converged = isConverged() && !isPaused();
        runFor(STEADY_STATE_DURATION);
        require(!converged || isConverged(), "L1: the leader was lost without a fault");
        election.afterSteadyState();
        stats.recordRun(time);
    }

    /**
     * Crashes the first leader's host in a cluster whose disks have become slow. Injects no other fault.
     *
     * @param writeNanos the duration of a write of the voter state on each node; 0 for a fast disk
     * @return whether another leader serves within the timeout, and keeps serving
     */
    boolean failsOverWithSlowDisks(LongSupplier writeNanos, long timeoutNanos) {
        nodes().forEach(SimNode::start);
        time.schedule(random.millis(1, 10), this::clients);
        election.awaitFirstLeader();
        runFor(STEADY_STATE_DURATION);
        nodes().forEach(node -> node.slowDownDisk(writeNanos.getAsLong()));
        SimNode lost = leader().orElseThrow();
        faultHistory.recordFault(lost.id());
        lost.crashHost(randomClock());
        for (long end = time.now() + timeoutNanos; time.now() < end && leader().isEmpty(); ) {
            runFor(POLL_INTERVAL);
        }
        Optional<SimNode> successor = leader();
        runFor(timeoutNanos / 4);
        return successor.isPresent() && leader().isPresent();
    }

    /** Advances virtual time until a leader serves and all nodes follow it, for at most the given duration. */
    void runUntilConverged(long nanos) {
        long end = time.now() + nanos;
        while (time.now() < end && !isConverged()) {
            runFor(POLL_INTERVAL);
        }
    }

    /** Advances virtual time by the given duration. */
    void runFor(long nanos) {
        long until = time.now() + nanos;
        while (time.step(until)) {
            // Each step runs one task.
        }
    }

    private void heal() {
        faultInjector.stop();
        inFaultPhase = false;
        network.heal();
        trace.log(nodes().getFirst().id(), "all faults are healed");
        nodes().forEach(node -> {
            faultHistory.recordFault(node.id());
            node.thaw();
            node.setMaintenance(false);
            node.runtime().replication().unstall();
            node.runtime().leaderController().endHang();
            startIfDown(node);
        });
        wallClocks.heal();
        election.heal();
    }

    /** Starts the node, unless the restart after a fault has already done so. */
    private static void startIfDown(SimNode node) {
        if (!node.isUp()) {
            node.start();
        }
    }

    private void awaitConvergence() {
        runFor(election.residualEffectNanos());
        awaitEndOfPauses();
        long healedAt = time.now();
        long bound = election.convergenceBoundNanos();
        runUntilConverged(bound);
        if (isConverged()) {
            stats.recordConvergence((double) (time.now() - healedAt) / bound);
        } else if (settings.guaranteesLeader() && !hasCrashedStandbyOfColdLeader()) {
            throw new Violation("L1: the cluster has not converged on a leader " + bound / SeededRandom.MILLI
                    + " ms after all faults were healed");
        } else {
            stats.count(ClusterEvent.OPERATOR_ACTION_REQUIRED);
            requireWayOut(bound);
        }
    }

    /** Returns whether the last leader has lost power, and a standby's agent has crashed, so that neither is proof. */
    private boolean hasCrashedStandbyOfColdLeader() {
        // Voters that have lost the set must assume synchronous replication.
        boolean lacksSet = nodes().stream()
                .flatMap(node -> node.view().stream())
                .anyMatch(view -> !view.inSync().isIssued());
        return (election.synchronousMode() != SynchronousStandbys.Mode.OFF || lacksSet)
                && leader().isEmpty()
                && nodes().stream().anyMatch(node -> hasDoubt(node, Doubt.AGENT_CRASH))
                && nodes().stream()
                        .filter(node -> hasDoubt(node, Doubt.POWER_FAILURE))
                        .anyMatch(node -> node.voterState().accepted().records().stream()
                                .anyMatch(epoch -> epoch.leader().equals(node.id())));
    }

    private static boolean hasDoubt(SimNode node, Doubt doubt) {
        return node.replicaStatus().doubt().equals(Optional.of(doubt));
    }

    /** Checks that a forced failover produces a leader if any candidate has a standby. A diverged node needs two. */
    private void requireWayOut(long bound) {
        for (int attempt = 0; attempt < 2 && leader().isEmpty() && operator.forceFailover(); attempt++) {
            runUntilConverged(bound);
        }
        require(
                leader().isPresent()
                        || nodes().stream().noneMatch(node -> node.runtime().isHot()),
                "L1: a candidate has a standby, but a forced failover has not produced a leader");
    }

    /**
     * Waits until no pause is in effect, because L1 counts from the end of a pause. Each voter's pause expires on its
     * own, but a message in flight can start another.
     */
    private void awaitEndOfPauses() {
        if (!operator.everPaused()) {
            return;
        }
        long maxDelay = Network.MAX_DELAY_MILLIS * SeededRandom.MILLI;
        long timeout = 2 * maxDelay + 2 * SimOperator.MAX_PAUSE_MILLIS * SeededRandom.MILLI;
        long start = time.now();
        while (time.now() < start + timeout && !isConverged() && (time.now() < start + maxDelay || isPaused())) {
            runFor(POLL_INTERVAL);
        }
        require(isConverged() || !isPaused(), "L2: a pause did not expire");
    }

    private boolean isPaused() {
        return nodes().stream()
                .anyMatch(node -> node.view().flatMap(view -> view.pause()).isPresent());
    }

    private boolean isConverged() {
        return !operator.isReplacing()
                && election.isStable()
                && leader().filter(leader -> nodes().stream()
                                .filter(node -> isMember(node, leader))
                                .allMatch(node -> follows(node, leader)))
                        .isPresent();
    }

    /**
     * Returns whether a node is in the leader's membership. Nodes that were removed, or not yet added, are running too.
     */
    boolean isMember(SimNode node, SimNode leader) {
        return !settings.faults().contains(Fault.MEMBERSHIP_CHANGE)
                || leader.voterState()
                        .memberSet()
                        .toMembership(leader.members())
                        .contains(node.id());
    }

    private static boolean follows(SimNode node, SimNode leader) {
        return node.view()
                .filter(view -> view.leader().equals(Optional.of(leader.id())))
                .isPresent();
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new Violation(message);
        }
    }

    // ---------------------------------------------------------------- clients

    private void clients() {
        invariants.onServiceChanged(nodes());
        for (SimNode node : nodes()) {
            if (node.service().acceptsRequests()) {
                invariants.onClientRequest(node);
                election.serveClientRequest(node);
            }
        }
        time.schedule(random.millis(1, 15), this::clients);
    }

    /** Returns a new unique entry ID. */
    long newEntryId() {
        return nextEntryId++;
    }

    // ---------------------------------------------------------------- messages

    void send(NodeId from, NodeId to, Message message) {
        if (message instanceof Promise promise && !promise.preVote()) {
            invariants.onPromiseSent(node(from), to, promise);
        }
        if (message instanceof Grant grant) {
            invariants.onGrantSent(node(from), grant);
        }
        network.send(from, to, mutation.outgoing(from, to, message));
    }

    private void deliver(NodeId from, NodeId to, Message message) {
        Message changed = mutation.incoming(from, to, message);
        node(to).deliver(new Event.Received(from, changed));
    }

    /** Notifies the invariants that an agent is about to process a message. */
    void onMessageProcessed(SimNode receiver, NodeId from, Message message) {
        if (message instanceof Promise promise && !promise.preVote()) {
            invariants.onPromiseReceived(node(from), receiver, promise);
        }
        if (message instanceof Renew renew) {
            invariants.onRenewReceived(receiver, renew);
        }
    }

    // ---------------------------------------------------------------- nodes

    /** Adds a node to the simulation, without starting it. */
    SimNode addNode(Membership members) {
        var node = new SimNode(this, members, randomClock());
        nodes.put(members.self(), node);
        activeNodes = List.copyOf(nodes.values());
        return node;
    }

    /** Removes a node from the simulation permanently. */
    void retire(SimNode node) {
        nodes.remove(node.id());
        activeNodes = List.copyOf(nodes.values());
        retired.put(node.id(), node);
    }

    List<SimNode> nodes() {
        return activeNodes;
    }

    /** Returns all nodes, including retired ones. */
    List<SimNode> allNodes() {
        return Stream.concat(nodes.values().stream(), retired.values().stream()).toList();
    }

    SimNode node(NodeId id) {
        return Optional.ofNullable(nodes.get(id))
                .orElseGet(() -> Optional.ofNullable(retired.get(id)).orElseThrow());
    }

    /** Returns whether both agents have been responsive, and the link between them healthy, for the given duration. */
    boolean areConnectedFor(SimNode one, SimNode other, long nanos) {
        return one.isResponsiveFor(nanos)
                && other.isResponsiveFor(nanos)
                && network.isHealthyFor(one.id(), other.id(), nanos);
    }

    /** Returns a node whose mfsmaster is running and listening, even if it is unreachable. */
    Optional<SimNode> listeningNode() {
        return nodes.values().stream()
                .filter(node -> node.service().isListening())
                .findFirst();
    }

    /** Returns the leader, if exactly one master is reachable and the core of its node is in the serving stage. */
    Optional<SimNode> leader() {
        List<SimNode> serving = nodes.values().stream()
                .filter(node -> node.service().isReachable())
                .toList();
        if (serving.size() != 1) {
            return Optional.empty();
        }
        return serving.stream()
                .filter(node -> node.view()
                        .filter(view -> view.leading().equals(Optional.of(LeaderStage.SERVING)))
                        .isPresent())
                .findFirst();
    }

    /** Returns whether faults are currently being injected. */
    boolean isInFaultPhase() {
        return inFaultPhase;
    }

    boolean isEnabled(Fault fault) {
        return inFaultPhase && settings.faults().contains(fault);
    }

    Clock randomClock() {
        int drift = settings.driftPartsPerMillion();
        int actualDrift = random.chance(0.3) ? random.oneOf(List.of(-drift, drift)) : random.between(-drift, drift);
        return new Clock(random.millis(1_000, 1_000_000), actualDrift);
    }

    // ---------------------------------------------------------------- accessors

    VirtualTime time() {
        return time;
    }

    SeededRandom random() {
        return random;
    }

    SimSettings settings() {
        return settings;
    }

    ProtocolMutation mutation() {
        return mutation;
    }

    Network network() {
        return network;
    }

    SimFaultInjector faultInjector() {
        return faultInjector;
    }

    SimOperator operator() {
        return operator;
    }

    ElectionModel election() {
        return election;
    }

    WallClocks wallClocks() {
        return wallClocks;
    }

    FaultHistory faultHistory() {
        return faultHistory;
    }

    SimStats stats() {
        return stats;
    }

    CompositeInvariant invariants() {
        return invariants;
    }

    SimTrace trace() {
        return trace;
    }
}
