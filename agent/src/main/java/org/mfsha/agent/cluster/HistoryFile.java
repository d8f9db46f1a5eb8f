package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.mfsha.node.status.RecordFile;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.workers.Workers;

/** Stores a {@link TakeoverHistory} on disk, and keeps it within the {@link HistoryBounds}. Thread-safe. */
final class HistoryFile {
    private static final Logger LOG = System.getLogger(HistoryFile.class.getName());

    private final Path path;
    private final Path totalsPath;
    private final RecordFile<TakeoverRecord> file;
    private final TakeoverHistory history;
    private final LostChangeStore losses;

    @GuardedBy("this")
    private boolean hasUnreadPart;

    HistoryFile(Path dataPath, TakeoverHistory history, LostChangeStore losses) {
        this.path = dataPath.resolve("history.jsonl");
        this.totalsPath = dataPath.resolve("history-totals");
        this.file = new RecordFile<>(path, TakeoverRecord.class);
        this.history = history;
        this.losses = losses;
    }

    /** Reads the files into the history, and shortens it if necessary. Damage is only logged. */
    synchronized void load() {
        history.load(TakeoverTotals.load(totalsPath));
        hasUnreadPart = !file.read(history::load);
        shortenIfDue();
    }

    /** Stores the present record of an epoch. Waits neither for an fsync nor for the shortening. */
    void update(long epoch) {
        append(epoch);
        if (isTooLong()) {
            Workers.startVirtual("shorten-history", this::shortenIfDue);
        }
    }

    private void append(long epoch) {
        synchronized (file) {
            history.of(epoch).ifPresent(latest -> {
                var _ = file.append(latest);
            });
        }
    }

    private boolean isTooLong() {
        return history.size() >= HistoryBounds.MAX_TAKEOVERS || file.size() >= HistoryBounds.MAX_FILE_BYTES;
    }

    /** Forgets takeovers if the history has reached a limit. Waits for the disk. A failure is logged. */
    synchronized void shortenIfDue() {
        try {
            if (isTooLong()) {
                shorten();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not shorten the history in {0}: {1}", path, e.getMessage());
        }
    }

    /** A crash between two steps loses nothing, because the next attempt repeats them with the same result. */
    @GuardedBy("this")
    private void shorten() throws IOException {
        if (hasUnreadPart) {
            losses.keepUnread(path);
        }
        List<TakeoverRecord> forgotten = HistoryBounds.toForget(history.all());
        for (TakeoverRecord takeover : forgotten) {
            if (takeover.lostCount() > 0) {
                losses.keep(takeover);
            }
        }
        history.forget(forgotten).save(totalsPath);
        List<TakeoverRecord> kept = history.all();
        file.replace(kept);
        hasUnreadPart = false;
        Set<TakeoverRecord> written = Set.copyOf(kept);
        history.all().stream() // Records that have changed meanwhile may be only in the replaced file.
                .filter(takeover -> !written.contains(takeover))
                .forEach(takeover -> append(takeover.epoch()));
    }
}
