package org.mfsha.agent.leader.changelog;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.agent.master.standby.ChangelogSink;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.SegmentedChangelog;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * The leader log: the agent's copy of the changelog entries that the local mfsmaster produces while it serves.
 *
 * <p>A disk error, or a disk that stays full for longer than mfsmaster keeps entries in memory, leaves a gap in the
 * log. Appending continues after a gap, because later entries are still useful. The gap is reported as a problem until
 * the missing entries are no longer needed. Thread-safe.
 */
public final class LeaderLog implements ChangelogSink {
    private static final Logger LOG = System.getLogger(LeaderLog.class.getName());

    private final SegmentedChangelog segments;
    private final Consumer<ChangelogEntry> observer;
    private volatile Optional<String> failure = Optional.empty();
    private volatile long gapBeforeVersion;

    /** Creates the log, which appends to the given segments, and passes each entry to the observer. */
    public LeaderLog(SegmentedChangelog segments, Consumer<ChangelogEntry> observer) {
        this.observer = observer;
        this.segments = segments;
    }

    @Override
    public long nextVersion() {
        return segments.nextVersion();
    }

    @Override
    public ChangelogFile.AppendResult append(ChangelogEntry line) throws IOException {
        observer.accept(line);
        try {
            ChangelogFile.AppendResult outcome = segments.append(line);
            if (outcome instanceof ChangelogFile.AppendResult.Gap(long expected)) {
                segments.skipTo(line.version());
                recordGap(line.version(), "the entries starting at version " + expected + " are no longer available");
                outcome = segments.append(line);
            }
            failure = Optional.empty();
            return outcome;
        } catch (IOException e) {
            failure = Optional.of(Failures.message(e));
            throw e;
        }
    }

    @Override
    public void appendNext(List<ChangelogEntry> lines) throws IOException {
        lines.forEach(observer);
        try {
            segments.appendNext(lines);
            failure = Optional.empty();
        } catch (IOException e) {
            failure = Optional.of(Failures.message(e));
            throw e;
        }
    }

    /** Records that the entries written so far may not be on disk, and treats them as a gap. */
    public void markUnsynced(String reason) {
        recordGap(segments.nextVersion(), reason);
    }

    /** Records that copying has stopped permanently because of an error. */
    void markFailed(String reason) {
        LOG.log(Level.ERROR, "stopped copying changelog entries to the leader log: {0}", reason);
        failure = Optional.of(reason);
    }

    private void recordGap(long version, String reason) {
        LOG.log(Level.ERROR, "the leader log has a gap before version {0}: {1}", version, reason);
        gapBeforeVersion = version;
    }

    /** Deletes old segments. The caller guarantees that all entries before {@code version} are stored elsewhere. */
    public void dropBefore(long version) throws IOException {
        segments.dropBefore(version);
        if (version >= gapBeforeVersion) {
            gapBeforeVersion = 0;
        }
    }

    /** Returns a problem if the log cannot be written or has a gap. */
    public Optional<Problem> problem() {
        Optional<String> gap = Optional.of(gapBeforeVersion)
                .filter(version -> version > 0)
                .map(version -> "the leader log is missing entries before version " + version
                        + ": until a newer checkpoint is archived, they exist only "
                        + "in mfsmaster's files and on the standbys");
        return failure.map(reason -> "could not write the leader log, so the latest entries exist "
                        + "only in mfsmaster's files and on the standbys: " + reason)
                .or(() -> gap)
                .map(summary -> ProblemId.LEADER_LOG_INCOMPLETE.local(
                        summary, "check the disk of DATA_PATH, and keep the standbys running"));
    }
}
