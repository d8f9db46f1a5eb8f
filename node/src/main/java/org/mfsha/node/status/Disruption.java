package org.mfsha.node.status;

import java.util.Set;

/** A planned change whose effect on the cluster {@link RiskRule} judges. Nodes are given by name. */
public sealed interface Disruption {
    /**
     * A node's agent stops, after a switchover if it is the leader and a standby is ready.
     *
     * @param hostAddresses if the node's host stops too, its dotted IPv4 addresses; otherwise empty
     */
    record Stop(String node, Set<String> hostAddresses) implements Disruption {
        /** Creates the stop of only the agent. */
        public Stop(String node) {
            this(node, Set.of());
        }
    }

    /** A node enters maintenance mode, after a switchover if it is the leader. */
    record Maintenance(String node) implements Disruption {}

    /** A node other than the leader ceases to be a member. */
    record Removal(String node) implements Disruption {}

    /** Another node becomes the leader, and the present leader becomes a standby. */
    record Switchover(String successor) implements Disruption {}

    /** The leader replaces the metadata, which makes the replicas of all other nodes obsolete. */
    record Rollback() implements Disruption {}
}
