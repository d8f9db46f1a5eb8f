package org.mfsha.agent.status;

/** A planned change whose effect on the cluster {@link RiskRule} judges. Nodes are given by name. */
public sealed interface Disruption {
    /**
     * A node's agent stops, after a switchover if it is the leader and a standby is ready.
     *
     * @param endangeredChunks if a chunkserver stops with the node's host, the number of chunks in the whole file
     *     system that should have several copies and have one; otherwise 0
     */
    record Stop(String node, long endangeredChunks) implements Disruption {
        /** Creates the stop of only the agent. */
        public Stop(String node) {
            this(node, 0);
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
