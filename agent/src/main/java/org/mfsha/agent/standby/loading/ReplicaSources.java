package org.mfsha.agent.standby.loading;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.core.replica.Step;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.takeover.lost.Bookkeeping;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.node.installation.MasterProcess;

/**
 * Translates the replica source that the core has chosen into a build task. Used on the {@link ReplicaThread}; the
 * returned tasks run on another thread.
 */
public final class ReplicaSources {
    private static final Logger LOG = System.getLogger(ReplicaSources.class.getName());

    private final UnmanagedMaster unmanagedMaster;
    private final ReplicaBuilder builder;
    private final LostChangeListener lostChangeListener;

    /** Receives the entries that were lost because they never became part of the committed history. */
    public interface LostChangeListener {
        void onLost(long epoch, List<LostChange> changes);
    }

    /** A build task, with a description of its source that completes the phrase "building a replica ...". */
    public record BuildRequest(String description, BuildExecutor.Build build) {}

    public ReplicaSources(
            UnmanagedMaster unmanagedMaster, ReplicaBuilder builder, LostChangeListener lostChangeListener) {
        this.unmanagedMaster = unmanagedMaster;
        this.builder = builder;
        this.lostChangeListener = lostChangeListener;
    }

    /**
     * Returns the build task for a step.
     *
     * @param data this node's local files, if it has any
     * @param followedLeader the leader that this node follows, if any
     */
    public BuildRequest buildRequest(
            Step.BuildReplica step, Optional<DiskData> data, Optional<FollowedLeader> followedLeader) {
        return switch (step.source()) {
            case LOCAL_FILES ->
                new BuildRequest(
                        "from this node's local files", () -> buildFromLocalFiles(data.orElseThrow(), step.lost()));
            case LEADER -> {
                FollowedLeader leader = followedLeader.orElseThrow();
                yield new BuildRequest("from " + leader.leader().id(), () -> {
                    data.ifPresent(localData -> step.lost().ifPresent(lost -> tryReportLostChanges(localData, lost)));
                    return builder.fromLeader(leader);
                });
            }
            case UNMANAGED_MASTER -> {
                MasterProcess running = unmanagedMaster.master().orElseThrow();
                yield new BuildRequest(
                        "from the unmanaged mfsmaster (pid " + running.pid() + ")",
                        () -> unmanagedMaster.buildReplica(builder, running));
            }
            case INSTALLATION -> {
                Path installation = unmanagedMaster.installation();
                yield new BuildRequest(
                        "from the MooseFS installation in " + installation,
                        () -> builder.fromInstallation(installation));
            }
            case EMPTY -> new BuildRequest("of a new, empty file system", builder::fromEmptyMetadata);
        };
    }

    private Standby buildFromLocalFiles(DiskData data, Optional<Step.Lost> lost)
            throws IOException, InterruptedException {
        // The checkpoint of a cancelled rollback is beyond the end of the history, although it has no entries.
        boolean hasLostEntries = lost.isPresent()
                && (reportLostChanges(data, lost.get())
                        || data.nextVersion() > lost.get().fromVersion());
        return builder.fromLocal(
                data, hasLostEntries ? OptionalLong.of(lost.get().fromVersion()) : OptionalLong.empty());
    }

    /**
     * Reports the uncommitted entries in the local files before the files are replaced. Errors are only logged, so that
     * they do not prevent building a standby.
     */
    public void tryReportLostChanges(DiskData data, Step.Lost lost) {
        try {
            reportLostChanges(data, lost);
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not list the lost changelog entries that exist only on this node", e);
        }
    }

    /** Reports the uncommitted entries in a replica that is no longer in use. */
    void reportLostChanges(Path directory, List<Path> leaderLogs, Step.Lost lost) throws IOException {
        ReplicaDirSource source = ReplicaDirSource.scan(directory);
        report(
                directory,
                Stream.concat(source.changelogs().stream(), leaderLogs.stream()).toList(),
                lost);
    }

    /** Reports the uncommitted entries in the local files and returns whether there were any, even unreported ones. */
    private boolean reportLostChanges(DiskData data, Step.Lost lost) throws IOException {
        return report(data.directory(), data.changelogs(), lost);
    }

    private boolean report(Path directory, List<Path> changelogs, Step.Lost lost) throws IOException {
        List<LostChange> changes = LostChangeReporter.collect(
                directory.resolve(ReplicaDir.CHECKPOINT_NAME), changelogs, lost.fromVersion());
        List<LostChange> reported = Bookkeeping.removeFrom(changes);
        if (!reported.isEmpty() && lost.epoch() > 0) {
            lostChangeListener.onLost(lost.epoch(), reported);
        }
        return !changes.isEmpty();
    }
}
