package org.mfsha.moosefs.recovery.clients;

/**
 * Classifies the wait of a request in the proxy. The waiting call can hold pages and threads of its mount; see "Delays"
 * in docs/internals/synthetic-messages.md.
 */
public enum Wait {
    /** The request does not wait. */
    NONE,

    /** The request waits for something that ends by itself in normal operation, such as the write of a live mount. */
    ORDINARY,

    /** The request waits for a chunk that the fault has left locked or without a copy, as with plain MooseFS. */
    FOR_CHUNK,

    /** Plain MooseFS would have answered the request. */
    ADDED,

    /** Like {@link #ADDED}, but the request waits only until another mount can apply its invalidation. */
    FOR_READERS
}
