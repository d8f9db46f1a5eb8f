package org.mfsha.lab.experiment;

import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.mfsha.lab.experiment.FaultKind.Outage;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Topology.Role;

/**
 * Computes upper bounds on how long applications may stall in a round of faults. The bounds follow from the default
 * timing of the agents (docs/reference/manual.md) and of MooseFS's clients. Each is the sum of the delays that the
 * round's faults can cause, plus slack for a machine that runs the whole cluster on two CPUs. For a single fault, the
 * sum without the slack is close to the worst case in the table of waits (docs/reference/benchmarks.md).
 */
final class OutageBounds {
    private static final long DETECTION_MILLIS = 500;
    private static final long LEASE_MILLIS = 500;
    private static final long MARGIN_MILLIS = 50;
    private static final long CHUNKSERVER_WAIT_MILLIS = 6000;

    /** MASTER_HANG_MILLIS plus the interval between two health checks. */
    private static final long HANG_MILLIS = 3000 + 500;

    /**
     * After a refused connection mfsmount sleeps for 2 s, and a connection attempt may take another 2 s (mastercomm.c,
     * 3.0.117).
     */
    private static final long CLIENT_RECONNECT_MILLIS = 4000;

    /** The longest sleep of a mount before it resends a request (mastercomm.c, fs_sendandreceive, 4.59.2). */
    private static final long CLIENT_RETRY_MILLIS = 10_000;

    /**
     * Includes the detection time twice, because a leader that can send but not receive needs an additional one to be
     * detected.
     */
    private static final long TAKEOVER_MILLIS = 2 * DETECTION_MILLIS + LEASE_MILLIS + MARGIN_MILLIS;

    /** Applies if the mounts may have tried to reconnect before a new leader was serving. */
    private static final long LATE_TAKEOVER_MILLIS = TAKEOVER_MILLIS + CLIENT_RECONNECT_MILLIS;

    /**
     * What file data and locks wait after a takeover: a chunkserver reconnects on a whole second (masterconn.c), and a
     * mount resends its requests and its buffered appends (mastercomm.c, writedata.c; 4.59.2).
     */
    private static final long RECOVERY_MILLIS = 1000 + 1000;

    /**
     * Two mounts that append to one log take turns at its lock. The one that waits collects a block for each line, some
     * hundreds in a round (writedata.c, WORKER_BUSY_NOJOBS_INCREASE_TIMEOUT, 4.59.2). A slowed chunkserver needs about
     * 15 ms for each.
     */
    static final long APPEND_BACKLOG_MILLIS = 15_000;

    /**
     * After a "no copies" reply mfsmount waits 10 s (readdata.c, 3.0.117), and chunkservers reconnect on whole seconds.
     */
    private static final long NO_COPIES_MILLIS = 11_000;

    /**
     * The delay caused by an orphaned chunk lock. If a client's connection is reset while the reply to its chunk write
     * request is in flight, the client repeats the request to the same master, which has already locked the chunk for
     * 120 s (chunks.c, LOCKTIMEOUT; matoclserv_beforedisconnect in matoclserv.c rolls back only unanswered requests). A
     * request for a locked chunk waits 30 s at a time (matoclserv.c). Applies only to operations on a file for which
     * {@link OrphanedLocks} finds such a lock.
     */
    static final long CHUNK_LOCK_MILLIS = 150_000;

    /**
     * After a chunkserver has reconnected, plain MooseFS 4 does not wake the second writer of a chunk, whose request
     * then waits for this time (docs/reference/moosefs-defects.md). Only after a takeover does the recovery proxy
     * prevent that.
     */
    static final long MISSED_WAKE_UP_MILLIS = 30_000;

    /**
     * A newly started agent cannot determine the length of the outage, so it delays appends for the clients' longest
     * retry interval.
     */
    private static final long UNKNOWN_OUTAGE_MILLIS = 10_500;

    /**
     * Appends to a file wait this long if the end of a write to that file was lost with the leader
     * (docs/internals/rare-cases.md).
     */
    static final long LOST_WRITE_END_MILLIS = 20_000;

    /**
     * Added per takeover with keepalived: two failed checks, 1 s apart, and up to four advertisement intervals
     * (keepalived.conf.example). The mounts try to reconnect meanwhile.
     */
    private static final long KEEPALIVED_MILLIS = 2000 + 4000 + CLIENT_RECONNECT_MILLIS;

    /** The start of an agent on the lab's machine, and two seconds to join the leader. */
    private static final long REJOIN_MILLIS = 3000 + 2000;

    /**
     * mfsmaster alone replays an entry of the workloads in 5 microseconds ({@code mfsmaster restore}, 4.59.2). In the
     * lab, both candidates do so at the same time.
     */
    private static final long REPLAY_MICROS_PER_ENTRY = 2 * 5;

    /** Part of every bound, so an operation that is not longer than this violates none. */
    static final long MACHINE_SLACK_MILLIS = 3000;

    /**
     * If a host stops within this time after acknowledging an operation, it may not have sent the changelog entry yet.
     */
    static final long UNREPLICATED_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * A power cut may destroy the entries of this time. An agent starts an fsync every second ({@code CHECK_INTERVAL}
     * in {@code ReplicaController}); another second is allowed for the replication and the fsync itself.
     */
    static final long UNSYNCED_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The maximum time from mfsmaster's reply until the application, one of many threads on this machine, reads its
     * clock.
     */
    static final long REPLY_LATENCY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * How long after a fault a leader that can no longer renew its lease may still acknowledge operations. The lease
     * counts from a request sent before the fault, and the guard stops mfsmaster within the safety margin.
     */
    static final long LAST_LEASE_NANOS =
            TimeUnit.MILLISECONDS.toNanos(LEASE_MILLIS + MARGIN_MILLIS) + REPLY_LATENCY_NANOS;

    /**
     * A mount closes its connection after 10 s of silence, which can begin a second before its request (mastercomm.c,
     * fs_receive_thread, 3.0.117 to 4.59.2).
     */
    static final long RECONNECTION_MILLIS = 9000;

    /** A job that starts after a takeover may wait this long for other applications on its mount. */
    static final long UNRELATED_MILLIS = 5000;

    /** An operation that takes longer than this counts as hung, regardless of the fault. */
    static final long HUNG_OPERATION_MILLIS = CHUNK_LOCK_MILLIS + 30_000;

    /**
     * The maximum time from the end of all faults until there is a leader with hot standbys. Covers a restart, building
     * a replica and a takeover.
     */
    static final long STEADY_STATE_MILLIS = 60_000;

    private OutageBounds() {}

    /**
     * Returns the upper bound on a metadata stall and on the duration of a single metadata operation.
     *
     * @param hadTakeover see {@link Observation#hadExpectedTakeover}
     * @param replayMillis the changelog replay time of an mfsmaster that starts from disk, for example after a power
     *     cut on all nodes
     */
    static long metadataMillis(List<InjectedFault> faults, boolean hadTakeover, long replayMillis) {
        long expected = faults.stream()
                .mapToLong(fault -> expectedOutageMillis(fault) + strictMillis(fault))
                .sum();
        long takeoverAfterPause =
                hadTakeover && faults.stream().noneMatch(OutageBounds::mayCauseTakeover) ? LATE_TAKEOVER_MILLIS : 0;
        return expected + takeoverAfterPause + (hadTakeover ? replayMillis : 0) + MACHINE_SLACK_MILLIS;
    }

    /**
     * Returns the corresponding bound for data operations. These must also wait for chunkservers that reconnect late
     * after a takeover, and for frozen chunkservers to resume.
     */
    static long dataMillis(List<InjectedFault> faults, boolean hadTakeover, long replayMillis) {
        long chunkservers = faults.stream()
                .filter(InjectedFault::disablesChunkserver)
                .mapToLong(fault -> durationMillis(fault) + NO_COPIES_MILLIS)
                .sum();
        boolean mayBeLate = faults.stream().anyMatch(OutageBounds::mayDelayChunkserver);
        long recovery = mayBeLate ? CHUNKSERVER_WAIT_MILLIS : RECOVERY_MILLIS;
        return metadataMillis(faults, hadTakeover, replayMillis)
                + (hadTakeover ? recovery : 0)
                + (faults.stream().anyMatch(OutageBounds::restartsAllAgents) ? UNKNOWN_OUTAGE_MILLIS : 0)
                + chunkservers;
    }

    /**
     * Estimates the replay time that a {@code MASTER_BUSY} round adds to later starts of mfsmaster. The round's
     * operations stay in the changelogs until the next replica is built, and are replayed at each start. They include
     * not only the largest snapshot, which caused the observed stall, but also the earlier snapshots and the removal of
     * all of them. In practice the replay takes 12 times as long as the stall.
     */
    static long replayMillis(Observation observation) {
        boolean busy =
                observation.faults().stream().anyMatch(fault -> fault.planned().kind() == FaultKind.MASTER_BUSY);
        return busy ? 12 * TimeUnit.NANOSECONDS.toMillis(observation.metadata().stallNanos()) : 0;
    }

    /**
     * Returns the time to replay the workloads' changelog entries if the faults leave no hot standby, and otherwise 0.
     *
     * @param entries the number of entries since the start of the run, which usually has no later checkpoint
     */
    static long coldStartMillis(List<InjectedFault> faults, long entries) {
        return faults.stream().anyMatch(OutageBounds::restartsAllAgents)
                ? TimeUnit.MICROSECONDS.toMillis(entries * REPLAY_MICROS_PER_ENTRY)
                : 0;
    }

    /**
     * Returns the time that is added if the agents have a private network. A leader that loses its other link then
     * keeps its lease, and switches over only after a while (docs/guide/networks.md).
     */
    static long isolationMillis(List<InjectedFault> faults) {
        return faults.stream()
                .filter(fault -> Set.of(FaultKind.LINK_CUT, FaultKind.CABLE_PULLED)
                        .contains(fault.planned().kind()))
                .mapToLong(OutageBounds::durationMillis)
                .sum();
    }

    /** Returns the time that is added if keepalived elects the leader. Its check can fail during any pause. */
    static long keepalivedMillis(List<InjectedFault> faults) {
        return faults.stream()
                .filter(OutageBounds::mayReplaceLeader)
                .mapToLong(fault -> (fault.kind().outage == Outage.TWO_TAKEOVERS ? 2 : 1) * KEEPALIVED_MILLIS)
                .sum();
    }

    /** Returns how long the faults can delay a request of the {@link RemoteJobs}, or 0 if they cut no client off. */
    static long cutMillis(List<InjectedFault> faults) {
        return faults.stream()
                .filter(fault -> fault.planned().kind().cutsClient())
                .mapToLong(fault -> durationMillis(fault) + CLIENT_RECONNECT_MILLIS + CLIENT_RETRY_MILLIS)
                .sum();
    }

    /** Returns whether the fault may reset a client's connection to an mfsmaster that keeps serving. */
    static boolean mayOrphanChunkLock(InjectedFault fault) {
        return fault.planned().kind().outage == Outage.REFUSAL;
    }

    /** Returns whether a chunkserver may reconnect at another time than right after a takeover. */
    static boolean mayDelayChunkserver(InjectedFault fault) {
        return fault.disablesChunkserver()
                || switch (fault.kind().outage) {
                    case NONE, TAKEOVER, HANG -> false;
                    case PAUSE, REFUSAL, TWO_TAKEOVERS, PAUSE_AND_TAKEOVER -> true;
                };
    }

    /** Returns whether no agent keeps running through the fault. */
    static boolean restartsAllAgents(InjectedFault fault) {
        return fault.planned().kind() == FaultKind.AGENTS_RESTARTED
                || fault.planned().kind().cutsAllNodes();
    }

    /** Returns whether the fault should or may cause a takeover. */
    static boolean mayCauseTakeover(InjectedFault fault) {
        return switch (fault.planned().kind().outage) {
            case NONE, PAUSE, REFUSAL -> false;
            case TAKEOVER, TWO_TAKEOVERS, HANG, PAUSE_AND_TAKEOVER -> true;
        };
    }

    /** Returns whether the fault may cause a takeover, including a short one that can cost the leader its lease. */
    static boolean mayReplaceLeader(InjectedFault fault) {
        return mayCauseTakeover(fault) || fault.kind().outage == Outage.PAUSE;
    }

    /** Returns whether the fault lasts long enough for a mount to close its silent connection. */
    static boolean mayOutlastConnection(InjectedFault fault) {
        // TCP doubles its retransmission interval.
        return 2 * durationMillis(fault) >= RECONNECTION_MILLIS;
    }

    /**
     * Returns the metadata outage that a fault can cause. TCP doubles its retransmission interval while packets are
     * dropped, so an outage may last twice as long as the fault.
     */
    private static long expectedOutageMillis(InjectedFault fault) {
        return switch (fault.planned().kind().outage) {
            case NONE -> 0;
            case PAUSE -> 2 * durationMillis(fault);
            case REFUSAL -> CLIENT_RECONNECT_MILLIS;
            case TAKEOVER -> TAKEOVER_MILLIS;
            case TWO_TAKEOVERS -> TAKEOVER_MILLIS + LATE_TAKEOVER_MILLIS;
            case HANG -> HANG_MILLIS + TAKEOVER_MILLIS;
            case PAUSE_AND_TAKEOVER -> 2 * durationMillis(fault) + LATE_TAKEOVER_MILLIS;
        };
    }

    /** With {@code strict} and two candidates, clients also wait until the affected candidate acknowledges again. */
    private static long strictMillis(InjectedFault fault) {
        Role role = fault.planned().kind().role;
        return fault.replication() == Replication.STRICT && (role == Role.LEADER || role == Role.STANDBY)
                ? durationMillis(fault) + REJOIN_MILLIS
                : 0;
    }

    private static long durationMillis(InjectedFault fault) {
        return TimeUnit.NANOSECONDS.toMillis(fault.revertedNanos() - fault.startNanos());
    }
}
