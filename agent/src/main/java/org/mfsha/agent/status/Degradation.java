package org.mfsha.agent.status;

/**
 * A condition that does not keep a node from voting or taking over, but would make a takeover slow or harm clients afterwards.
 *
 * @param node the node concerned, which need not be the one that reports it
 * @param message the symptom and the remedy; never contains a secret
 */
public record Degradation(String node, Cause cause, String message) {
    /** The values of the metric label {@code cause}. */
    public enum Cause {
        /** Writing a vote takes too long for the election timeout. */
        SLOW_DISK,
        /** The wall clock differs from the leader's. */
        CLOCK_OFFSET,
        /** The leader cannot exchange data with the node's client or chunkserver port. */
        CLIENT_PATH,
        /** mfsmaster has warnings about its configuration on this host. */
        CONFIG_WARNING,
        /** The configuration, or the accounts that it names, differ from the leader's. */
        CONFIG_DRIFT
    }
}
