package org.mfsha.core.protocol;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;

/**
 * The nodes that have every entry that the leader has acknowledged to clients. The leader sends the set with each lease
 * request, and voters persist it. A node may replace that leader only with the log of a member. This corresponds to
 * Kafka's in-sync replicas and Patroni's {@code /sync} key.
 *
 * @param epoch the epoch of the leader that issued the set; 0 if no leader has issued one
 * @param serial orders the sets that are issued within one epoch
 * @param position the log position that every node in the set has reached
 * @param nodes the nodes in the set, including the leader; empty if they are unknown
 * @param synchronous false with {@code SYNCHRONOUS = off}, in which case the standbys may lack the most recent entries
 */
public record InSyncSet(long epoch, long serial, Position position, List<NodeId> nodes, boolean synchronous) {
    /** The value of a voter that has received no set yet, or has lost it. */
    public static final InSyncSet UNKNOWN = new InSyncSet(0, 0, Position.NONE, List.of());

    /** Creates a set for asynchronous replication, whose nodes may lack the most recent entries. */
    public InSyncSet(long epoch, long serial, Position position, List<NodeId> nodes) {
        this(epoch, serial, position, nodes, false);
    }

    public InSyncSet {
        nodes = List.copyOf(nodes);
        if (epoch < 0 || serial < 0) {
            throw new IllegalArgumentException("invalid in-sync set: epoch " + epoch + ", serial " + serial);
        }
    }

    /** Returns the most recently issued of the given sets, or {@link #UNKNOWN} if there is none. */
    public static InSyncSet latest(Stream<InSyncSet> sets) {
        return sets.reduce(UNKNOWN, (last, set) -> set.isNewerThan(last) ? set : last);
    }

    /** Returns whether a leader has issued this set, so that it is not {@link #UNKNOWN}. */
    public boolean isIssued() {
        return epoch > 0;
    }

    /** Returns whether this set was issued after the other. */
    public boolean isNewerThan(InSyncSet other) {
        return epoch != other.epoch ? epoch > other.epoch : serial > other.serial;
    }

    /** Returns whether the node is in the set, or may be because the nodes are unknown. */
    public boolean mayContain(NodeId node) {
        return nodes.isEmpty() || nodes.contains(node);
    }

    /** Returns whether a node other than the leader has every entry acknowledged to clients. */
    public boolean hasSynchronousStandby() {
        return synchronous && nodes.size() > 1;
    }

    /** Returns the node names as text, for example "a, b". */
    public String names() {
        return nodes.stream().map(NodeId::name).collect(Collectors.joining(", "));
    }
}
