package org.mfsha.node.status;

/**
 * The effect of a problem, declared from most to least urgent. It determines the severity, and how long the alerting
 * rules wait.
 */
public enum Impact {
    /** Data has been lost or damaged, or can be. */
    DATA_AT_RISK(Severity.CRITICAL),
    /** Clients are not served. */
    OUTAGE(Severity.CRITICAL),
    /** The service may not survive the next failure. This is normal while a node reboots. */
    NO_FAILOVER(Severity.CRITICAL),
    /** The cluster works, but not as well as it could. */
    MINOR(Severity.WARNING),
    /** No action is required. */
    NONE(Severity.NOTE);

    private final Severity severity;

    Impact(Severity severity) {
        this.severity = severity;
    }

    Severity severity() {
        return severity;
    }
}
