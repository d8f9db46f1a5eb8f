package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.agent.network.messages.PauseNotice;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.PauseView;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Tracks the state of a pause, from the local core and from the notices of other nodes. Thread-safe. */
public final class PauseTracker {
    private final Supplier<Optional<PauseView>> view;

    @GuardedBy("this")
    private final Map<NodeId, ReceivedNotice> received = new HashMap<>();

    private record ReceivedNotice(PauseNotice notice, long atNanos) {
        boolean isFresh() {
            return BootClock.nanos() - atNanos < PeerTable.HEARTBEAT_TIMEOUT_NANOS;
        }
    }

    /** @param view supplies the local core's current view of the pause */
    public PauseTracker(Supplier<Optional<PauseView>> view) {
        this.view = view;
    }

    public synchronized void accept(NodeId from, PauseNotice notice) {
        received.put(from, new ReceivedNotice(notice, BootClock.nanos()));
    }

    /** Returns the notice that this node sends to its peers; empty if it knows of no pause. */
    public Optional<PauseNotice> localNotice() {
        return view.get()
                .map(pause -> new PauseNotice(
                        pause.phase(),
                        pause.leader(),
                        Math.max(0, pause.untilNanos() - BootClock.nanos()) / 1_000_000,
                        pause.note(),
                        pause.renewed(),
                        pause.problem().orElse("")));
    }

    /**
     * Returns the leader's notice, local or received. Falls back to the notice of a voter that takes part in the pause.
     */
    public Optional<PauseNotice> mostAuthoritative() {
        return Stream.concat(localNotice().stream(), fresh())
                .min((one, other) -> Boolean.compare(isHolding(one), isHolding(other)));
    }

    private Optional<PauseNotice> describedBy(ReportTable reports) {
        return mostAuthoritative()
                .map(notice -> reports.latest(notice.leader().name())
                        .flatMap(NodeReport::pauseFailure)
                        .map(notice::describedAs)
                        .orElse(notice));
    }

    private synchronized Stream<PauseNotice> fresh() {
        return received.values().stream().filter(ReceivedNotice::isFresh).map(ReceivedNotice::notice).toList().stream();
    }

    private static boolean isHolding(PauseNotice notice) {
        return notice.phase() == PauseView.Phase.VOTER_PAUSED;
    }

    /** Returns the state of the pause. */
    public Optional<PauseStatus> status() {
        return mostAuthoritative().map(PauseTracker::status);
    }

    /** Returns the state of the pause, with the leader's own description of a failure. */
    public Optional<PauseStatus> status(ReportTable reports) {
        return describedBy(reports).map(PauseTracker::status);
    }

    /**
     * Returns a problem if a failure has occurred to which the cluster does not react because of {@code mfsha pause}.
     * If mfsmaster itself has failed, the problem is an outage.
     */
    public Optional<Problem> problem(ReportTable reports) {
        return describedBy(reports)
                .flatMap(notice -> problem(notice)
                        .map(found -> new Problem(
                                found.id(),
                                found.subject(),
                                "the cluster is paused " + status(notice).formatExpiry() + ", and " + found.summary(),
                                found.detail(),
                                found.remedy())));
    }

    private static PauseStatus status(PauseNotice notice) {
        return new PauseStatus(
                notice.leader().name(),
                notice.phase(),
                Instant.ofEpochSecond(System.currentTimeMillis() / 1_000 + notice.remainingMillis() / 1_000),
                notice.remainingMillis(),
                notice.note(),
                problem(notice).map(Problem::text));
    }

    private static Optional<Problem> problem(PauseNotice notice) {
        String leader = notice.leader().name();
        if (!notice.problem().isEmpty()) {
            return Optional.of(ProblemId.MASTER_FAILED_DURING_PAUSE.problem(
                    leader,
                    leader + " reports: " + notice.problem() + ". No action is taken during a pause",
                    "run `mfsha resume` to end the pause and let a standby take over"));
        }
        return switch (notice.phase()) {
            case VOTER_PAUSED ->
                Optional.of(ProblemId.FAILURE_DURING_PAUSE.problem(
                        leader,
                        leader + " is unreachable. It may still be serving, so no node takes over until the pause ends",
                        "restore its network; if its agent has stopped, start it, which ends the pause"));
            case PAUSED ->
                notice.renewed()
                        ? Optional.empty()
                        : Optional.of(ProblemId.FAILURE_DURING_PAUSE.problem(
                                leader,
                                leader + " cannot reach a quorum. It continues to serve, but changes that "
                                        + "it acknowledges may not be replicated. If this lasts until the "
                                        + "pause ends, another node takes over without those changes",
                                "restore its network before the pause ends"));
            case REQUESTING, ENDING -> Optional.empty();
        };
    }
}
