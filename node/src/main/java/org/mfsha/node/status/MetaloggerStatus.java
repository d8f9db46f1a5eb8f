package org.mfsha.node.status;

import java.time.Instant;
import org.mfsha.core.history.Position;

/**
 * A host with a metalogger, as the leader sees it. The components other than the state are those of
 * {@link KnownMetalogger}. Immutable.
 */
public record MetaloggerStatus(String address, State state, Position position, Instant updated) {
    /** Whether the metalogger receives changes. */
    public enum State {
        CONNECTED,
        /** It is connected, but has not been up to date for a minute. */
        STALLED,
        ABSENT
    }
}
