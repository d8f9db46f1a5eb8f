package org.mfsha.core.simulation;

/** Thrown when an invariant is violated. */
final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;

    Violation(String message) {
        super(message);
    }
}
