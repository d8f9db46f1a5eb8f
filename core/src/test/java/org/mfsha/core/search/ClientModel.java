package org.mfsha.core.search;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Models which entries are acknowledged to clients, and which standbys must have them first. The model covers any
 * runtime that obeys the contract of {@link Event.SyncStandbysChanged}: it releases replies as early as that contract
 * allows, which maximizes what can be lost.
 */
final class ClientModel {
    private static final SyncState NONE = new SyncState(0, 0, Optional.empty());
    private static final String EMPTY_LOG = "";

    private final HostModel hosts;
    private final Flaw flaw;
    private final Interner<String> logs = new Interner<>();
    private final Interner<SyncState> syncStates = new Interner<>();

    ClientModel(HostModel hosts, Flaw flaw) {
        this.hosts = hosts;
        this.flaw = flaw;
    }

    /**
     * The standbys whose acknowledgements a leader waits for. Each set is a bit mask of nodes.
     *
     * @param standbys the standbys that must have an entry before it is acknowledged to clients
     * @param agreed the synchronous standbys that a quorum knows of
     * @param pending during a removal, the standbys that remain once a quorum knows the new set; all replies are
     *     blocked until then
     */
    private record SyncState(int standbys, int agreed, Optional<Integer> pending) {
        private int next() {
            return pending.orElse(standbys);
        }
    }

    private SyncState syncState(World world, int leader) {
        int id = world.get(World.SYNC_STANDBYS, leader);
        return id == 0 ? NONE : syncStates.get(id);
    }

    private void set(World world, int leader, SyncState next) {
        world.set(World.SYNC_STANDBYS, leader, next.equals(NONE) ? 0 : syncStates.intern(next));
    }

    private String log(World world, int cell) {
        int id = world.get(cell);
        return id == 0 ? EMPTY_LOG : logs.get(id);
    }

    private void set(World world, int cell, String log) {
        world.set(cell, log.isEmpty() ? 0 : logs.intern(log));
    }

    // Synchronous standbys

    boolean awaits(World world, int leader, int standby) {
        return contains(syncState(world, leader).next(), standby);
    }

    /** Starts waiting for the acknowledgements of a standby that keeps up. The leader's core must then be notified. */
    void await(World world, int leader, int standby) {
        SyncState current = syncState(world, leader);
        set(world, leader, new SyncState(current.standbys() | 1 << standby, current.agreed(), current.pending()));
    }

    /** Starts the removal of a standby that did not acknowledge in time. */
    void exclude(World world, int leader, int standby) {
        SyncState current = syncState(world, leader);
        int remaining = current.next() & current.agreed() & ~(1 << standby);
        set(world, leader, new SyncState(current.standbys(), current.agreed(), Optional.of(remaining)));
    }

    /** Returns the event that must be resent to the leader's core until it responds, if any. */
    Optional<Event> pendingEvent(World world, int leader) {
        SyncState current = syncState(world, leader);
        String acked = log(world, World.ACKED);
        boolean haveAll = nodes(current.standbys())
                .allMatch(standby -> hosts.data(world, standby).log().startsWith(acked));
        return current.pending().isPresent() || (current.standbys() != current.agreed() && haveAll)
                ? Optional.of(new Event.SyncStandbysChanged(
                        world.get(World.SERVING_EPOCH, leader), new SyncStandbys(0, names(current.next()), true)))
                : Optional.empty();
    }

    /** Handles the core's response that a quorum knows the given set of synchronous standbys. */
    void onAgreed(World world, int leader, Set<NodeId> standbys) {
        int next = syncState(world, leader).next();
        if (names(next).equals(standbys)) {
            set(world, leader, new SyncState(next, next, Optional.empty()));
        }
    }

    /** Clears the synchronous standbys after mfsmaster has stopped. */
    void onMasterStopped(World world, int leader) {
        set(world, leader, NONE);
    }

    private static boolean contains(int nodes, int node) {
        return (nodes >> node & 1) != 0;
    }

    private static IntStream nodes(int nodes) {
        return IntStream.range(0, Scenario.NODES).filter(node -> contains(nodes, node));
    }

    private static Set<NodeId> names(int nodes) {
        return nodes(nodes).mapToObj(Scenario::name).collect(Collectors.toUnmodifiableSet());
    }

    // Acknowledgements to clients

    void releaseReplies(World world) {
        for (int leader = 0; leader < Scenario.NODES; leader++) {
            SyncState current = syncState(world, leader);
            boolean mayRelease = current.pending().isEmpty() || flaw == Flaw.STANDBY_EXCLUDED_TOO_EARLY;
            if (world.isServing(leader) && mayRelease && (current.next() == 0 || world.isRunning(leader))) {
                String releasable = nodes(current.next())
                        .mapToObj(standby -> hosts.data(world, standby).log())
                        .reduce(hosts.data(world, leader).log(), ClientModel::commonPrefix);
                if (releasable.length() > log(world, World.ACKED).length()) {
                    set(world, World.ACKED, releasable);
                    set(world, World.GUARANTEED, releasable);
                }
            }
        }
    }

    /**
     * Gives up the entries that a power cut has destroyed, if all members of the in-sync set have now lost power.
     */
    void onPowerCut(World world, int node) {
        InSyncSet latest =
                InSyncSet.latest(IntStream.range(0, Scenario.NODES).mapToObj(voter -> hosts.inSync(world, voter)));
        boolean isOfLatestEpoch = latest.epoch() >= hosts.data(world, node).epoch();
        List<NodeId> members = isOfLatestEpoch ? latest.nodes() : List.of(Scenario.name(node));
        if (members.stream().allMatch(member -> world.bit(World.STALLED, World.COLD + Scenario.node(member)))) {
            set(world, World.GUARANTEED, commonPrefix(hosts.data(world, node).log(), log(world, World.GUARANTEED)));
        }
    }

    /** Checks S6 when a node starts serving. Entries that the node does not have at this point are permanently lost. */
    void onStartServing(World world, int node, boolean complete) {
        String log = hosts.data(world, node).log();
        if (!log.startsWith(log(world, World.GUARANTEED))) {
            SafetyChecker.recordViolation(world, SafetyProperty.S6);
        }
        if (complete && !log.startsWith(log(world, World.ACKED))) {
            SafetyChecker.recordViolation(world, SafetyProperty.S6_COMPLETE);
        }
        set(world, World.ACKED, commonPrefix(log, log(world, World.ACKED)));
        set(world, World.GUARANTEED, commonPrefix(log, log(world, World.GUARANTEED)));
        onMasterStopped(world, node);
    }

    private static String commonPrefix(String first, String second) {
        int length = 0;
        while (length < Math.min(first.length(), second.length()) && first.charAt(length) == second.charAt(length)) {
            length++;
        }
        return first.substring(0, length);
    }
}
