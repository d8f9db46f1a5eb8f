package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.leader.changelog.ChangelogTailer;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.takeover.commands.AcceptanceCheck;
import org.mfsha.moosefs.takeover.commands.ChunkSearch;
import org.mfsha.node.status.RevertedChunks;
import org.mfsha.node.workers.Failures;

/**
 * Finds the files of the chunks whose outdated copies mfsmaster has declared current. Logs their inodes, and adds them
 * to this leader's record in the history. A chunk is recorded at once, and marked as harmless afterwards if
 * {@link AcceptanceCheck} proves that, so the report stays if this node fails during the check.
 */
public final class RevertedChunkReporter implements LeaderTask {
    private static final Logger LOG = System.getLogger(RevertedChunkReporter.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int READ_BYTES = 1 << 20;

    private final Leader serving;
    private final ChangelogTailer tailer;
    private final long firstVersion;
    private final TakeoverHistory history;
    private final Set<Long> inodes = new LinkedHashSet<>();
    private long count;
    private long harmless;
    private Optional<Instant> revertedAt = Optional.empty();

    // The log positions of the last two rounds. The older one also precedes a message that was read a little late.
    private long older;
    private long newer;

    /** The serving mfsmaster and its log. */
    public interface Leader {
        /** Returns the mfsmaster process. */
        GuardedMaster master();

        /** Returns mfsmaster's data directory. */
        Path directory();

        /** Returns the replica's changelog, followed by the segments of the leader log. */
        List<ChangelogFile> changelogs();

        /** Returns the log position. */
        Position position();

        /** Returns the lineage, whose last epoch is the one being served. */
        Lineage lineage();

        /** Returns the epoch in which this node took over. */
        long takeoverEpoch();
    }

    /** Creates the reporter for the mfsmaster whose first changelog entry has the version {@code firstVersion}. */
    public RevertedChunkReporter(Leader serving, ChangelogTailer tailer, long firstVersion, TakeoverHistory history) {
        this.serving = serving;
        this.tailer = tailer;
        this.firstVersion = firstVersion;
        this.history = history;
    }

    @Override
    public Duration begin() {
        older = firstVersion;
        newer = firstVersion;
        return INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        long position = serving.position().version();
        Set<Long> chunks = serving.master().takeRevertedChunks();
        if (!chunks.isEmpty()) {
            report(chunks, older);
        }
        older = newer;
        newer = position;
        return Optional.of(INTERVAL);
    }

    /** Reports the last chunks. */
    @Override
    public void onLeadershipEnded() {
        var _ = runRound();
    }

    private void report(Set<Long> accepted, long acceptedFrom) {
        Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
        count += accepted.size();
        record(now); // The searches can take minutes, and this node may fail meanwhile.
        Set<Long> reverted = new HashSet<>(accepted);
        for (long chunk : findHarmless(accepted, acceptedFrom)) {
            LOG.log(
                    Level.INFO,
                    "mfsmaster restored the previous version of chunk %016X after a failed request; no write is lost"
                            .formatted(chunk));
            reverted.remove(chunk);
            harmless++;
        }
        if (!reverted.isEmpty()) {
            revertedAt = Optional.of(now);
            logFiles(reverted);
        }
        record(revertedAt.orElse(now)); // A harmless acceptance does not prolong an earlier problem.
    }

    private List<Long> findHarmless(Set<Long> chunks, long acceptedFrom) {
        var _ = tailer.poll();
        var check = new AcceptanceCheck(chunks, acceptedFrom);
        long from = history.completeFrom(serving.lineage());
        try {
            for (ChangelogFile changelog : serving.changelogs()) {
                for (long next = Math.max(from, changelog.firstVersion()), end = changelog.nextVersion();
                        next < end; ) {
                    List<ChangelogEntry> entries = changelog.read(next, READ_BYTES);
                    entries.forEach(check::accept);
                    next = entries.getLast().version() + 1;
                }
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not check whether outdated chunks lack writes: {0}", Failures.message(e));
            return List.of();
        }
        return chunks.stream().filter(check::isHarmless).toList();
    }

    private void logFiles(Set<Long> chunks) {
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
            String files = search.inodesOf(chunk).stream()
                    .map(inode -> "inode " + inode)
                    .collect(Collectors.joining(", "));
            LOG.log(
                    Level.WARNING,
                    "mfsmaster accepted an outdated copy of chunk %016X; check the files: %s"
                            .formatted(chunk, files.isEmpty() ? "none was found" : files));
            inodes.addAll(search.inodesOf(chunk));
        }
    }

    private void record(Instant at) {
        var reverted = Optional.of(new RevertedChunks(count, harmless, List.copyOf(inodes), at));
        history.of(serving.takeoverEpoch())
                .ifPresent(takeover -> history.add(takeover.withOutcome(takeover.recovery(), reverted)));
    }
}
