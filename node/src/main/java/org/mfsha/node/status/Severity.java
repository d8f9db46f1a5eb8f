package org.mfsha.node.status;

/** The severity of a problem, declared from most to least severe. It follows from the {@link Impact}. */
public enum Severity {
    CRITICAL,
    WARNING,
    NOTE
}
