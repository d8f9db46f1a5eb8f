package org.mfsha.core.search;

import java.util.HashMap;
import java.util.Map;
import org.mfsha.core.history.Position;

/** The log positions that voters actually reported when they promised an epoch. Immutable. */
record Votes(long epoch, Map<Integer, Position> positions) {
    Votes {
        positions = Map.copyOf(positions);
    }

    /** Returns these votes with one more promise. Promises for a different epoch are dropped. */
    Votes with(long promised, int voter, Position position) {
        Map<Integer, Position> updated = promised == epoch ? new HashMap<>(positions) : new HashMap<>();
        updated.merge(voter, position, (old, recent) -> recent.isBehind(old) ? old : recent);
        return new Votes(promised, updated);
    }
}
