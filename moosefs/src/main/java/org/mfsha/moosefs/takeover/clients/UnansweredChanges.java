package org.mfsha.moosefs.takeover.clients;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.takeover.clients.Effect.Operation;

/**
 * The changes of the previous master whose requests a client may resend. Immutable.
 *
 * @param recorded the changes with a reply record whose senders may still wait for the reply, newest first
 * @param unrecorded the recent exchanges and executions of {@code mfsappendchunks} that have no reply record
 * @param roots the inode of the directory that each session has mounted; a session is omitted if that is unknown
 */
public record UnansweredChanges(List<RecordedChange> recorded, Set<Operation> unrecorded, Map<Long, Long> roots) {
    /** The value with which the proxy passes every resent change on to the master. */
    public static final UnansweredChanges NONE = new UnansweredChanges(List.of(), Set.of(), Map.of());

    /** Copies the collections. */
    public UnansweredChanges {
        recorded = List.copyOf(recorded);
        unrecorded = Set.copyOf(unrecorded);
        roots = Map.copyOf(roots);
    }
}
