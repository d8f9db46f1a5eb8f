package org.mfsha.node.control;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * The client on whose behalf an operation runs.
 *
 * @param origin the node on which a routed operation was requested; an empty string before it has been routed
 * @param listener receives the progress messages; empty if the client has not requested them
 */
public record Caller(String origin, Optional<Consumer<String>> listener) {
    /** A local client that wants only the result. */
    public static final Caller LOCAL = new Caller("", Optional.empty());

    /** Returns a local client that passes each progress message to the listener. */
    public static Caller withProgress(Consumer<String> listener) {
        return new Caller("", Optional.of(listener));
    }

    /** Returns a copy with the given origin. */
    public Caller onNode(String node) {
        return new Caller(node, listener);
    }

    /** Returns whether the client has requested progress messages. */
    public boolean wantsProgress() {
        return listener.isPresent();
    }

    /** Sends a progress message, if the client has requested them. */
    public void progress(String message) {
        listener.ifPresent(consumer -> consumer.accept(message));
    }
}
