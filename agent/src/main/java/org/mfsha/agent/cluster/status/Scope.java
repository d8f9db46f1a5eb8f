package org.mfsha.agent.cluster.status;

/** Determines where a problem is listed. */
public enum Scope {
    /** Each node lists it if that node detects it. */
    LOCAL,
    /** Only one node can detect it, and passes it to all others in its health report. */
    SHARED,
    /** It is the cause of a {@link Degradation}. All nodes list it, and avoid the affected node as a successor. */
    DEGRADATION,
    /** Only {@code mfsha doctor} checks for it, so it has no metric. */
    DOCTOR
}
