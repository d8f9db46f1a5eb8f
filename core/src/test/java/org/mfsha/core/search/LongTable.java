package org.mfsha.core.search;

import java.util.Arrays;

/**
 * A hash map from positive {@code long} keys to positive {@code int} values, with open addressing and without boxing.
 * Not thread-safe.
 */
final class LongTable {
    /** The value that {@link #get} returns for a missing key. */
    static final int NONE = 0;

    private long[] keys = new long[1 << 16];
    private int[] values = new int[1 << 16];
    private int size;

    int get(long key) {
        return values[slot(key)];
    }

    void put(long key, int value) {
        if (size * 2 > keys.length) {
            grow();
        }
        int slot = slot(key);
        size += keys[slot] == 0 ? 1 : 0;
        keys[slot] = key;
        values[slot] = value;
    }

    private int slot(long key) {
        int mask = keys.length - 1;
        long mixed = key * 0x9E3779B97F4A7C15L;
        int slot = (int) (mixed >>> 32) & mask;
        while (keys[slot] != 0 && keys[slot] != key) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private void grow() {
        long[] oldKeys = keys;
        int[] oldValues = values;
        keys = new long[oldKeys.length * 2];
        values = new int[oldKeys.length * 2];
        for (int i = 0; i < oldKeys.length; i++) {
            if (oldKeys[i] != 0) {
                int slot = slot(oldKeys[i]);
                keys[slot] = oldKeys[i];
                values[slot] = oldValues[i];
            }
        }
        Arrays.fill(oldKeys, 0);
    }
}
