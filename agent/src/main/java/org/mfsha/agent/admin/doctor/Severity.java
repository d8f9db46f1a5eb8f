package org.mfsha.agent.admin.doctor;

/** The severity of a doctor finding, declared from most to least severe. */
public enum Severity {
    /** Failover will not work, or data can be lost, until the problem is fixed. */
    CRITICAL,
    /** The cluster works, but not as well as it could. */
    WARNING,
    /** For information only; no action is required. */
    NOTE
}
