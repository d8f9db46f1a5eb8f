package org.mfsha.agent.cluster;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.agent.network.messages.PeerMessage.Deletions;
import org.mfsha.agent.network.messages.PeerMessage.Deletions.Kind;
import org.mfsha.moosefs.recovery.deletions.Deletion;

/**
 * Runs the {@link DeletionProtocol}s of a cluster on virtual time, with faults that a seed determines. The election is
 * reduced to its guarantee that leases never overlap. Times are nanoseconds. The invariants are:
 *
 * <ul>
 *   <li>A leader that has collected the records has inherited every unresolved command of its predecessors. A command
 *       is <i>unresolved</i> from its release until its result has been reported or verified.
 *   <li>A deletion stays inherited until it is resolved. No leader inherits the entry for its own mfsmaster.
 *   <li>Commands are released in order, only with the lease, and only if a quorum has recorded them.
 *   <li>After the faults have ended, all commands are released and resolved in time, and all records become empty.
 * </ul>
 *
 * <p>docs/internals/rare-cases.md lists the cases in which a takeover may lose a command. Such a command is
 * <i>exposed</i> until the cluster has had time to restore its records. Nodes restart only after that time.
 */
final class DeletionSimulation {
    private static final int EPISODES = 25;
    private static final String NON_VOTER = "remote";
    private static final String INSPECTOR = "inspector";
    private static final long TICK = millis(10);
    private static final long HEARTBEAT = millis(100);
    private static final long LEASE = millis(500);
    private static final long VERIFIER_INTERVAL = millis(250);
    private static final long MAX_DELETION_TIME = millis(4000);
    private static final long MAX_STOP_DELAY = millis(1500);
    private static final long RETRY = DeletionProtocol.RETRY.toNanos();
    private static final long ROUND_TRIP = 2 * (SimulatedDatagrams.LATENCY + TICK);

    /** The workload keeps the records smaller than this. */
    private static final int MAX_PAGES = 8;

    /** After the faults have ended, some leader has the lease within this time. */
    private static final long ELECTION_BOUND = LEASE + HEARTBEAT;

    /** Without faults, a leader with the lease repeats an update and receives its confirmations within this time. */
    private static final long RELEASE_BOUND = 2 * RETRY + ROUND_TRIP;

    /** A refresh that has just passed an entry ends, pauses, and sends the whole record again within this time. */
    private static final long REFRESH_BOUND = DeletionProtocol.REFRESH_INTERVAL + 2 * MAX_PAGES * RETRY + ROUND_TRIP;

    private final SplittableRandom random;
    private final SimulatedDatagrams network;
    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private final List<Node> voters;

    /** The leaders whose records are serving. All but {@link #leader} have been replaced. */
    private final List<Leader> serving = new ArrayList<>();

    private final Map<Deletion, Command> unresolved = new LinkedHashMap<>();
    private Leader leader;
    private long now = TICK;
    private long lastConnection;
    private long faultsEndedAt;
    private boolean faulty;
    private boolean paused;
    private boolean deleting = true;
    private int informativeTakeovers;

    private final class Command {
        final Deletion deletion;
        final long offeredAt = now;
        long endsAt = Long.MAX_VALUE;
        boolean exposed;

        Command(Deletion deletion) {
            this.deletion = deletion;
        }

        void endLater() {
            endsAt = now + random.nextLong(random.nextBoolean() ? 5 * TICK : MAX_DELETION_TIME);
        }
    }

    private final class Node implements DeletionProtocol.Environment {
        final String name;
        DeletionProtocol record;
        List<String> peers;
        List<Deletion> inspected = List.of();

        Node(String name) {
            this.name = name;
        }

        void restart() {
            serving.stream().filter(each -> each.node == this).toList().forEach(Leader::stop);
            peers = nodes.keySet().stream().filter(peer -> !peer.equals(name)).toList();
            record = new DeletionProtocol(this, Duration.ofNanos(LEASE), now);
        }

        /** Returns one page of the record. The argument is that of {@link Kind#QUERY}. */
        List<Deletion> page(List<Deletion> after) {
            record.accept(INSPECTOR, Deletions.of(Kind.QUERY, 0, after), now);
            return inspected;
        }

        boolean hasRecorded(Deletion deletion) {
            return page(List.of(new Deletion(deletion.connection(), deletion.chunk() - 1)))
                    .contains(deletion);
        }

        boolean reachesQuorum() {
            long replies = peers.stream()
                    .filter(peer -> isVoter(peer) && network.passes(name, peer) && network.passes(peer, name))
                    .count();
            return replies >= othersInQuorum();
        }

        @Override
        public List<String> peers() {
            return peers;
        }

        @Override
        public boolean isVoter(String node) {
            return !node.equals(NON_VOTER);
        }

        @Override
        public int othersInQuorum() {
            return voters.size() / 2;
        }

        @Override
        public boolean isExternal() {
            return false;
        }

        @Override
        public boolean hasLease(long time) {
            return leader.node == this && time < leader.leaseUntil;
        }

        @Override
        public void send(String to, Deletions message) {
            check(message.running().size() + message.finished().size() <= Deletions.MAX_ENTRIES, "datagram too large");
            if (to.equals(INSPECTOR)) {
                inspected = message.running();
            } else {
                network.send(name, to, message, now);
            }
        }
    }

    /** One period of service of a node, with its mfsmaster, its DeferralLoop and its DeletionVerifier. */
    private final class Leader {
        final Node node;
        final DeletionProtocol record;
        final List<Long> connections =
                new ArrayList<>(Stream.generate(() -> ++lastConnection).limit(2).toList());
        final Deque<Command> held = new ArrayDeque<>();

        /** The released commands whose results can still arrive. */
        final List<Command> awaited = new ArrayList<>();

        /** The deletions that must be inherited once the records are collected. */
        final Set<Deletion> expected = new HashSet<>(unresolved.keySet());

        long leaseUntil = now + LEASE;
        long stopAt = Long.MAX_VALUE;
        long advanceAt = now;
        long lastWithoutLease = now;
        boolean collected;

        /** Whether the confirmations of a command have timed out, with external election. */
        boolean mayIgnoreQuorum;

        Leader(Node node) {
            this.node = node;
            this.record = node.record;
        }

        boolean hasLease() {
            return this == leader && now < leaseUntil;
        }

        void stop() {
            record.stopServing();
            serving.remove(this);
            leaseUntil = Math.min(leaseUntil, now);
        }

        void tick() {
            if (now % HEARTBEAT == 0 && stopAt == Long.MAX_VALUE && (paused || node.reachesQuorum())) {
                leaseUntil = now + LEASE;
            }
            if (deleting && collected && random.nextInt(10) == 0) {
                delete();
            }
            if (deleting && random.nextInt(300) == 0) {
                long closed = connections.set(random.nextInt(connections.size()), ++lastConnection);
                awaited.removeIf(command -> command.deletion.connection() == closed);
            }
            receiveResults();
            if (now >= advanceAt) {
                advance();
            }
            if (!collected && this == leader && record.isCollected(now)) {
                collected = true;
                informativeTakeovers += expected.isEmpty() ? 0 : 1;
                checkInherited();
            }
            if (now % VERIFIER_INTERVAL == 0) {
                verify();
            }
        }

        /** Deletes one of a few chunks, so that the same copy is often deleted again, or more than a page of them. */
        private void delete() {
            boolean burst = random.nextInt(40) == 0 && held.size() + unresolved.size() < Deletions.MAX_ENTRIES;
            int first = burst ? 0 : random.nextInt(5);
            int count = burst ? random.nextInt(Deletions.MAX_ENTRIES, 2 * Deletions.MAX_ENTRIES + 10) : 1;
            long connection = connections.get(random.nextInt(connections.size()));
            Set<Deletion> pending = heldDeletions();
            Set<Deletion> overtaken = network.finishedInFlight();
            for (long chunk = first; chunk < first + count; chunk++) {
                var command = new Command(new Deletion(connection, chunk));
                if (!pending.contains(command.deletion) && !unresolved.containsKey(command.deletion)) {
                    command.exposed = overtaken.contains(command.deletion);
                    held.add(command);
                    record.offer(command.deletion, () -> released(command), now);
                    advanceAt = now;
                }
            }
        }

        private Set<Deletion> heldDeletions() {
            return new HashSet<>(held.stream().map(command -> command.deletion).toList());
        }

        private void released(Command command) {
            check(hasLease(), "a command was released without the lease");
            check(held.pollFirst() == command, "a command was released out of order");
            if (connections.contains(command.deletion.connection())) {
                command.endLater();
                awaited.add(command);
                sent(command);
            }
        }

        private void sent(Command command) {
            command.exposed |= mayIgnoreQuorum;
            long holders = voters.stream()
                    .filter(voter -> voter.hasRecorded(command.deletion))
                    .count();
            check(command.exposed || holders > node.othersInQuorum(), "a command was released without a quorum");
            unresolved.put(command.deletion, command);
        }

        private void receiveResults() {
            for (Command command : awaited) {
                if (command.endsAt <= now) {
                    resolve(command.deletion);
                    advanceAt = now;
                }
            }
            awaited.removeIf(command -> command.endsAt <= now);
        }

        private void resolve(Deletion deletion) {
            unresolved.remove(deletion);
            expected.remove(deletion);
            record.finished(List.of(deletion));
        }

        private void advance() {
            lastWithoutLease = hasLease() ? lastWithoutLease : now;
            Optional<Command> oldest = Optional.ofNullable(held.peekFirst());
            if (oldest.isPresent()) {
                long waited = now - Math.max(oldest.get().offeredAt, lastWithoutLease);
                mayIgnoreQuorum |= node.isExternal() && waited >= LEASE + DeletionProtocol.HOLD_MARGIN;
            }
            record.advance(now);
            if (!faulty && !held.isEmpty()) {
                long waited = now - Math.max(held.getFirst().offeredAt, Math.max(lastWithoutLease, faultsEndedAt));
                check(waited <= RELEASE_BOUND, "a command is held although the cluster has no fault");
            }
            advanceAt = now + record.advanceInterval().toNanos();
        }

        private Set<Deletion> checkInherited() {
            Set<Deletion> inherited = record.inherited();
            if (collected && !inherited.containsAll(expected)) {
                expected.removeAll(inherited);
                check(false, node.name + " has not inherited " + expected);
            }
            expected.addAll(inherited);
            return inherited;
        }

        private void verify() {
            if (record.awaitsReplies()) {
                record.connectionsListed(Set.copyOf(connections), now);
            }
            // Verification needs replies from mfsmaster, which is suspended without the lease.
            if (hasLease()) {
                Set<Deletion> pending = heldDeletions();
                for (Deletion deletion : checkInherited().stream().sorted().toList()) {
                    Command command = unresolved.get(deletion);
                    boolean running = pending.contains(deletion) || (command != null && command.endsAt > now);
                    if (!running && (!faulty || random.nextInt(4) == 0)) {
                        resolve(deletion);
                    }
                }
            }
        }
    }

    DeletionSimulation(int voterCount, long seed) {
        random = new SplittableRandom(seed);
        network = new SimulatedDatagrams(random.split());
        voters = IntStream.range(0, voterCount).mapToObj(i -> new Node("n" + i)).toList();
        voters.forEach(voter -> nodes.put(voter.name, voter));
        nodes.put(NON_VOTER, new Node(NON_VOTER));
        nodes.values().forEach(Node::restart);
        startLeader(voters.getFirst());
    }

    /**
     * Runs the simulation, and returns the number of leaders that had something to inherit.
     *
     * @throws AssertionError if an invariant is violated
     */
    int run() {
        for (int episode = 0; episode < EPISODES; episode++) {
            if (random.nextInt(10) == 0) {
                restartNodes();
            }
            faulty = true;
            paused = random.nextInt(15) == 0;
            network.disturb(List.copyOf(nodes.keySet()));
            if (random.nextInt(4) == 0) {
                depose();
            }
            pass(random.nextLong(millis(1500)));
        }
        checkLiveness();
        return informativeTakeovers;
    }

    /** Restarts one node, or all nodes except one voter. The records are in memory, so they must be complete first. */
    private void restartNodes() {
        restoreRecords();
        leader.held.forEach(command -> command.exposed = true); // Their updates may still be in flight.
        Node chosen = anyVoter();
        if (random.nextBoolean()) {
            chosen.restart();
        } else {
            nodes.values().stream().filter(node -> node != chosen).forEach(Node::restart);
            depose();
            restoreRecords();
        }
    }

    private void restoreRecords() {
        endFaults();
        pass(Math.max(ELECTION_BOUND, SimulatedDatagrams.MAX_DELAY) + REFRESH_BOUND);
        leader.mayIgnoreQuorum = false;
        // The report about an earlier deletion of the same copy can overtake a command even without a fault.
        unresolved.values().forEach(command -> command.exposed &= now - command.offeredAt < REFRESH_BOUND);
    }

    private void endFaults() {
        faultsEndedAt = now;
        faulty = false;
        paused = false;
        network.heal();
    }

    private void checkLiveness() {
        endFaults();
        deleting = false;
        pass(ELECTION_BOUND + RELEASE_BOUND);
        check(leader.held.isEmpty(), "commands are still held");
        pass(DeletionProtocol.COLLECTION_GRACE + MAX_PAGES * ROUND_TRIP);
        check(leader.collected, "the records have not been collected");

        pass(Math.max(MAX_DELETION_TIME, MAX_STOP_DELAY + SimulatedDatagrams.MAX_DELAY) + 2 * VERIFIER_INTERVAL);
        check(unresolved.isEmpty(), "commands are still unresolved");
        check(leader.record.inherited().isEmpty(), "deletions are still inherited");

        // A node that has missed the removal of an entry keeps it until it expires.
        now += DeletionProtocol.LIFETIME;
        leader.leaseUntil += DeletionProtocol.LIFETIME;
        pass(REFRESH_BOUND);
        for (Node node : nodes.values()) {
            List<Deletion> left = node.page(List.of());
            check(left.isEmpty(), node.name + " has the record " + left);
        }
    }

    private void pass(long duration) {
        for (long end = now + duration; now < end; ) {
            now += TICK;
            network.deliver(
                    now, datagram -> nodes.get(datagram.to()).record.accept(datagram.from(), datagram.message(), now));
            for (Leader each : List.copyOf(serving)) {
                if (now >= each.stopAt) {
                    each.stop();
                } else {
                    each.tick();
                }
            }
            if (!leader.hasLease() && (!faulty || random.nextInt(20) == 0)) {
                Node candidate = anyVoter();
                if (candidate.reachesQuorum()) {
                    takeOver(candidate);
                }
            }
        }
    }

    /** Makes the leader stop renewing its lease. Its record may be stopped only after a successor has started. */
    private void depose() {
        leader.stopAt = Math.min(leader.stopAt, now + (random.nextBoolean() ? 0 : random.nextLong(MAX_STOP_DELAY)));
    }

    private void takeOver(Node node) {
        depose();
        leader.awaited.clear();
        serving.stream().filter(each -> each.node == node).toList().forEach(Leader::stop);
        unresolved.values().removeIf(command -> command.exposed);
        startLeader(node);
        if (faulty && random.nextBoolean()) {
            network.disturb(List.copyOf(nodes.keySet()));
        }
    }

    private void startLeader(Node node) {
        leader = new Leader(node);
        serving.add(leader);
        node.record.startServing(now);
    }

    private Node anyVoter() {
        return voters.get(random.nextInt(voters.size()));
    }

    private void check(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError(violation + " at " + Duration.ofNanos(now).toMillis() + " ms");
        }
    }

    private static long millis(long millis) {
        return Duration.ofMillis(millis).toNanos();
    }
}
