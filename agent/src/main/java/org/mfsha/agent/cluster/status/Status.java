package org.mfsha.agent.cluster.status;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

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
 * @param problems the problems that need an operator's attention, the most urgent first
 * @param pause the current failover pause, if any
 * @param synchronous the state of synchronous replication as last reported by the leader; empty if it is disabled
 * @param recovery the progress or result of the leader's recovery after its takeover; empty if no leader reports one
 * @param redundancy whether the cluster can lose a host now; empty if the agent is older than release 0.5.0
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
        Optional<Redundancy> redundancy) {
    /** The problems that release 0.1.0 does not know. {@code CompatibilityTest} checks that none is missing. */
    private static final Set<ProblemId> ADDED_IN_0_2 = Set.of(
            ProblemId.MASTER_FAILED_DURING_PAUSE,
            ProblemId.STANDBY_SWAPPED,
            ProblemId.LEADER_REPLACED,
            ProblemId.LEADER_PROBE_BLOCKED,
            ProblemId.MASTER_HUNG,
            ProblemId.NO_CHUNKSERVERS,
            ProblemId.DELETIONS_UNVERIFIED,
            ProblemId.OUTDATED_FILES,
            ProblemId.CHUNKS_ENDANGERED,
            ProblemId.CHUNKSERVERS_UNREACHABLE,
            ProblemId.AGENT_CONFIG_ERROR,
            ProblemId.MASTER_CONFIG_ERROR,
            ProblemId.CHECK_FAILED);

    /** The problems that release 0.2.0 does not know. */
    private static final Set<ProblemId> ADDED_IN_0_3 = Set.of(ProblemId.CHUNKS_MISSING);

    /** The problems that release 0.3.0 does not know. */
    private static final Set<ProblemId> ADDED_IN_0_4 = Set.of(ProblemId.INTERPOSER_INACTIVE);

    /** The problems that release 0.4.0 does not know. */
    private static final Set<ProblemId> ADDED_IN_0_5 =
            Set.of(ProblemId.NO_SPARE_VOTE, ProblemId.CHUNKS_REVERTED, ProblemId.REPLIES_LOST);

    public Status {
        nodes = List.copyOf(nodes);
        problems = List.copyOf(problems);
    }

    /** Returns a copy with the last takeover replaced. */
    public Status withLastTakeover(Optional<TakeoverRecord> takeover) {
        return with(takeover, problems, noLeaderId, redundancy);
    }

    Status withRedundancy(Redundancy answer, List<Problem> listed) {
        return with(lastTakeover, listed, noLeaderId, Optional.of(answer));
    }

    /**
     * Returns a copy that the commands of the given release can parse. After a downgrade, older commands query this
     * agent until it is restarted, and they reject IDs that they do not know. Such a problem is therefore listed as
     * {@code agent-outdated}, and such a {@code noLeaderId} is omitted.
     *
     * @param release empty for 0.1.0, which does not send its version
     */
    public Status forRelease(Optional<String> release) {
        boolean isOlder = release.orElse("0.2.0").equals("0.2.0");
        Predicate<ProblemId> unknown = id -> (ADDED_IN_0_2.contains(id) && release.isEmpty())
                || (ADDED_IN_0_3.contains(id) && isOlder)
                || (ADDED_IN_0_4.contains(id) && (isOlder || release.get().matches("0\\.3\\.[0-9]+")))
                || (ADDED_IN_0_5.contains(id) && (isOlder || release.get().matches("0\\.[34]\\.[0-9]+")));
        return with(
                lastTakeover,
                problems.stream()
                        .map(problem -> unknown.test(problem.id())
                                ? ProblemId.AGENT_OUTDATED.problem(
                                        "[" + problem.id().label() + "] " + problem.message())
                                : problem)
                        .toList(),
                noLeaderId.filter(id -> !isOlder || id != NoLeaderId.DISSOLVED),
                redundancy);
    }

    private Status with(
            Optional<TakeoverRecord> takeover,
            List<Problem> listed,
            Optional<NoLeaderId> reasonId,
            Optional<Redundancy> answer) {
        return new Status(
                node,
                leader,
                noLeaderReason,
                reasonId,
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
                answer);
    }
}
