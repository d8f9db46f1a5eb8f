package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.Map;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * Checks S4 and S6 for external election: a node that starts serving has all entries of every node that it can reach,
 * including former masters. Entries that a later epoch of its lineage has discarded are exempt.
 */
final class NoReachablePeerIsAhead implements Invariant {
    private static final long MIN_CONNECTED_TIME = 300 * SeededRandom.MILLI;

    private final Simulation world;
    private final StartedEpochs startedEpochs = new StartedEpochs();
    private final Map<SimNode, Long> lastAppendAt = new HashMap<>();

    NoReachablePeerIsAhead(Simulation world) {
        this.world = world;
    }

    @Override
    public void onReplicated(SimNode node) {
        lastAppendAt.put(node, world.time().now());
    }

    /** Counts fetched entries as recently appended, too: they may come from a node that the new master cannot reach. */
    @Override
    public void onCaughtUp(SimNode node) {
        onReplicated(node);
    }

    /**
     * Exempts entries that a master creates while a master of a later epoch is listening. No node waits for these
     * entries when the older master stops.
     */
    @Override
    public void onClientRequest(SimNode node) {
        boolean laterMasterExists = world.nodes().stream()
                .anyMatch(other -> other.service().isListening()
                        && other.service().epoch() > node.service().epoch());
        if (laterMasterExists) {
            lastAppendAt.put(node, world.time().now());
        }
    }

    @Override
    public void onEpochStarted(long epoch) {
        startedEpochs.add(epoch);
    }

    @Override
    public void onEpochFailed(long epoch) {
        startedEpochs.remove(epoch);
    }

    @Override
    public void onServiceStarted(SimNode node) {
        SimChangelog local = node.runtime().replica().orElseThrow().log();
        for (SimNode other : world.nodes()) {
            boolean couldReportAllEntries = other != node
                    && world.areConnectedFor(node, other, MIN_CONNECTED_TIME)
                    && world.time().now() - lastAppendAt.getOrDefault(other, 0L) >= MIN_CONNECTED_TIME;
            if (couldReportAllEntries) {
                other.runtime().replica().ifPresent(replica -> compare(node, local, other, replica));
            }
        }
    }

    private void compare(SimNode node, SimChangelog local, SimNode other, SimReplica replica) {
        int common = local.commonPrefixLength(replica.log());
        if (common < replica.log().size() && !isSuperseded(node, other, replica)) {
            throw new Violation("S4: " + node.id() + " starts serving epoch "
                    + node.service().epoch() + " with " + common + " of the "
                    + replica.log().size() + " entries that "
                    + other.id() + " has, at " + replica.position());
        }
    }

    /**
     * Returns whether a lineage known to both nodes has discarded the other node's extra entries. If the nodes have no
     * lineage in common, returns whether the new master's history is at least as long.
     */
    private boolean isSuperseded(SimNode node, SimNode other, SimReplica remote) {
        Lineage lineage = node.voterState().accepted();
        Lineage before = lineage.withoutLast();
        if (before.contains(remote.epoch())) {
            return startedEpochs.supersedes(remote.position(), before);
        }
        Lineage known = other.voterState().accepted();
        return known.contains(before.epoch())
                || (known.epoch() > remote.epoch() && before.contains(known.epoch()))
                || lineage.firstVersionOf(lineage.epoch()) >= validEndVersion(node, remote.position());
    }

    /**
     * Returns the version up to which the data at this position is still valid. The lineage of a third node, or of the
     * holder itself, may have discarded its last entries.
     */
    private long validEndVersion(SimNode node, Position data) {
        return world.nodes().stream()
                .filter(third -> world.areConnectedFor(node, third, MIN_CONNECTED_TIME))
                .map(third -> third.voterState().accepted())
                .filter(history -> startedEpochs.supersedes(data, history))
                .flatMap(history -> history.records().stream())
                .filter(record -> record.epoch() > data.epoch())
                .mapToLong(EpochRecord::firstVersion)
                .reduce(data.version(), Math::min);
    }
}
