package org.mfsha.moosefs.takeover.clients;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.files.ChangelogEntry;

/**
 * Keeps the last changelog entries in fixed arrays. As objects, they would survive several garbage collections each,
 * which slows a busy standby down. Not thread-safe.
 */
final class EntryRing {
    private static final int ENTRIES = ChangeHistory.CAPACITY;

    /** Exceeds the longest entry. If the entries have over 128 characters on average, fewer of them are kept. */
    private static final int TEXT_BYTES = 128 * ENTRIES;

    private final byte[] texts = new byte[TEXT_BYTES];
    private final long[] versions = new long[ENTRIES];
    private final long[] times = new long[ENTRIES];
    private final int[] lengths = new int[ENTRIES];

    /** The positions of the texts. Like {@link #end}, they keep growing when the array wraps around. */
    private final long[] starts = new long[ENTRIES];

    private long end;
    private long count;

    /** Adds an entry with a time, which must not decrease. */
    void add(ChangelogEntry entry, long time) {
        byte[] text = entry.text().getBytes(StandardCharsets.ISO_8859_1);
        if (end % TEXT_BYTES + text.length > TEXT_BYTES) {
            end += TEXT_BYTES - end % TEXT_BYTES;
        }
        System.arraycopy(text, 0, texts, (int) (end % TEXT_BYTES), text.length);
        int slot = (int) (count++ % ENTRIES);
        versions[slot] = entry.version();
        times[slot] = time;
        starts[slot] = end;
        lengths[slot] = text.length;
        end += text.length;
    }

    /** Returns the entries from the newest on, without a gap, for as long as their times pass the test. */
    List<ChangelogEntry> newestFirst(LongPredicate isRecent) {
        List<ChangelogEntry> entries = new ArrayList<>();
        for (long number = count - 1; number >= Math.max(0, count - ENTRIES); number--) {
            int slot = (int) (number % ENTRIES);
            if (end - starts[slot] > TEXT_BYTES || !isRecent.test(times[slot])) {
                break;
            }
            int offset = (int) (starts[slot] % TEXT_BYTES);
            entries.add(new ChangelogEntry(
                    versions[slot], new String(texts, offset, lengths[slot], StandardCharsets.ISO_8859_1)));
        }
        return entries;
    }
}
