package org.mfsha.lab.load;

/**
 * Describes an acknowledged operation whose effect is missing or wrong. The master recorded the operation between the
 * two timestamps ({@link System#nanoTime()}), so a loss is permitted only if this interval overlaps the window of the
 * fault.
 *
 * @param writtenNanos for an appended line, when write(2) returned; otherwise equal to {@code acknowledgedNanos}
 * @param acknowledgedNanos when the operation was acknowledged
 * @param finding a description of the observed state
 */
public record Anomaly(FileOperation operation, long writtenNanos, long acknowledgedNanos, String finding) {
    /** Describes an operation that is not buffered by the client. */
    public Anomaly(FileOperation operation, long acknowledgedNanos, String finding) {
        this(operation, acknowledgedNanos, acknowledgedNanos, finding);
    }

    @Override
    public String toString() {
        return operation + ": " + finding;
    }
}
