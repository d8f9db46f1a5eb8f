package org.mfsha.agent.status;

/** Determines where a problem is listed. */
public enum Scope {
    /** Each node lists it if that node detects it. */
    LOCAL,
    /** Only one node can detect it, and passes it to all others in its report. */
    SHARED,
    /**
     * It does not prevent its subject from voting or taking over, but would slow down a takeover or harm clients
     * afterwards. All nodes list it, and avoid that node as a successor.
     */
    DEGRADATION,
    /** Only {@code mfsha doctor} checks for it, so it has no metric. */
    DOCTOR
}
