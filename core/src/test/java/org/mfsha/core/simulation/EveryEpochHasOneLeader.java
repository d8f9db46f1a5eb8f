package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.Map;
import org.mfsha.core.history.EpochRecord;

/**
 * Checks that no epoch is used by two nodes, or twice by one node. Otherwise entries of different logs would have the
 * same log position.
 */
final class EveryEpochHasOneLeader implements Invariant {
    private final Map<Long, EpochRecord> known = new HashMap<>();

    @Override
    public void onVoterStatePersisted(SimNode node) {
        node.voterState().accepted().records().forEach(record -> {
            EpochRecord first = known.putIfAbsent(record.epoch(), record);
            if (first != null && !first.equals(record)) {
                throw new Violation(
                        "S7: epoch " + record.epoch() + " has two different records: " + first + " and " + record);
            }
        });
    }
}
