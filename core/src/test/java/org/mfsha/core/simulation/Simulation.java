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
import org.mfsha.core.simulation.Settings.Fault;
import org.mfsha.core.simulation.Tally.Deed;

/** One run: a cluster, its clients, its faults, and the promises that must hold all the while. */
final class Simulation {
    private static final long CALM = 3_000 * Dice.MILLI;
    private static final long LOOK = 50 * Dice.MILLI;
    private static final int INITIAL_CHANGES = 100;

    private final Dice dice;
    private final Settings settings;
    private final Tampering tampering;
    private final VirtualTime time = new VirtualTime();
    private final Tally tally = new Tally();
    private final Troubles troubles = new Troubles(time);
    private final WallClocks wallClocks = new WallClocks(this);
    private final Story story;
    private final Watch watch;
    private final Network network;
    private final Chaos chaos;
    private final Administrator administrator;
    private final Election election;
    private final Map<NodeId, SimNode> nodes = new LinkedHashMap<>();
    private List<SimNode> present = List.of();
    private final Map<NodeId, SimNode> retired = new LinkedHashMap<>();
    private boolean faulty;
    private long nextChange = 1;

    Simulation(Election.Kind kind, long seed, Tampering tampering, boolean telling) {
        this.dice = new Dice(seed);
        this.tampering = tampering;
        this.settings = tampering.settings(kind.draw(dice, seed));
        this.story = new Story(telling, time);
        this.network = new Network(time, dice, tally, this::arrived);
        this.chaos = new Chaos(this);
        this.administrator = new Administrator(this);
        this.election = kind.in(this);
        this.watch = new Watch(election.promises());
        build();
    }

    private void build() {
        List<NodeId> candidates = names("c", settings.candidates());
        List<NodeId> witnesses = names("w", settings.witnesses());
        new Membership(candidates.getFirst(), candidates, witnesses)
                .voters()
                .forEach(id -> join(new Membership(id, candidates, witnesses)));
        var data = new Log();
        IntStream.range(0, INITIAL_CHANGES).forEach(_ -> data.append(newChange()));
        election.founded(data);
        node(candidates.getFirst()).shell().replication().startWith(new Image(Lineage.EMPTY, data));
        if (dice.chance(0.3)) {
            Log older = data.copy();
            older.cutTo(INITIAL_CHANGES / 2);
            node(candidates.get(1)).shell().replication().startWith(new Image(Lineage.EMPTY, older));
        }
    }

    private static List<NodeId> names(String kind, int number) {
        return IntStream.range(0, number).mapToObj(i -> new NodeId(kind + i)).toList();
    }

    // ---------------------------------------------------------------- the run

    /** Runs everything; throws a {@link Violation} when a promise is broken. */
    void run() {
        nodes().forEach(node -> time.in(dice.millis(0, 200), () -> startIfDown(node)));
        time.in(dice.millis(1, 10), this::clients);
        if (settings.calmStart()) {
            election.awaitFirstLeader();
            require(isSettled(), "L1: no leader after the first start");
        }
        faulty = true;
        chaos.start();
        runFor(settings.chaosMillis() * Dice.MILLI);
        heal();
        settle();
        // In a pause nobody replaces a master of whose fault its agent hears only now.
        boolean settled = isSettled() && !isPaused();
        runFor(CALM);
        require(!settled || isSettled(), "L1: the leader was lost without a fault");
        tally.ended(time);
    }

    /**
     * Loses the first leader's host in a cluster whose disks have become slow, and has no other fault.
     *
     * @param writeNanos the duration of a write of the voter state on each node; 0 for a fast disk
     * @return whether another leader serves within the timeout, and keeps serving
     */
    boolean failsOverWithSlowDisks(LongSupplier writeNanos, long timeoutNanos) {
        nodes().forEach(SimNode::start);
        time.in(dice.millis(1, 10), this::clients);
        election.awaitFirstLeader();
        runFor(CALM);
        nodes().forEach(node -> node.slowDownDisk(writeNanos.getAsLong()));
        SimNode lost = leader().orElseThrow();
        troubles.strike(lost.id());
        lost.crashHost(drawClock());
        for (long end = time.now() + timeoutNanos; time.now() < end && leader().isEmpty(); ) {
            runFor(LOOK);
        }
        Optional<SimNode> successor = leader();
        runFor(timeoutNanos / 4);
        return successor.isPresent() && leader().isPresent();
    }

    /** Lets time pass until a leader serves and everybody follows it, but no longer than this. */
    void runUntilSettled(long nanos) {
        long end = time.now() + nanos;
        while (time.now() < end && !isSettled()) {
            runFor(LOOK);
        }
    }

    /** Lets time pass. */
    void runFor(long nanos) {
        long until = time.now() + nanos;
        while (time.step(until)) {
            // Everything happens in the step.
        }
    }

    private void heal() {
        chaos.stop();
        faulty = false;
        network.heal();
        story.tell(nodes().getFirst().id(), "everything is healed");
        nodes().forEach(node -> {
            troubles.strike(node.id());
            node.thaw();
            node.maintain(false);
            node.shell().replication().unstall();
            node.shell().leading().unhang();
            startIfDown(node);
        });
        wallClocks.heal();
        election.heal();
    }

    /** A fault may have started it already. */
    private static void startIfDown(SimNode node) {
        if (!node.isUp()) {
            node.start();
        }
    }

    private void settle() {
        runFor(election.echoNanos());
        awaitEndOfPauses();
        long healed = time.now();
        long bound = election.settlingNanos();
        runUntilSettled(bound);
        if (isSettled()) {
            tally.settled((double) (time.now() - healed) / bound);
        } else if (settings.promisesALeader()) {
            throw new Violation("L1: no settled leader " + bound / Dice.MILLI + " ms after everything was healed");
        } else {
            tally.count(Deed.LEFT_TO_THE_ADMINISTRATOR);
            if (administrator.failover()) {
                runUntilSettled(bound);
            }
        }
    }

    /** L1 counts from the end of a pause. Each voter's hold ends by itself; a word that is under way may begin another one. */
    private void awaitEndOfPauses() {
        if (!administrator.everPaused()) {
            return;
        }
        long echo = Network.LONGEST_DELAY_MILLIS * Dice.MILLI;
        long longest = 2 * echo + 2 * Administrator.LONGEST_PAUSE_MILLIS * Dice.MILLI;
        long begin = time.now();
        while (time.now() < begin + longest && !isSettled() && (time.now() < begin + echo || isPaused())) {
            runFor(LOOK);
        }
        require(isSettled() || !isPaused(), "L2: a pause does not end");
    }

    private boolean isPaused() {
        return nodes().stream()
                .anyMatch(node -> node.view().flatMap(view -> view.pause()).isPresent());
    }

    private boolean isSettled() {
        return !administrator.isReplacing()
                && election.isStable()
                && leader().filter(leader -> nodes().stream()
                                .filter(node -> isWith(node, leader))
                                .allMatch(node -> follows(node, leader)))
                        .isPresent();
    }

    /** Whether a node belongs to a leader's cluster; one that was removed runs on, as one that was not admitted yet. */
    boolean isWith(SimNode node, SimNode leader) {
        return !settings.faults().contains(Fault.MEMBERS)
                || leader.ballot().roster().seenFrom(leader.members()).contains(node.id());
    }

    private static boolean follows(SimNode node, SimNode leader) {
        return node.view()
                .filter(view -> view.leader().equals(Optional.of(leader.id())))
                .isPresent();
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new Violation(what);
        }
    }

    // ---------------------------------------------------------------- clients

    private void clients() {
        watch.serviceChanged(nodes());
        for (SimNode node : nodes()) {
            if (node.service().acknowledges()) {
                watch.acknowledges(node);
                election.acknowledge(node);
            }
        }
        time.in(dice.millis(1, 15), this::clients);
    }

    /** The name of a change that was never made before. */
    long newChange() {
        return nextChange++;
    }

    // ---------------------------------------------------------------- what nodes do to each other

    void send(NodeId from, NodeId to, Message message) {
        if (message instanceof Promise promise && !promise.rehearsal()) {
            watch.promised(node(from), to, promise);
        }
        if (message instanceof Grant grant) {
            watch.granted(node(from), grant);
        }
        network.send(from, to, tampering.outgoing(from, to, message));
    }

    private void arrived(NodeId from, NodeId to, Message message) {
        Message changed = tampering.incoming(from, to, message);
        node(to).deliver(new Event.Received(from, changed));
    }

    /** A node's agent gets to reading a message. */
    void read(SimNode reader, NodeId from, Message message) {
        if (message instanceof Promise promise && !promise.rehearsal()) {
            watch.promiseArrived(node(from), reader, promise);
        }
        if (message instanceof Renew renew) {
            watch.renewArrived(reader, renew);
        }
    }

    // ---------------------------------------------------------------- who is there

    /** A new member. */
    SimNode join(Membership members) {
        var node = new SimNode(this, members, drawClock());
        nodes.put(members.self(), node);
        present = List.copyOf(nodes.values());
        return node;
    }

    /** A member that never comes back. */
    void retire(SimNode node) {
        nodes.remove(node.id());
        present = List.copyOf(nodes.values());
        retired.put(node.id(), node);
    }

    List<SimNode> nodes() {
        return present;
    }

    /** Members and former members. */
    List<SimNode> everybody() {
        return Stream.concat(nodes.values().stream(), retired.values().stream()).toList();
    }

    SimNode node(NodeId id) {
        return Optional.ofNullable(nodes.get(id))
                .orElseGet(() -> Optional.ofNullable(retired.get(id)).orElseThrow());
    }

    /** Whether two agents have worked, and heard everything the other said, for so long. */
    boolean haveMet(SimNode one, SimNode other, long nanos) {
        return one.hasWorkedFor(nanos) && other.hasWorkedFor(nanos) && network.isWhole(one.id(), other.id(), nanos);
    }

    /** Whose mfsmaster runs and listens, reachable or not. */
    Optional<SimNode> listening() {
        return nodes.values().stream()
                .filter(node -> node.service().isListening())
                .findFirst();
    }

    /** The one node that serves clients and knows it. */
    Optional<SimNode> leader() {
        List<SimNode> serving = nodes.values().stream()
                .filter(node -> node.service().isReachable())
                .toList();
        return serving.stream()
                .filter(_ -> serving.size() == 1)
                .filter(node -> node.view()
                        .filter(view -> view.leading().equals(Optional.of(LeaderStage.SERVING)))
                        .isPresent())
                .findFirst();
    }

    /** Whether it is the time of faults. */
    boolean isFaulty() {
        return faulty;
    }

    boolean occurs(Fault fault) {
        return faulty && settings.faults().contains(fault);
    }

    Clock drawClock() {
        int drift = settings.driftPartsPerMillion();
        int wrong = dice.chance(0.3) ? dice.oneOf(List.of(-drift, drift)) : dice.between(-drift, drift);
        return new Clock(dice.millis(1_000, 1_000_000), wrong);
    }

    // ---------------------------------------------------------------- for everybody

    VirtualTime time() {
        return time;
    }

    Dice dice() {
        return dice;
    }

    Settings settings() {
        return settings;
    }

    Tampering tampering() {
        return tampering;
    }

    Network network() {
        return network;
    }

    Chaos chaos() {
        return chaos;
    }

    Administrator administrator() {
        return administrator;
    }

    Election election() {
        return election;
    }

    WallClocks wallClocks() {
        return wallClocks;
    }

    Troubles troubles() {
        return troubles;
    }

    Tally tally() {
        return tally;
    }

    Watch watch() {
        return watch;
    }

    Story story() {
        return story;
    }
}
