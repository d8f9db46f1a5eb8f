package org.mfsha.node.status;

/** Determines where a problem is listed. */
public enum Scope {
    /** Only the node that detects it lists it. */
    LOCAL,
    /** All nodes list it. The node that detects it passes it to the others in its report. */
    SHARED,
    /**
     * It does not prevent its subject from voting or taking over, but would slow down a takeover or harm clients
     * afterwards. All nodes list it, and avoid that node as a successor.
     */
    DEGRADATION,
    /** Only {@code mfsha doctor} checks for it, so it has no metric. */
    DOCTOR
}
