package org.mfsha.node.config;

/** Selects whether the agents or an external failover manager elect the leader. */
public enum ElectionMode {
    /**
     * The agents elect the leader by quorum. Configured as {@code internal}, or by its former name {@code majority}.
     */
    MAJORITY,
    /**
     * An external failover manager (ucarp or keepalived) elects the leader and notifies the agents through
     * hooks.
     */
    EXTERNAL
}
