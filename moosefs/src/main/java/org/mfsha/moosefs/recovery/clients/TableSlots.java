package org.mfsha.moosefs.recovery.clients;

/** Estimates the memory of a connection's arrays of table slots, which grow with the entries but never shrink. */
public final class TableSlots {
    private static final int BYTES_PER_SLOT = 12;

    /** A hash table holds so many entries before it first grows. They count as part of an idle connection. */
    private static final int INITIAL_ENTRIES = 12;

    private int peakEntries = INITIAL_ENTRIES;

    /** Creates the estimate for empty tables. */
    public TableSlots() {}

    /** Records the current number of entries. */
    public void holds(int entries) {
        peakEntries = Math.max(peakEntries, entries);
    }

    /** Returns the memory that the arrays have gained, in bytes. */
    public int bytes() {
        return (peakEntries - INITIAL_ENTRIES) * BYTES_PER_SLOT;
    }
}
