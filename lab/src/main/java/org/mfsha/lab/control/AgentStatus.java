package org.mfsha.lab.control;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The status that one agent reports about itself and its peers.
 *
 * @param node the name of the node that replied
 * @param leader the current leader, as known to this agent
 * @param noLeaderReason the reason why the cluster has no leader
 * @param noLeaderId the ID of that reason; empty if there is a leader
 * @param leaseRemainingMillis the remaining time of the leader's lease; 0 or less if it has no lease
 * @param virtualIpHolder the node that holds the virtual IP, as known to this agent
 * @param pause the keyword for the phase of the current pause; empty if there is no pause
 * @param synchronous the synchronous standbys, which have every changelog entry acknowledged to clients
 * @param awaitsSynchronous whether synchronous replication is enabled, but no standby is in sync yet
 * @param unprotectedMillis for how long this agent has served without a synchronous standby since its start
 * @param recovery the state of the leader's recovery after its takeover
 */
public record AgentStatus(
        String node,
        Optional<String> leader,
        Optional<String> noLeaderReason,
        String noLeaderId,
        long epoch,
        long leaseRemainingMillis,
        Optional<String> virtualIpHolder,
        List<Node> nodes,
        List<Problem> problems,
        Optional<String> pause,
        List<String> synchronous,
        boolean awaitsSynchronous,
        long unprotectedMillis,
        Recovery recovery) {
    /** The fields of the agent's {@code RecoveryStatus} that the lab uses; all 0 or false if it reports none. */
    public record Recovery(
            boolean active,
            boolean chunkJobsEnabled,
            long proxiedClients,
            long delayedRequests,
            long delayedRequestsTotal,
            long chunkserversConnected,
            long copiesRegistered,
            boolean paced) {}

    /** Returns whether the agent reports an active recovery. */
    public boolean recovering() {
        return recovery.active();
    }

    /**
     * The state of one node, as seen by the agent that replied.
     *
     * @param kind candidate or witness
     * @param role the current role, such as leader, standby or witness
     * @param notReadyReason the reason why the node is not a hot standby; empty if it is
     * @param degradations the causes for which the node is degraded, such as {@code slow-disk}
     * @param moosefsVersion the version of the node's mfsmaster; empty if mfsmaster is not running
     */
    public record Node(
            String name,
            String kind,
            String role,
            boolean reachable,
            boolean hot,
            String notReadyReason,
            String moosefsVersion,
            long positionEpoch,
            long positionVersion,
            long lagEntries,
            List<String> degradations,
            String notReadyId) {}

    /**
     * A problem. A caller must not rely on the wording of the message.
     *
     * @param subject the name of the node that the problem concerns, if it concerns only one
     */
    public record Problem(String id, String subject, String message) {}

    /** Returns the messages of the problems with an ID. */
    public List<String> problems(String id) {
        return problems.stream()
                .filter(problem -> problem.id().equals(id))
                .map(Problem::message)
                .toList();
    }

    /** Returns whether a problem has the ID, and names all given values. */
    public boolean hasProblem(String id, String... values) {
        return problems(id).stream().anyMatch(message -> names(message, values));
    }

    /** Returns whether the reason why the cluster has no leader has the ID, and names all given values. */
    public boolean hasNoLeader(String id, String... values) {
        return noLeaderId.equals(id) && names(noLeaderReason.orElse(""), values);
    }

    /** Returns whether the reason why a node cannot take over has the ID, and names all given values. */
    public boolean isNotReady(String name, String id, String... values) {
        return node(name)
                .filter(found -> found.notReadyId().equals(id) && names(found.notReadyReason(), values))
                .isPresent();
    }

    private static boolean names(String message, String... values) {
        return Stream.of(values).allMatch(message::contains);
    }

    /** Returns whether the node that replied is the leader. */
    public boolean isLeader() {
        return leader.filter(node::equals).isPresent();
    }

    /** Returns whether the node is a hot standby and, if it is a candidate, no synchronous standby is awaited. */
    public boolean isReady(Node standby) {
        return standby.hot() && !(awaitsSynchronous && standby.kind().equals("candidate"));
    }

    /**
     * Returns whether this leader reports that a standby lags, and waits only for another one. Such a standby is not
     * ready while the load lasts (docs/reference/problems.md, {@code replication-lag}).
     */
    public boolean isOutpaced(Node standby) {
        return !synchronous.isEmpty()
                && !synchronous.contains(standby.name())
                && problems.stream()
                        .anyMatch(problem -> problem.id().equals("replication-lag")
                                && problem.subject().equals(standby.name()));
    }

    /** Returns the state of a node as seen by this agent, or empty if the node is unknown. */
    public Optional<Node> node(String name) {
        return nodes.stream().filter(node -> node.name().equals(name)).findFirst();
    }

    static AgentStatus from(Object json) {
        JsonFields fields = JsonFields.of(json);
        JsonFields recovery = fields.object("recovery");
        List<Problem> problems = fields.objects("problems").stream()
                .map(problem -> new Problem(
                        problem.text("id").orElse(""),
                        problem.text("subject").orElse(""),
                        problem.text("message").orElse("")))
                .toList();
        List<String> problemIds = problems.stream().map(Problem::id).toList();
        return new AgentStatus(
                fields.text("node").orElse(""),
                fields.text("leader"),
                fields.text("noLeaderReason"),
                fields.text("noLeaderId").orElse(""),
                fields.number("epoch"),
                fields.number("leaseRemainingMillis"),
                fields.text("virtualIpHolder"),
                fields.objects("nodes").stream().map(AgentStatus::nodeFrom).toList(),
                problems,
                fields.object("pause").text("phase"),
                fields.object("synchronous").texts("standbys"),
                problemIds.contains("not-synchronous"),
                fields.object("synchronous").number("unprotectedMillis"),
                new Recovery(
                        recovery.flag("active"),
                        !recovery.text("phase").orElse("registration").equalsIgnoreCase("registration"),
                        recovery.number("proxiedClients"),
                        recovery.number("delayedRequests"),
                        recovery.number("delayedRequestsTotal"),
                        recovery.number("chunkserversConnected"),
                        recovery.number("copiesRegistered"),
                        recovery.flag("paced")));
    }

    private static Node nodeFrom(JsonFields fields) {
        return new Node(
                fields.text("name").orElse(""),
                fields.text("kind").orElse(""),
                fields.text("role").orElse(""),
                fields.flag("reachable"),
                fields.flag("hot"),
                fields.text("notReadyReason").orElse(""),
                fields.text("moosefsVersion").orElse(""),
                fields.object("position").number("epoch"),
                fields.object("position").number("version"),
                fields.number("lagEntries"),
                fields.objects("degradations").stream()
                        .flatMap(degradation -> degradation.text("id").stream())
                        .toList(),
                fields.text("notReadyId").orElse(""));
    }
}
