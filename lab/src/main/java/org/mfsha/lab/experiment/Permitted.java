package org.mfsha.lab.experiment;

import static org.mfsha.lab.experiment.Permitted.Basis.CONTROL;
import static org.mfsha.lab.experiment.Permitted.Basis.DEFECT;
import static org.mfsha.lab.experiment.Permitted.Basis.DESIGN;
import static org.mfsha.lab.experiment.Permitted.Basis.MOOSEFS;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.experiment.FaultKind.Loss;
import org.mfsha.lab.experiment.FaultKind.Outage;
import org.mfsha.lab.experiment.Observation.InjectedFault;

/**
 * Lists every case in which an experiment accepts a loss, an error, a wrong result, a long wait or a leak. Anything
 * else is a violation.
 *
 * <p>A condition gets only an {@link InjectedFault}, which has the settings and the actions of the lab, so that no
 * report of mfsha can make it true. {@link InvariantChecker} matches the symptom that the reason names, and counts it.
 */
enum Permitted {
    ASYNCHRONOUS_LOSS(
            DESIGN,
            "without synchronous replication, the last changes of an unreachable leader are lost",
            fault -> fault.replication() == Replication.ASYNCHRONOUS && fault.kind().loss != Loss.NOTHING),
    POWER_CUT_LOSS(
            DESIGN,
            "a power cut of all nodes loses the changes that the last candidate had not synced",
            fault -> fault.replication() != Replication.PLAIN && fault.kind().cutsAllNodes()),
    ERROR_AFTER_LOSS(
            MOOSEFS, "an operation fails on a file whose permitted loss the round has found", Permitted::mayLose),
    STALE_READ_AFTER_LOSS(
            MOOSEFS, "a mount keeps old data, because a takeover has lost a lock or a write", Permitted::mayLose),
    FALSE_ERROR_WITHOUT_RECORD(
            DESIGN,
            "a resent request fails with EEXIST or ENOENT, because no running agent has its reply record",
            fault -> mayLose(fault)
                    || OutageBounds.restartsAllAgents(fault)
                    || (fault.replication() == Replication.ASYNCHRONOUS
                            && OutageBounds.mayCauseTakeover(fault)
                            && fault.kind() != FaultKind.SWITCHOVER)),
    REFUSED_REMOVAL(
            DESIGN,
            "a removal that runs at a takeover fails with EIO, because it could remove another file",
            fault -> fault.replication() != Replication.PLAIN && OutageBounds.mayReplaceLeader(fault)),
    OVERTAKEN_APPEND(
            DESIGN,
            "an append to a shared log fails with EIO on a mount that has missed a takeover",
            fault -> fault.replication() != Replication.PLAIN
                    && (fault.kind().cutsClient() || fault.kind().isolatesLeader())
                    && OutageBounds.mayCauseTakeover(fault)),
    INTERRUPTED_SNAPSHOT(
            MOOSEFS,
            "mfsmakesnapshot fails, because the master has changed between its two queries",
            OutageBounds::mayReplaceLeader),
    RESET_CONNECTION(
            MOOSEFS,
            "a false error or a stale cache follows when another owner of the virtual IP resets a connection",
            fault -> fault.kind().outage == Outage.REFUSAL),
    SILENT_CONNECTION(
            MOOSEFS,
            "a false error or a stale cache follows when a mount has waited for 9 s, and reconnects to the same master",
            fault -> (fault.kind() == FaultKind.CLIENT_CUT || fault.kind().outage == Outage.PAUSE)
                    && OutageBounds.mayOutlastConnection(fault)),
    ORPHANED_CHUNK_LOCK(
            MOOSEFS,
            "a write waits 150 s longer, because a reset or a cut has lost the reply that granted a chunk lock",
            fault -> OutageBounds.mayOrphanChunkLock(fault) || fault.kind().cutsClient()),
    MISSED_WAKE_UP(
            MOOSEFS,
            "the second writer of a chunk waits 30 s longer after a chunkserver has reconnected",
            OutageBounds::mayDelayChunkserver),
    APPEND_BACKLOG(
            DEFECT,
            "after a crash, appends and what depends on them wait 15 s while slowed chunkservers store older appends",
            fault -> fault.slowChunkservers()
                    && OutageBounds.mayReplaceLeader(fault)
                    && fault.kind() != FaultKind.SWITCHOVER),
    LOST_WRITE_END(
            DEFECT, "an append waits 20 s longer, because a takeover has lost the end of a write", Permitted::mayLose),
    SNAPSHOT_LOCK(
            DEFECT,
            "a write waits 81 s longer after a snapshot, because a takeover has no record of a chunk lock's owner",
            fault -> OutageBounds.mayReplaceLeader(fault)
                    && (mayLose(fault)
                            || OutageBounds.restartsAllAgents(fault)
                            || fault.replication() == Replication.PLAIN)),
    FULL_DISK_EXIT(
            MOOSEFS,
            "mfsmaster exits on the host whose disk the fault has filled",
            fault -> Set.of(FaultKind.DISK_FULL, FaultKind.STANDBY_DISK_FULL).contains(fault.kind())),
    CORRECTED_STALE_READS(CONTROL, "the first read of a counter overtakes its cache invalidation", _ -> true),
    CORRECTED_SHARED_READS(CONTROL, "a read of a shared file overtakes its cache invalidation", _ -> true),
    LASTING_RESIZED_READS(CONTROL, "a mount keeps old data or an old size after another one has truncated", _ -> true),
    APPEND_GAPS(CONTROL, "an unused reservation leaves zeros before appended data", _ -> true);

    /** The cases in which a confirmed change is lost. */
    static final List<Permitted> LOSSES = List.of(POWER_CUT_LOSS, ASYNCHRONOUS_LOSS);

    /** The justification of a case. */
    enum Basis {
        /** It is a documented exception to mfsha's promises. */
        DESIGN,
        /** Plain MooseFS does the same after the same event (docs/reference/moosefs-defects.md). */
        MOOSEFS,
        /** Plain MooseFS does the same under any fault, so the {@link Control} limits its frequency. */
        CONTROL,
        /** It is an open defect of mfsha. Its fix must delete the case. */
        DEFECT
    }

    final Basis basis;
    private final String reason;

    @SuppressWarnings("ImmutableEnumChecker") // the conditions have no mutable state
    private final Predicate<InjectedFault> condition;

    Permitted(Basis basis, String reason, Predicate<InjectedFault> condition) {
        this.basis = basis;
        this.reason = reason;
        this.condition = condition;
    }

    /** Returns whether the fault permits this case. */
    boolean appliesTo(InjectedFault fault) {
        return condition.test(fault);
    }

    /** Returns whether the fault permits the loss of any confirmed change. */
    static boolean mayLose(InjectedFault fault) {
        return LOSSES.stream().anyMatch(loss -> loss.appliesTo(fault));
    }

    /** Returns the name used in output and result files. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Formats all cases for the terminal, each with its count. */
    static String table(Map<Permitted, Long> counts) {
        return Stream.of(values())
                .map(row -> String.format(
                        Locale.ROOT,
                        "%6d  %-26s  %-7s  %s",
                        counts.getOrDefault(row, 0L),
                        row.label(),
                        row.basis.name().toLowerCase(Locale.ROOT),
                        row.reason))
                .collect(Collectors.joining("\n", "Permitted cases:\n", ""));
    }
}
