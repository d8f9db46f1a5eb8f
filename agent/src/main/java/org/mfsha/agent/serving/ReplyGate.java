package org.mfsha.agent.serving;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.core.replica.SynchronousStandbys.Mode;

/**
 * Decides whether mfsmaster's replies may be released after an error in synchronous replication. After such an error,
 * the agent does not know which changelog entries a reply depends on. In strict mode, the replies are withheld from the
 * clients for as long as the error lasts. In any other mode, synchronous replication ends. Thread-safe.
 */
final class ReplyGate {
    private static final Duration LONG_WAIT = Duration.ofSeconds(3);
    private static final String REMEDY = "or set SYNCHRONOUS to on and run `mfsha reload`";

    private volatile Mode mode;
    private volatile Optional<String> failure = Optional.empty();

    ReplyGate(Mode mode) {
        this.mode = mode;
    }

    /**
     * Applies a mode that the operator has changed. Unless the new mode is strict, the recorded error is cleared; the
     * next check finds it again if it persists.
     */
    synchronized void setMode(Mode newMode) {
        if (newMode != Mode.STRICT) {
            failure = Optional.empty();
        }
        mode = newMode;
    }

    /**
     * Records the error that a check of synchronous replication has found, or that it has found none. Returns whether
     * this is a new failure.
     */
    synchronized boolean onChecked(Optional<String> error) {
        boolean isNew = error.isPresent() && failure.isEmpty();
        failure = isStrict() ? error : failure.or(() -> error);
        return isNew;
    }

    boolean isStrict() {
        return mode == Mode.STRICT;
    }

    /** Returns whether no reply may be released. */
    boolean isClosed() {
        return isStrict() && failure.isPresent();
    }

    Optional<String> failure() {
        return failure;
    }

    /**
     * Returns a message for the operator if strict mode is blocking clients indefinitely.
     *
     * @param held for how long the oldest reply has waited
     */
    Optional<String> problem(Duration held) {
        Optional<String> reason = failure;
        if (reason.isPresent() && isStrict()) {
            return Optional.of(
                    "clients are blocked because SYNCHRONOUS is strict and synchronous replication has failed ("
                            + reason.get() + "): switch over to another node, " + REMEDY);
        }
        if (held.compareTo(LONG_WAIT) > 0) {
            return Optional.of(
                    "clients are waiting for a standby because SYNCHRONOUS is strict: restore a standby, " + REMEDY);
        }
        return Optional.empty();
    }
}
