package org.mfsha.lab.load;

import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.mfsha.lab.load.FsxRanges.Range;

/** Remembers the last operations on an {@link FsxFile}, with times of day as in the daemons' logs. Not thread-safe. */
final class FsxLog {
    private static final int MAX_ENTRIES = 500;
    private static final int SHOWN_CHANGES = 4;
    private static final int SHOWN_OTHERS = 3;

    private final Deque<Entry> entries = new ArrayDeque<>();

    private record Entry(LocalTime time, String operation, Range range, boolean isChange) {
        @Override
        public String toString() {
            return time + " " + operation + (isChange ? " [" + range.start() + ", " + range.end() + ")" : "");
        }
    }

    /** Records the start of an operation that changes a range. */
    void add(String operation, Range range) {
        add(new Entry(now(), operation, range, true));
    }

    /** Records the start of an operation that changes no data. */
    void addForWholeFile(String operation) {
        add(new Entry(now(), operation, FsxRanges.from(0), false));
    }

    private void add(Entry entry) {
        if (entries.size() == MAX_ENTRIES) {
            entries.removeFirst();
        }
        entries.addLast(entry);
    }

    /** Describes the last changes at an offset, and the last other operations, oldest first. */
    String at(long offset) {
        Deque<Entry> shown = new ArrayDeque<>();
        int changes = 0;
        int others = 0;
        for (Entry entry : entries.reversed()) {
            if (entry.range().contains(offset)
                    && (entry.isChange() ? changes++ < SHOWN_CHANGES : others++ < SHOWN_OTHERS)) {
                shown.addFirst(entry);
            }
        }
        return List.copyOf(shown) + ", reported at " + now();
    }

    private static LocalTime now() {
        return LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.MILLIS);
    }
}
