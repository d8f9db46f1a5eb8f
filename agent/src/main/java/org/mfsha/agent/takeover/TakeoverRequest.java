package org.mfsha.agent.takeover;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.recovery.Recovery;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.storage.FinalDrain;
import org.mfsha.node.storage.KnownChunkservers;

/**
 * The parameters of a takeover, as determined by the election.
 *
 * @param lineage the lineage, whose last epoch is the one to serve in
 * @param leaseUntilNanos the expiry of the initial lease, on {@code CLOCK_BOOTTIME}
 * @param hasAllAcked whether this node is guaranteed to have every entry that was acknowledged to clients
 * @param startedAtMillis the start of the campaign, in Unix milliseconds
 * @param phases the timer, which already contains the phases of the election
 * @param plannedStop present if the previous leader has stopped on request, and this node has all that it acknowledged
 */
public record TakeoverRequest(
        Lineage lineage,
        long leaseUntilNanos,
        boolean hasAllAcked,
        long startedAtMillis,
        PhaseTimer phases,
        Optional<FinalDrain> plannedStop) {
    /** The reason in the takeover history for an epoch that started with the adoption of an unmanaged mfsmaster. */
    private static final String ADOPTION = "adoption";

    /** The reason of a takeover from a leader that was stopped on request, without a successor. */
    private static final String PLANNED_STOP = "planned-stop";

    private static final String IDS_AT_RISK = "the inode numbers of lost files may be reused: remount the "
            + "clients that could still reach the previous leader";

    /** Covers the age of the log position in a heartbeat, and the heartbeat's transmission. */
    private static final Duration REPORT_DELAY = Duration.ofMillis(500);

    /** A leader fsyncs its log every second. */
    private static final Duration UNSYNCED_PERIOD = Duration.ofSeconds(2);

    /** A standby that lags further is not in the in-sync set; see {@link org.mfsha.core.Timing#lagNanos}. */
    private static final Duration MAX_LAG = Duration.ofSeconds(6);

    /**
     * Returns a bound for the entries of earlier leaders that this node lacks.
     *
     * @param reported the log position in the last heartbeat from a leader, if this agent has received any
     * @param reportAge the time since that heartbeat
     * @param lease the duration of a lease
     */
    public LostTail lostTail(Optional<Position> reported, Duration reportAge, Duration lease) {
        if (reason().isLossless()) {
            return LostTail.NONE;
        }
        if (hasAllAcked) {
            return LostTail.UNACKNOWLEDGED;
        }
        Lineage before = lineage.beforeLatestLog();
        long end = lineage.firstVersionOf(epoch());
        boolean lacksEarlierReservation = before.latestLogStart()
                .filter(start -> !start.reason().isLossless())
                .filter(start -> end - start.firstVersion() < TakeoverEntries.INODE_RESERVATION_ENTRIES)
                .isPresent();
        if (lacksEarlierReservation
                || reason() == EpochRecord.Reason.FORCED
                || reported.filter(position -> position.epoch() > before.epoch())
                        .isPresent()) {
            return LostTail.UNBOUNDED;
        }
        if (previousLeader().equals(lineage.last().map(epoch -> epoch.leader().name()))) {
            return LostTail.of(0, UNSYNCED_PERIOD);
        }
        if (reported.isEmpty()) {
            return LostTail.of(0, MAX_LAG.plus(lease));
        }
        return LostTail.of(Math.max(0, reported.get().version() - end), reportAge.plus(REPORT_DELAY));
    }

    /** A rollback discards acknowledged changes, although the node had received all of them. */
    public TakeoverRequest {
        hasAllAcked = hasAllAcked && !isRollback(lineage);
    }

    /** Creates a request without evidence of a planned stop. */
    public TakeoverRequest(
            Lineage lineage, long leaseUntilNanos, boolean hasAllAcked, long startedAtMillis, PhaseTimer phases) {
        this(lineage, leaseUntilNanos, hasAllAcked, startedAtMillis, phases, Optional.empty());
    }

    private static boolean isRollback(Lineage lineage) {
        return RollbackVersion.matches(lineage.firstVersionOf(lineage.epoch()));
    }

    /**
     * Returns a copy with {@link #hasAllAcked} set if this node is known to have the previous leader's whole log. That
     * is the case if the previous leader has reported a clean shutdown at exactly the position from which this node
     * continues. Otherwise returns this request.
     *
     * @param finalPositionOf returns the position at which a node last shut down as the leader, if that is known
     */
    public TakeoverRequest withEvidenceOfShutdown(Function<String, Optional<Position>> finalPositionOf) {
        return withEvidenceOfDrain(previousLeader()
                .flatMap(finalPositionOf)
                .filter(inherited()::equals)
                .map(end -> new FinalDrain(end, Set.of())));
    }

    /** Returns a copy with {@link #plannedStop} and {@link #hasAllAcked} set if the log covers the drain. */
    public TakeoverRequest withEvidenceOfDrain(Optional<FinalDrain> drain) {
        boolean isComplete = reason() == EpochRecord.Reason.LEASE_LOST
                && drain.filter(known -> known.isCoveredBy(inherited())).isPresent();
        return isComplete && plannedStop.isEmpty() && !isRollback(lineage)
                ? new TakeoverRequest(lineage, leaseUntilNanos, true, startedAtMillis, phases, drain)
                : this;
    }

    private Position inherited() {
        return new Position(lineage.beforeLatestLog().epoch(), lineage.firstVersionOf(epoch()));
    }

    /** Returns the epoch to serve in. */
    public long epoch() {
        return lineage.epoch();
    }

    /** Returns the name of the leader that wrote the previous log, or empty at the cluster's first start. */
    public Optional<String> previousLeader() {
        return lineage.beforeLatestLog().last().map(epoch -> epoch.leader().name());
    }

    /** Returns why the epoch of this takeover was started. */
    public EpochRecord.Reason reason() {
        return lineage.latestLogStart().orElseThrow().reason();
    }

    /**
     * Returns what this kind of takeover proves about the previous master.
     *
     * @param adoption present if the takeover has replaced an unmanaged mfsmaster
     * @param history returns the takeover that started an epoch
     */
    public Set<Evidence> evidence(Optional<Adoption.Result> adoption, LongFunction<Optional<TakeoverRecord>> history) {
        Optional<Boolean> drained = adoption.map(Adoption.Result::drained);
        Set<Evidence> evidence = EnumSet.noneOf(Evidence.class);
        if (drained.orElse(hasAllAcked)) {
            evidence.add(Evidence.CHANGELOG_COMPLETE);
        }
        if (drained.orElseGet(() -> areAllChangesAnswered(history))) {
            evidence.add(Evidence.REPLIES_DELIVERED);
        }
        return evidence;
    }

    /**
     * Returns whether clients have received the replies to all changes in the changelog, so that they will resend none
     * of these requests.
     *
     * <p>This requires a switchover, which delivers the replies to the previous leader's own changes. That leader's
     * recovery must also have completed, because clients may otherwise still resend requests from the takeover before.
     *
     * @param history returns the takeover that started an epoch
     */
    private boolean areAllChangesAnswered(LongFunction<Optional<TakeoverRecord>> history) {
        return reason() == EpochRecord.Reason.SWITCHOVER
                && lineage.beforeLatestLog()
                        .latestLogStart()
                        .flatMap(start -> history.apply(start.epoch()))
                        .flatMap(TakeoverRecord::recovery)
                        .filter(RecoveryRecord::completed)
                        .isPresent();
    }

    /** Returns the last known state of the previous leader, for the recovery. */
    public Recovery.FormerPeers formerPeers(
            ClusterConfig cluster, KnownConnections known, KnownChunkservers chunkservers, MasterPorts ports) {
        boolean hostMayBeDown = reason() == EpochRecord.Reason.LEASE_LOST || reason() == EpochRecord.Reason.FORCED;
        String previous = previousLeader().orElse("");
        Set<String> lostHost = cluster.candidates().stream()
                .filter(node -> hostMayBeDown && node.name().equals(previous))
                .filter(node -> !node.equals(cluster.self()))
                .flatMap(node -> node.addresses().ipv4().stream())
                .flatMap(chunkservers::addressesOf)
                .map(InetAddress::getHostAddress)
                .collect(Collectors.toSet());
        return new Recovery.FormerPeers(
                known.to(ports.chunkservers()), known.to(ports.clients()), lostHost, known.outage());
    }

    /**
     * Returns the history record for this takeover after it has succeeded.
     *
     * @param adoption present if the takeover replaced an unmanaged mfsmaster
     * @param idsAreSafe see {@link TakeoverEntries.Plan#idsAreSafe}
     * @param unverifiedChunks the number of {@link org.mfsha.moosefs.takeover.commands.ChunkResolution#unverified}
     *     operations
     * @param coldStart whether the host has lost power or crashed since this node last served or followed a leader
     */
    public TakeoverRecord toRecord(
            Optional<Adoption.Result> adoption,
            Instant listeningAt,
            boolean idsAreSafe,
            int unverifiedChunks,
            boolean coldStart) {
        List<String> warnings = new ArrayList<>();
        if (unverifiedChunks > 0) {
            warnings.add(unverifiedChunks + " chunk operations are unverified: see the new leader's log");
        }
        if (!idsAreSafe) {
            warnings.add(IDS_AT_RISK);
        }
        return new TakeoverRecord(
                epoch(),
                lineage.last().orElseThrow().leader().name(),
                previousLeader(),
                adoption.isPresent() ? ADOPTION : reasonLabel(coldStart),
                Instant.ofEpochMilli(startedAtMillis),
                Optional.of(listeningAt),
                reason() == EpochRecord.Reason.LEASE_LOST || reason() == EpochRecord.Reason.MASTER_LOST
                        ? phases.phasesSinceLoss()
                        : phases.phases(),
                List.of(),
                0,
                // A first start cannot know whether the metadata that it found is the latest.
                adoption.map(Adoption.Result::drained)
                        .orElse(hasAllAcked && reason() != EpochRecord.Reason.FIRST_START),
                Optional.empty(),
                warnings.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", warnings)),
                Optional.empty(),
                Optional.of((long) unverifiedChunks));
    }

    private String reasonLabel(boolean coldStart) {
        if (isRollback(lineage)) {
            return TakeoverRecord.ROLLBACK;
        }
        if (plannedStop.isPresent()) {
            return PLANNED_STOP;
        }
        return coldStart && reason() == EpochRecord.Reason.LEASE_LOST
                ? TakeoverRecord.COLD_START
                : RecordJson.label(reason());
    }
}
