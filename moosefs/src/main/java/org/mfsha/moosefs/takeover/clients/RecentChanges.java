package org.mfsha.moosefs.takeover.clients;

import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The last changes before a takeover that would do silent damage if a client resent their requests. The changelog shows
 * neither who requested them nor whether the reply arrived. Immutable.
 *
 * @param operations the operations that change the result each time they are executed
 * @param complete whether {@code operations} is certain to contain all recent operations of that kind
 * @param senders the sessions that may have requested one of {@code operations}
 * @param removals the names that were deleted or renamed. The value is the session that has created the name again, or
 *     empty if the name does not exist. A name that an unknown session has created again is omitted
 * @param answered tests whether a session certainly does not wait for the reply to its removal of a name
 * @param roots the inode of the directory that each session has mounted; a session is omitted if that is unknown
 */
public record RecentChanges(
        Set<Operation> operations,
        boolean complete,
        Set<Long> senders,
        Map<Name, OptionalLong> removals,
        BiPredicate<Long, Name> answered,
        Map<Long, Long> roots) {
    /** The value for a takeover that no harmful changes preceded, so that every request can safely be resent. */
    public static final RecentChanges NONE =
            new RecentChanges(Set.of(), true, Set.of(), Map.of(), (_, _) -> false, Map.of());

    /** Copies the collections. */
    public RecentChanges {
        operations = Set.copyOf(operations);
        senders = Set.copyOf(senders);
        removals = Map.copyOf(removals);
        roots = Map.copyOf(roots);
    }

    /**
     * An entry of a directory.
     *
     * @param directory the directory's inode
     * @param name the bytes of the name as ISO 8859-1 characters
     */
    public record Name(long directory, String name) {}

    /** An operation that changes the result each time it is executed. */
    public sealed interface Operation {}

    /** A rename with {@code RENAME_EXCHANGE}, which MooseFS 3 does not support. */
    public record Exchange(Name source, Name target) implements Operation {}

    /** An execution of {@code mfsappendchunks}, with the inodes of both files. */
    public record Append(long target, long source) implements Operation {}
}
