package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.status.StateFormat;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Counts the takeovers up to an epoch, so that the metrics do not fall when the history forgets some. Immutable.
 *
 * @param epoch the highest epoch that the history has forgotten; 0 if it is complete
 */
record TakeoverTotals(long epoch, Map<String, Long> byReason) {
    private static final Logger LOG = System.getLogger(TakeoverTotals.class.getName());
    private static final StateFormat<TakeoverTotals> FORMAT =
            new StateFormat<>("mfsha history-totals 1", TakeoverTotals.class);

    TakeoverTotals {
        byReason = Map.copyOf(byReason);
    }

    /** Loads the totals. A damaged file is only logged. */
    static TakeoverTotals load(Path file) {
        try {
            List<TakeoverTotals> stored = FORMAT.read(file);
            if (!stored.isEmpty()) {
                return stored.getFirst();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read {0}, so old takeovers are not counted: {1}", file, e.getMessage());
        }
        return new TakeoverTotals(0, Map.of());
    }

    void save(Path file) throws IOException {
        DurableFile.write(file, FORMAT.lines(List.of(this)));
    }

    /** Returns totals that also count the given takeovers up to a later epoch. */
    TakeoverTotals upTo(long laterEpoch, Collection<TakeoverRecord> takeovers) {
        Map<String, Long> counts = new TreeMap<>(byReason);
        for (TakeoverRecord takeover : takeovers) {
            if (takeover.epoch() > epoch
                    && takeover.epoch() <= laterEpoch
                    && !takeover.reason().isEmpty()) {
                counts.merge(takeover.reason(), 1L, Long::sum);
            }
        }
        return new TakeoverTotals(Math.max(epoch, laterEpoch), counts);
    }
}
