package org.mfsha.agent.role;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.SwapWarning;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.agent.standby.StandbyReadiness;
import org.mfsha.agent.standby.loading.ReplicaBuilder;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.node.config.Guide;
import org.mfsha.node.status.NodeReport.Serving;
import org.mfsha.node.status.Problem;

/** Describes this node's replica for the status, the heartbeats and the commands. It decides nothing. Thread-safe. */
public final class ReplicaReport {
    private static final Logger LOG = System.getLogger(ReplicaReport.class.getName());

    private final ReplicaLifecycle lifecycle;
    private final CandidateHost host;
    private final ReplicaBuilder builder;
    private final StandbyReadiness readiness;
    private final BooleanSupplier isSynchronous;
    /** Why the replica that the agent found at startup cannot be used, if that is the case. */
    private volatile Optional<String> scanFailure = Optional.empty();

    ReplicaReport(
            ReplicaLifecycle lifecycle,
            CandidateHost host,
            ReplicaBuilder builder,
            StandbyReadiness readiness,
            BooleanSupplier isSynchronous) {
        this.lifecycle = lifecycle;
        this.host = host;
        this.builder = builder;
        this.readiness = readiness;
        this.isSynchronous = isSynchronous;
    }

    void onScanFailed(String reason) {
        scanFailure = Optional.of(reason);
    }

    /** Returns the epochs of this node's log; empty if it has none. */
    public Lineage lineage() {
        return lifecycle.state().lineage();
    }

    /** Returns the lowest version at which the standby's log can be truncated, which is that of its checkpoint. */
    public long checkpointVersion() {
        return lifecycle
                .state()
                .ifHot()
                .map(standby -> standby.replica().checkpointVersion())
                .orElse(0L);
    }

    /**
     * Returns why this node cannot take over immediately, most important first; empty if it can or is already serving.
     */
    public List<Condition> blockers() {
        return switch (lifecycle.state()) {
            case ReplicaState.Hot _ -> readiness.blockers();
            case ReplicaState.Serving _ -> List.of();
            default -> List.of(new Condition(Reason.NO_REPLICA, describeBuild()));
        };
    }

    String describeBuild() {
        // A newer mfsmaster can probably replay an entry that an older one has rejected, so it must not be skipped.
        boolean tooOld = builder.runningTooOldReason(lifecycle).isPresent();
        return (tooOld
                                ? Optional.<RejectedEntry>empty()
                                : host.store().rejectedEntries().blocking())
                        .map(entry -> entry.describe() + ", see `mfsha skip-entry --help`; ")
                        .orElse("")
                + (lifecycle.state() instanceof ReplicaState.Receiving
                                && isSynchronous.getAsBoolean()
                                && lifecycle.coldStart().doubt().isEmpty()
                        ? "it has all acknowledged changes; "
                        : "")
                + lifecycle.notReadyReason()
                + builder.progress().map(progress -> " (" + progress + ")").orElse("")
                + describeScanFailure();
    }

    private String describeScanFailure() {
        if (!(lifecycle.state() instanceof ReplicaState.NoData)
                || lifecycle.followedLeader().isPresent()) {
            return "";
        }
        return scanFailure
                .map(reason -> "; " + reason + "; if no other candidate has the metadata, see "
                        + Guide.LAST_RESORT.reference())
                .orElse("");
    }

    /** Returns how many entries before a version the standby's mfsmaster has yet to replay; 0 without a standby. */
    public long unreplayedBefore(long version) {
        long replayed = lifecycle.state().ifHot().map(Standby::replayedVersion).orElse(version);
        return Math.max(0, version - replayed);
    }

    /**
     * Returns the recent mean time that a reply to a client waited for synchronous standbys, or empty if it was not
     * measured.
     */
    public Optional<Long> meanReplyWaitMicros() {
        return lifecycle.state().ifServing().flatMap(ActiveMaster::meanReplyWaitMicros);
    }

    /** Returns the leader's part of this node's report, or empty if this node is not serving. */
    public Optional<Serving> serving() {
        return lifecycle
                .state()
                .ifServing()
                .map(activeMaster ->
                        new Serving(activeMaster.takeoverEpoch(), activeMaster.recovery(), activeMaster.fileSystem()));
    }

    /** Returns the address and mount point of each client session in this node's standby. */
    public List<String> mounts() {
        return lifecycle.state().ifHot().map(Standby::mounts).orElse(List.of());
    }

    /** Returns the timestamp of this node's last entry before a version in Unix seconds, or empty if it is unknown. */
    public OptionalLong lastEntryTimeSeconds(long beforeVersion) {
        ReplicaState state = lifecycle.state();
        try {
            return state
                    .availableLog()
                    .readFrom(Math.min(beforeVersion, state.position().version()) - 1)
                    .stream()
                    .findFirst()
                    .map(ChangelogEntry::seconds)
                    .orElse(OptionalLong.empty());
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read the last changelog entry", e);
            return OptionalLong.empty();
        }
    }

    /** Returns the {@link MasterRelease#text} of this node's mfsmaster, or an empty string if none has been started. */
    public String masterVersion() {
        return builder.runningRelease(lifecycle.state())
                .map(MasterRelease::text)
                .orElse("");
    }

    /** Returns the problems of the loaded standby that would affect clients after a takeover. */
    List<Problem> standbyProblems() {
        return lifecycle.state().ifHot().stream()
                .flatMap(standby -> Stream.of(standby.problem(), swapProblem(standby)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<Problem> swapProblem(Standby standby) {
        try {
            return SwapWarning.forStandby(standby.pid(), Path.of("/proc"));
        } catch (IOException _) {
            return Optional.empty(); // mfsmaster has just exited, which is reported separately.
        }
    }
}
