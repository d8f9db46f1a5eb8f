package org.mfsha.core.search;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Assigns consecutive IDs to values, starting at 1. Equal values get the same ID. Not thread-safe. */
final class Interner<T> {
    private final Map<T, Integer> ids = new HashMap<>();
    private final List<T> values = new ArrayList<>();

    int intern(T value) {
        return ids.computeIfAbsent(value, added -> {
            values.add(added);
            return values.size();
        });
    }

    T get(int id) {
        return values.get(id - 1);
    }

    int size() {
        return values.size();
    }
}
