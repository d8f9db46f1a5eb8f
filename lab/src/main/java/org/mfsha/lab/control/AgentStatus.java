package org.mfsha.lab.control;

import java.util.List;
import java.util.Optional;

/**
 * What one agent says about itself and its peers.
 *
 * @param node the agent that answered
 * @param leader who leads, as far as this agent knows
 * @param whyNoLeader what keeps the cluster from having a leader
 * @param leaseRemainingMillis how long the leader may still serve; 0 or less when not
 * @param addressHolder who holds the shared address, as far as this agent knows
 * @param pause what becomes of a pause, in a word, if there is one
 * @param synchronous the standbys that have every change that clients were told of
 * @param recovery the leader's recovery after its takeover
 */
public record AgentStatus(
        String node,
        Optional<String> leader,
        Optional<String> whyNoLeader,
        long epoch,
        long leaseRemainingMillis,
        Optional<String> addressHolder,
        List<Node> nodes,
        List<String> problems,
        Optional<String> pause,
        List<String> synchronous,
        Recovery recovery) {
    /** The fields of the agent's {@code RecoveryStatus} that the lab uses; all 0 or false if it reports none. */
    public record Recovery(boolean active, long proxiedClients, long delayedRequests, long delayedRequestsTotal) {}

    /** Whether the agent reports an active recovery. */
    public boolean recovering() {
        return recovery.active();
    }

    /**
     * One node as another one sees it.
     *
     * @param kind candidate or witness
     * @param role what it does at present: leader, standby, witness and the like
     * @param whyNotHot empty when it is hot
     * @param degradations their causes, such as {@code slow-disk}
     * @param moosefs the version of its mfsmaster; empty when none runs
     */
    public record Node(
            String name,
            String kind,
            String role,
            boolean reachable,
            boolean hot,
            String whyNotHot,
            String moosefs,
            long positionEpoch,
            long positionVersion,
            long lagLines,
            List<String> degradations) {}

    /** Whether the agent that answered leads. */
    public boolean leads() {
        return leader.filter(node::equals).isPresent();
    }

    /** What this agent knows about a node. */
    public Optional<Node> node(String name) {
        return nodes.stream().filter(node -> node.name().equals(name)).findFirst();
    }

    static AgentStatus from(Object json) {
        Fields fields = Fields.of(json);
        Fields recovery = fields.object("recovery");
        return new AgentStatus(
                fields.text("node").orElse(""),
                fields.text("leader"),
                fields.text("whyNoLeader"),
                fields.number("epoch"),
                fields.number("leaseRemainingMillis"),
                fields.text("addressHolder"),
                fields.objects("nodes").stream().map(AgentStatus::nodeFrom).toList(),
                fields.texts("problems"),
                fields.object("pause").text("phase"),
                fields.object("synchronous").texts("standbys"),
                new Recovery(
                        recovery.flag("active"),
                        recovery.number("proxiedClients"),
                        recovery.number("delayedRequests"),
                        recovery.number("delayedRequestsTotal")));
    }

    private static Node nodeFrom(Fields fields) {
        return new Node(
                fields.text("name").orElse(""),
                fields.text("kind").orElse(""),
                fields.text("role").orElse(""),
                fields.flag("reachable"),
                fields.flag("hot"),
                fields.text("whyNotHot").orElse(""),
                fields.text("moosefs").orElse(""),
                fields.object("position").number("epoch"),
                fields.object("position").number("version"),
                fields.number("lagLines"),
                fields.objects("degradations").stream()
                        .flatMap(found -> found.text("cause").stream())
                        .toList());
    }
}
