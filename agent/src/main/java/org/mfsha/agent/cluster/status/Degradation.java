package org.mfsha.agent.cluster.status;

/**
 * A condition that does not prevent a node from voting or taking over, but would slow down a takeover or harm clients
 * afterwards.
 *
 * @param node the affected node, which may differ from the node that reports the condition
 * @param message the symptom and the remedy; never contains a secret
 */
public record Degradation(String node, Cause cause, String message) {
    /** The values of the metric label {@code cause}. */
    public enum Cause {
        /** Persisting a vote takes too long for the election timeout. */
        SLOW_DISK,
        /** The wall clock differs from the leader's. */
        CLOCK_OFFSET,
        /** The leader cannot exchange data with the node's client or chunkserver port. */
        CLIENT_PATH,
        /** mfsmaster reports warnings about its configuration on this host. */
        CONFIG_WARNING,
        /** The MooseFS configuration, or the accounts that it refers to, differ from the leader's. */
        CONFIG_DRIFT
    }
}
