package org.mfsha.lab.load;

/**
 * An acknowledged operation whose effect is not there. The master recorded the operation at some time between the two given
 * ones ({@link System#nanoTime()}), so a permitted loss requires that this interval overlaps the window of the fault.
 *
 * @param writtenNanos for an appended line, when write(2) returned; otherwise equal to {@code acknowledgedNanos}
 * @param acknowledgedNanos when it was acknowledged
 * @param finding what was found instead
 */
public record Missing(Operation operation, long writtenNanos, long acknowledgedNanos, String finding) {
    /** Describes an operation that is not buffered by the client. */
    public Missing(Operation operation, long acknowledgedNanos, String finding) {
        this(operation, acknowledgedNanos, acknowledgedNanos, finding);
    }

    /** Returns whether this is a finding in a file written with {@code O_APPEND}; other writes have a known content. */
    public boolean isAppendedLine() {
        return operation.kind() == Operation.Kind.APPEND && operation.content().isEmpty();
    }

    @Override
    public String toString() {
        return operation + ": " + finding;
    }
}
