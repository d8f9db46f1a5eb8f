package org.mfsha.cli.undelete;

import java.io.IOException;
import java.util.Set;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.undelete.History;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.archive.Timestamps;
import org.mfsha.node.archive.TrialRestore;
import org.mfsha.node.storage.progress.Progress;

/** Provides the newest range of a timeline. Not thread-safe. */
public final class ArchivedHistory implements History {
    private final Timeline timeline;
    private final Timeline.RestorableRange range;
    private final TrialRestore trial;
    private final Set<Long> skipped;
    private final Progress progress;

    /**
     * @param skipped the versions of the entries that mfsmaster cannot replay
     * @throws IOException if nothing can be restored from the timeline
     */
    public ArchivedHistory(Timeline timeline, TrialRestore trial, Set<Long> skipped, Progress progress)
            throws IOException {
        if (timeline.checkpoints().isEmpty()) {
            throw timeline.notRestorable("the removed tree");
        }
        this.timeline = timeline;
        this.range = timeline.restorableRanges().getLast();
        this.trial = trial;
        this.skipped = Set.copyOf(skipped);
        this.progress = progress;
    }

    /**
     * Returns the version at the end of a second.
     *
     * @throws IOException if entries are missing between that time and the present, for example after a rollback
     */
    public long versionAt(long seconds) throws IOException {
        long version = timeline.versionAt(seconds);
        if (version < range.first()) {
            throw new IOException("this host's archive is complete only since " + Timestamps.format(range.from()));
        }
        return version;
    }

    @Override
    public long first() {
        return range.first();
    }

    @Override
    public long end() {
        return range.last();
    }

    @Override
    public void read(long from, long until, Visitor visitor) throws IOException {
        for (Timeline.Slice slice : timeline.slices(from, until)) {
            slice.segment().read(slice.from(), slice.until(), entry -> {
                visitor.visit(entry);
                return true;
            });
        }
    }

    @Override
    public MetadataFile metadataAt(long version) throws IOException, InterruptedException {
        return trial.restore(timeline, version, skipped, progress);
    }
}
