package org.mfsha.agent.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.peer.PeerStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.linux.BootClock;

/** What the other nodes told of themselves, and when. Thread-safe. */
public final class PeerBoard {
    /** After so long without a word a node counts as unreachable: three missed words and a bit. */
    static final long SILENCE_NANOS = 2_000_000_000L;

    private final Map<NodeId, Heard> heard = new HashMap<>();
    private final Map<NodeId, PeerClock> clocks = new HashMap<>();
    private Optional<PeerStatus> latestLeader = Optional.empty();

    /**
     * A node's latest word.
     *
     * @param session number of its start
     * @param status what it said
     * @param atNanos when, on the boot clock
     * @param skewMillis how far its wall clock was ahead of this node's
     * @param sameRules whether it goes by the same rules of the election
     */
    public record Heard(long session, PeerStatus status, long atNanos, long skewMillis, boolean sameRules) {
        public long ageMillis() {
            return (BootClock.nanos() - atNanos) / 1_000_000;
        }

        public boolean isReachable() {
            return BootClock.nanos() - atNanos < SILENCE_NANOS;
        }
    }

    public synchronized void accept(NodeId node, long session, PeerStatus status, boolean sameRules) {
        boolean newer =
                latestLeader.filter(known -> known.epoch() > status.epoch()).isEmpty();
        if (newer && status.role().equals(Role.LEADER.word())) {
            latestLeader = Optional.of(status);
        }
        // Only while it leads: after a reboot its clock may be wrong, and has dated nothing.
        if (status.role().equals(Role.LEADER.word())) {
            long bootMillis = BootClock.nanos() / 1_000_000;
            clocks.computeIfAbsent(node, _ -> new PeerClock(status.wallMillis(), bootMillis))
                    .sample(status.wallMillis(), bootMillis);
        }
        long skewMillis = status.wallMillis() - System.currentTimeMillis();
        heard.put(node, new Heard(session, status, BootClock.nanos(), skewMillis, sameRules));
    }

    /** How far this host's wall clock is ahead of the clock with which a node has led, in milliseconds; empty if unknown. */
    public synchronized Optional<Long> clockOffsetFrom(NodeId node) {
        return Optional.ofNullable(clocks.get(node))
                .map(clock -> System.currentTimeMillis() - clock.wallAt(BootClock.nanos() / 1_000_000));
    }

    public synchronized Optional<Heard> of(NodeId node) {
        return Optional.ofNullable(heard.get(node));
    }

    /** The latest words of nodes that can be reached. */
    public synchronized List<PeerStatus> reachable() {
        return heard.values().stream()
                .filter(Heard::isReachable)
                .map(Heard::status)
                .toList();
    }

    /** Nodes that can be reached and go by other rules of the election. */
    public synchronized List<NodeId> dissenters() {
        return heard.entrySet().stream()
                .filter(word ->
                        word.getValue().isReachable() && !word.getValue().sameRules())
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparing(NodeId::name))
                .toList();
    }

    /** How far a node that leads and can be reached says it is. */
    public synchronized Optional<Position> leaderPosition() {
        return reachable().stream()
                .filter(status -> status.role().equals(Role.LEADER.word()))
                .map(PeerStatus::position)
                .max(Position::compareTo);
    }

    /** Whether a node that leads and can be reached has the shared address, and a link there. */
    public boolean hasLeaderWithAddress() {
        return reachable().stream()
                .anyMatch(status -> status.role().equals(Role.LEADER.word()) && status.holdsAddress());
    }

    /** Whether a node that can be reached could take over. */
    public boolean isSomebodyHot() {
        return reachable().stream().anyMatch(PeerStatus::hot);
    }

    /** The latest epoch in which any node has said that it serves; 0 before that. */
    public long latestServedEpoch() {
        return latestLeader().map(leader -> leader.position().epoch()).orElse(0L);
    }

    /** Identity of the metadata that the latest leader serves; empty while that is not known. */
    public Optional<Long> leaderMetadataId() {
        return latestLeader().map(PeerStatus::metadataId).filter(id -> id != 0);
    }

    /**
     * What the mfsmaster of a leader says its version is. A new leader has said so as a standby; one whose agent was restarted says
     * nothing until it has a standby again.
     */
    public Optional<String> masterVersion(NodeId leader) {
        return of(leader)
                .map(word -> word.status().masterVersion())
                .filter(told -> !told.isEmpty())
                .or(() -> latestLeader().map(PeerStatus::masterVersion));
    }

    /** What the latest leader that was ever heard said last as a leader. */
    public synchronized Optional<PeerStatus> latestLeader() {
        return latestLeader;
    }

    /** The node that has a hardware address; empty when none has told so. */
    public synchronized Optional<String> nameOf(String hardwareAddress) {
        return heard.entrySet().stream()
                .filter(word -> word.getValue().status().hardwareAddress().equals(hardwareAddress))
                .map(word -> word.getKey().name())
                .findFirst();
    }
}
