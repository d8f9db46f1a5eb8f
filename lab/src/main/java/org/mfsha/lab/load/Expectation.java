package org.mfsha.lab.load;

import java.util.Optional;

/**
 * The expected state of a path, according to the last acknowledged operation on it.
 *
 * @param present whether the path must exist
 * @param content the expected content, if known
 * @param cause the operation that produced this state
 * @param acknowledgedNanos when {@code cause} was acknowledged
 * @param pathOperation the operation that created or removed the path
 * @param pathAcknowledgedNanos when that operation was acknowledged. If it is lost, later writes to the file are lost
 *     as well
 */
record Expectation(
        boolean present,
        Optional<FileContent> content,
        FileOperation cause,
        long acknowledgedNanos,
        FileOperation pathOperation,
        long pathAcknowledgedNanos) {
    /** Returns the expected state of a path that a completed operation has created or removed. */
    static Expectation of(boolean present, Completion completion) {
        FileOperation operation = completion.operation();
        return new Expectation(
                present, operation.content(), operation, completion.endNanos(), operation, completion.endNanos());
    }

    /** Returns the expected state of the same path after a completed write. */
    Expectation afterWrite(Completion completion) {
        return new Expectation(
                present,
                completion.operation().content(),
                completion.operation(),
                completion.endNanos(),
                pathOperation,
                pathAcknowledgedNanos);
    }

    /** Returns the expected state of the new path of this file. Wrong content there is a loss of the last write. */
    Expectation afterRename(Completion completion) {
        return new Expectation(true, content, cause, acknowledgedNanos, completion.operation(), completion.endNanos());
    }

    /** Returns whether the path must be an empty file. */
    boolean isEmptyFile() {
        return present
                && content.isEmpty()
                && (pathOperation.kind() == FileOperation.Kind.CREATE
                        || pathOperation.target().isPresent());
    }
}
