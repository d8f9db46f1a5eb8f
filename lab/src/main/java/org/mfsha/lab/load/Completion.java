package org.mfsha.lab.load;

/**
 * Records the outcome and timing of a completed file system operation.
 *
 * @param startNanos when the application started the operation ({@link System#nanoTime()})
 * @param endNanos when the operation returned
 * @param detail the error message, or empty
 */
public record Completion(FileOperation operation, long startNanos, long endNanos, Outcome outcome, String detail) {
    /** The possible outcomes of an operation. */
    public enum Outcome {
        ACKNOWLEDGED,
        /**
         * The operation took effect but returned EEXIST or ENOENT: the first reply was lost in a takeover, and mfsmount
         * retried.
         */
        REPEATED,
        /** The operation returned an error to the application. */
        FAILED
    }

    /** Returns the duration of the operation in nanoseconds. */
    public long nanos() {
        return endNanos - startNanos;
    }

    /**
     * Returns whether mfsmakesnapshot has failed because the master changed between its two queries ({@code
     * tools_common.c} of MooseFS 4). It has then changed nothing. A restart of a plain mfsmaster causes this too. The
     * tool has no exit status of its own for this error, so only its output identifies it.
     */
    public boolean isInterruptedSnapshot() {
        return operation.kind() == FileOperation.Kind.SNAPSHOT && detail.contains("different master process id");
    }

    /** Returns the operation and its error message. */
    public String message() {
        return operation + ": " + detail;
    }
}
