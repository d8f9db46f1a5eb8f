package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.status.RevertedChunks;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.takeover.commands.ChunkSearch;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Finds the files of the chunks whose outdated copies mfsmaster has declared current. Logs their paths, and adds them
 * to this leader's record in the history. {@link #runUntil} needs a dedicated thread.
 */
final class RevertedChunkReporter {
    private static final Logger LOG = System.getLogger(RevertedChunkReporter.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    private final ActiveMaster serving;
    private final VirtualIp virtualIp;
    private final TakeoverHistory history;
    private final Set<Long> inodes = new LinkedHashSet<>();
    private long count;

    RevertedChunkReporter(ActiveMaster serving, VirtualIp virtualIp, TakeoverHistory history) {
        this.serving = serving;
        this.virtualIp = virtualIp;
        this.history = history;
    }

    /** Runs until the latch is released, and then reports the last chunks. */
    void runUntil(CountDownLatch closed) throws InterruptedException {
        for (boolean last = false; !last; ) {
            last = closed.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            Set<Long> chunks = serving.master().takeRevertedChunks();
            if (!chunks.isEmpty()) {
                report(chunks);
            }
        }
    }

    private void report(Set<Long> chunks) {
        count += chunks.size();
        record(); // The search can take minutes, and this node may fail meanwhile.
        var search = new ChunkSearch(chunks);
        try {
            for (ChangelogFile changelog : serving.changelogs()) {
                search.read(changelog);
            }
            FileChunks.read(MetadataFile.open(serving.directory().resolve(ReplicaDir.CHECKPOINT_NAME)), search);
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not find all files that have outdated chunks: {0}", e.getMessage());
        }
        for (long chunk : chunks) {
            List<String> files =
                    search.inodesOf(chunk).stream().map(this::describe).toList();
            LOG.log(
                    Level.WARNING,
                    "mfsmaster accepted an outdated copy of chunk %016X; check the files %s".formatted(chunk, files));
            inodes.addAll(search.inodesOf(chunk));
        }
        record();
    }

    private void record() {
        var reverted = Optional.of(
                new RevertedChunks(count, List.copyOf(inodes), Instant.ofEpochMilli(System.currentTimeMillis())));
        history.of(serving.takeoverEpoch())
                .ifPresent(takeover -> history.add(takeover.withOutcome(takeover.recovery(), reverted)));
    }

    private String describe(long inode) {
        try (MasterProbe master = virtualIp.probeMaster(REQUEST_TIMEOUT)) {
            return Printable.of(master.path(inode)) + " (inode " + inode + ")";
        } catch (IOException e) {
            return "inode " + inode + " (no path: " + e.getMessage() + ")";
        }
    }
}
