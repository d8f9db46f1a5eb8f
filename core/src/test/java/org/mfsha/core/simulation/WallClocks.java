package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.ClockOffsets;

/**
 * Models the hosts' wall clocks, which {@link ClockOffsets} judges.
 *
 * <p>The core never reads a wall clock. It only sees nodes that keep replicating and voting but stop being hot at
 * arbitrary times.
 */
final class WallClocks {
    /** The default of MAX_CLOCK_OFFSET_SECONDS. */
    private static final long MAX_OFFSET_SECONDS = 30;

    private static final List<Long> OFFSETS_SECONDS = List.of(0L, 0L, 0L, -20L, 20L, -40L, -86_400L, 86_400L);

    private final Simulation world;
    private final Map<NodeId, Long> offsets = new HashMap<>();
    private Optional<NodeId> lastLeader = Optional.empty();
    /** The clock offset that the last leader had while it was serving. */
    private long reference;

    WallClocks(Simulation world) {
        this.world = world;
    }

    /** Steps the clock of a host to a random offset. Returns whether it is a candidate. */
    boolean step(SimNode node) {
        change(() -> {
            world.nodes().forEach(each -> offsets.putIfAbsent(each.id(), 0L));
            offsets.put(node.id(), world.random().oneOf(OFFSETS_SECONDS));
            if (lastLeader.equals(Optional.of(node.id())) && node.isUp()) {
                reference = offset(node);
            }
        });
        return node.isCandidate();
    }

    void onServiceStarted(SimNode leader) {
        change(() -> {
            lastLeader = Optional.of(leader.id());
            reference = offset(leader);
        });
    }

    /**
     * Models an operator who corrects all clocks.
     */
    void heal() {
        change(() -> {
            offsets.clear();
            reference = 0;
        });
    }

    /** Returns whether the node's clock offset prevents it from taking over. */
    boolean excludes(SimNode node) {
        return !offsets.isEmpty() && offsetsOf(node).isUnsafe(TimeUnit.SECONDS.toMillis(MAX_OFFSET_SECONDS));
    }

    /** Returns whether the node's clock is wrong enough to prefer other nodes. */
    boolean degrades(SimNode node) {
        return !offsets.isEmpty() && offsetsOf(node).isWrong(TimeUnit.SECONDS.toMillis(2));
    }

    private ClockOffsets offsetsOf(SimNode node) {
        return new ClockOffsets(
                offsets.entrySet().stream()
                        .filter(other -> !other.getKey().equals(node.id()))
                        .collect(Collectors.toMap(
                                Map.Entry::getKey,
                                other -> TimeUnit.SECONDS.toMillis(offset(node) - other.getValue()))),
                lastLeader.map(_ -> TimeUnit.SECONDS.toMillis(offset(node) - reference)));
    }

    private long offset(SimNode node) {
        return offsets.getOrDefault(node.id(), 0L);
    }

    private void change(Runnable change) {
        List<SimNode> before = world.nodes().stream().filter(this::degrades).toList();
        change.run();
        world.nodes().stream()
                .filter(node -> degrades(node) || before.contains(node))
                .toList()
                .forEach(node -> node.runtime().reportStatus());
    }
}
