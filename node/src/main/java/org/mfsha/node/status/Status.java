package org.mfsha.node.status;

import java.util.List;
import java.util.Optional;

/**
 * The state of the cluster as seen by one node at one point in time.
 *
 * @param node the name of the reporting node
 * @param leader the current leader, if there is one
 * @param noLeaderReason the reason why the cluster has no leader; empty if it has one
 * @param noLeaderId the ID of that reason
 * @param epoch the latest known epoch; 0 before the first election
 * @param leaseRemainingMillis the remaining time of the reporting node's own lease; 0 if it holds none
 * @param virtualIp the virtual IP as {@code address/prefix}; empty on a witness that has none configured
 * @param virtualIpHolder the node that has the virtual IP on an interface whose link is up, if known
 * @param nodes all members, candidates first
 * @param lastTakeover the most recent takeover
 * @param problems the problems that need an operator's attention, the most urgent first, but each after its causes
 * @param pause the current failover pause, if any
 * @param synchronous the state of synchronous replication as last reported by the leader; empty if it is disabled
 * @param recovery the progress or result of the leader's recovery after its takeover; empty if no leader reports one
 * @param redundancy whether the cluster can lose a host now; always present in a reply of the agent
 * @param fileSystem the chunkservers, mounts and chunks; empty if no leader reports them
 * @param lastBackup the newest backup that any node has reported to this one; empty if there is none
 */
public record Status(
        String node,
        Optional<String> leader,
        Optional<String> noLeaderReason,
        Optional<NoLeaderId> noLeaderId,
        long epoch,
        long leaseRemainingMillis,
        Optional<String> virtualIp,
        Optional<String> virtualIpHolder,
        List<NodeStatus> nodes,
        Optional<TakeoverRecord> lastTakeover,
        List<Problem> problems,
        Optional<PauseStatus> pause,
        Optional<SynchronousStatus> synchronous,
        Optional<RecoveryStatus> recovery,
        Optional<Redundancy> redundancy,
        Optional<FileSystemStatus> fileSystem,
        Optional<BackupStatus> lastBackup) {
    public Status {
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

    /** Creates a status without a backup. */
    public Status(
            String node,
            Optional<String> leader,
            Optional<String> noLeaderReason,
            Optional<NoLeaderId> noLeaderId,
            long epoch,
            long leaseRemainingMillis,
            Optional<String> virtualIp,
            Optional<String> virtualIpHolder,
            List<NodeStatus> nodes,
            Optional<TakeoverRecord> lastTakeover,
            List<Problem> problems,
            Optional<PauseStatus> pause,
            Optional<SynchronousStatus> synchronous,
            Optional<RecoveryStatus> recovery,
            Optional<Redundancy> redundancy,
            Optional<FileSystemStatus> fileSystem) {
        this(
                node,
                leader,
                noLeaderReason,
                noLeaderId,
                epoch,
                leaseRemainingMillis,
                virtualIp,
                virtualIpHolder,
                nodes,
                lastTakeover,
                problems,
                pause,
                synchronous,
                recovery,
                redundancy,
                fileSystem,
                Optional.empty());
    }

    /** Returns a copy with the last backup replaced. */
    public Status withLastBackup(Optional<BackupStatus> backup) {
        return with(lastTakeover, problems, redundancy, backup);
    }

    /** Returns whether a reachable node may have problems that this status does not list. */
    public boolean lacksReportOf(String name) {
        return hasProblem(ProblemId.REPORT_MISSING, name);
    }

    /** Returns whether this status lists a problem of that kind about that subject. */
    public boolean hasProblem(ProblemId id, String subject) {
        return problems.stream()
                .anyMatch(problem -> problem.id() == id && problem.subject().equals(subject));
    }

    /** Returns a copy for readers other than root; see {@link TakeoverRecord#withoutFileNames}. */
    public Status withoutFileNames() {
        return withLastTakeover(lastTakeover.map(TakeoverRecord::withoutFileNames));
    }

    /** Returns a copy with the last takeover replaced. */
    public Status withLastTakeover(Optional<TakeoverRecord> takeover) {
        return with(takeover, problems, redundancy, lastBackup);
    }

    Status withRedundancy(Redundancy answer, List<Problem> listed) {
        return with(lastTakeover, listed, Optional.of(answer), lastBackup);
    }

    private Status with(
            Optional<TakeoverRecord> takeover,
            List<Problem> listed,
            Optional<Redundancy> answer,
            Optional<BackupStatus> backup) {
        return new Status(
                node,
                leader,
                noLeaderReason,
                noLeaderId,
                epoch,
                leaseRemainingMillis,
                virtualIp,
                virtualIpHolder,
                nodes,
                takeover,
                listed,
                pause,
                synchronous,
                recovery,
                answer,
                fileSystem,
                backup);
    }
}
