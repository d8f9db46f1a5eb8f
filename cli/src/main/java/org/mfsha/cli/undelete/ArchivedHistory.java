package org.mfsha.cli.undelete;

import java.io.IOException;
import java.nio.file.Path;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.undelete.History;
import org.mfsha.node.archive.Restorer;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.archive.Timestamps;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.progress.Progress;

/** Provides the newest range of a timeline. Closing it deletes the metadata that it has restored. Not thread-safe. */
public final class ArchivedHistory implements History, AutoCloseable {
    private final Timeline timeline;
    private final Timeline.RestorableRange range;
    private final Restorer restorer;
    private final Path workDirectory;

    /** @throws IOException if nothing can be restored from the timeline */
    public ArchivedHistory(Timeline timeline, MasterFiles master, Progress progress) throws IOException {
        if (timeline.checkpoints().isEmpty()) {
            throw timeline.notRestorable("the removed tree");
        }
        this.timeline = timeline;
        this.range = timeline.restorableRanges().getLast();
        this.restorer = new Restorer(master, _ -> {}, progress);
        this.workDirectory = workDirectory(master);
    }

    /** Returns the directory that holds the earlier metadata. */
    public static Path workDirectory(MasterFiles master) {
        return master.dataPath().resolve("run/undelete");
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
        return restorer.restoreInDataPath(timeline, _ -> version, workDirectory);
    }

    @Override
    public void close() throws IOException {
        FileTrees.delete(workDirectory);
    }
}
