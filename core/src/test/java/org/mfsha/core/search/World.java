package org.mfsha.core.search;

import java.util.Arrays;

/**
 * The global state of the search: three nodes and the messages between them, encoded as {@link Interner} IDs in an
 * array of cells. It contains no absolute time; all times are relative to now. An instance must not be modified after
 * it has been passed on.
 */
final class World {
    /** Per node: the ID of its state, or 0 if its agent is down. */
    static final int NODE_STATE = 0;

    /** Per node: the voter state that it persisted last. {@link #PREVIOUS_DISK} holds the previous one. */
    static final int DISK = 3;

    static final int PREVIOUS_DISK = 6;

    /** Per node: the in-sync set on its disk. */
    static final int IN_SYNC = 9;

    /** Per candidate: its replica. */
    static final int DATA = 12;

    /** Per candidate: the remaining time for which the guard lets it serve, in nanoseconds; 0 if it is not serving. */
    static final int GUARD = 15;

    /** Per candidate: the epoch in which it serves. */
    static final int SERVING_EPOCH = 18;

    /** Per candidate: the leader that it follows, and that leader's epoch. */
    static final int FOLLOWS = 21;

    /** Per candidate: the fetch in progress; 0 for none. */
    static final int FETCH = 24;

    /** Per candidate: the log positions reported in the promises that it has received; 0 for none. */
    static final int VOTES = 27;

    /** Per candidate: the standbys that must have an entry before it is acknowledged to clients; 0 for none. */
    static final int SYNC_STANDBYS = 30;

    /** The entries that have been acknowledged to clients. */
    static final int ACKED = 33;

    /** The acknowledged entries that must survive a takeover: all, unless their leader has lost power since. */
    static final int GUARANTEED = 34;

    /** One bit per node whose agent is stalled and, from bit 4 on, one bit per node whose timer is due. */
    static final int STALLED = 35;

    /** The number of occurrences of each fault: two cells, each with eight counters of four bits. */
    static final int FAULT_COUNTS = 36;

    /**
     * Two bits per served epoch for its leader and, from bit 16 on, one bit per epoch in which an entry was written.
     */
    static final int SERVED = 38;

    /** The ID of the violated safety property; 0 for none. */
    static final int VIOLATION = 39;

    /** The offset, in the cell {@link #STALLED}, of one bit per candidate that is loading its replica. */
    static final int LOADING = 8;

    /** The offset, in the cell {@link #STALLED}, of one bit per node whose disk does not store in-sync sets. */
    static final int SLOW_DISK = 12;

    /** The offset, in the cell {@link #STALLED}, of one bit per candidate that has lost power and not caught up. */
    static final int COLD = 16;

    /** The offset of the timer bits in the cell {@link #STALLED}. */
    static final int DUE = 4;

    private static final int CELLS = 40;
    private static final int COUNTER_BITS = 4;
    private static final int COUNTERS_PER_CELL = 8;
    private static final int COUNTER_MASK = (1 << COUNTER_BITS) - 1;

    private final int[] cells;
    private int[] inFlight;
    private int[] delayed;

    World() {
        this(new int[CELLS], new int[0], new int[0]);
    }

    private World(int[] cells, int[] inFlight, int[] delayed) {
        this.cells = cells;
        this.inFlight = inFlight;
        this.delayed = delayed;
    }

    World copy() {
        return new World(cells.clone(), inFlight, delayed);
    }

    int get(int cell) {
        return cells[cell];
    }

    int get(int cell, int node) {
        return cells[cell + node];
    }

    void set(int cell, int value) {
        cells[cell] = value;
    }

    void set(int cell, int node, int value) {
        cells[cell + node] = value;
    }

    boolean isUp(int node) {
        return cells[NODE_STATE + node] != 0;
    }

    /** Returns whether the node's agent is up and not stalled. */
    boolean isRunning(int node) {
        return isUp(node) && !bit(STALLED, node);
    }

    boolean isServing(int node) {
        return cells[GUARD + node] > 0;
    }

    boolean bit(int cell, int bit) {
        return ((cells[cell] >> bit) & 1) != 0;
    }

    void setBit(int cell, int bit, boolean value) {
        cells[cell] = value ? cells[cell] | (1 << bit) : cells[cell] & ~(1 << bit);
    }

    int faultCount(Fault fault) {
        return (cells[FAULT_COUNTS + fault.index() / COUNTERS_PER_CELL] >> shift(fault)) & COUNTER_MASK;
    }

    void countFault(Fault fault) {
        cells[FAULT_COUNTS + fault.index() / COUNTERS_PER_CELL] += 1 << shift(fault);
    }

    private static int shift(Fault fault) {
        return COUNTER_BITS * (fault.index() % COUNTERS_PER_CELL);
    }

    /** Returns the messages that are lost unless they arrive within the current time unit, in the order of sending. */
    int[] inFlight() {
        return inFlight;
    }

    /** Returns the delayed messages, sorted by ID. */
    int[] delayed() {
        return delayed;
    }

    void setInFlight(int[] envelopes) {
        inFlight = envelopes;
    }

    void setDelayed(int[] envelopes) {
        delayed = envelopes;
    }

    /** Returns the complete encoding of this state, which determines all its successors. */
    int[] content() {
        int[] all = Arrays.copyOf(cells, CELLS + 1 + inFlight.length + delayed.length);
        all[CELLS] = inFlight.length;
        System.arraycopy(inFlight, 0, all, CELLS + 1, inFlight.length);
        System.arraycopy(delayed, 0, all, CELLS + 1 + inFlight.length, delayed.length);
        return all;
    }

    /** Returns a sorted set of IDs with the given ID added. */
    static int[] with(int[] sorted, int id) {
        int index = Arrays.binarySearch(sorted, id);
        if (index >= 0) {
            return sorted;
        }
        int[] extended = new int[sorted.length + 1];
        System.arraycopy(sorted, 0, extended, 0, -index - 1);
        extended[-index - 1] = id;
        System.arraycopy(sorted, -index - 1, extended, -index, sorted.length + index + 1);
        return extended;
    }

    /** Returns a sequence of distinct IDs with the given ID appended, unless it is already present. */
    static int[] followedBy(int[] sequence, int id) {
        if (Arrays.stream(sequence).anyMatch(other -> other == id)) {
            return sequence;
        }
        int[] extended = Arrays.copyOf(sequence, sequence.length + 1);
        extended[sequence.length] = id;
        return extended;
    }

    static int[] without(int[] sorted, int id) {
        return Arrays.stream(sorted).filter(other -> other != id).toArray();
    }
}
