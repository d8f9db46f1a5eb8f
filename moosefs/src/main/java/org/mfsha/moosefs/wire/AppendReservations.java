package org.mfsha.moosefs.wire;

import java.net.Inet4Address;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The offsets that a master has reserved for {@code O_APPEND} writes and that the files' lengths do not cover yet. The
 * master keeps them only in memory (appendres.c, 3.0.117 and 4.59.2). Immutable.
 *
 * @param sessions the sessions for whose open files the list is complete
 * @param files at most {@link #MAX_FILES}, each inode once
 * @param writer the session through which the reservations were read; present if there are any
 */
public record AppendReservations(Set<Long> sessions, List<Reserved> files, Optional<Session> writer) {
    /** The state after a crash, when the reservations of no session are known. */
    public static final AppendReservations UNKNOWN = new AppendReservations(Set.of(), List.of(), Optional.empty());

    /**
     * Limits the open files that are queried. Each query adds an element to a hash table of 1,024 lists, so the
     * master's work grows with the square of their number.
     */
    public static final int MAX_FILES = 200_000;

    /** A file of {@code length} bytes, in which the next append must start at the offset {@code end}. */
    public record Reserved(long inode, long length, long end) {}

    /** A mount's session and its IPv4 address. */
    public record Session(long id, Inet4Address address) {}

    /**
     * Copies the collections.
     *
     * @throws IllegalArgumentException if there are too many files, or files but no writer
     */
    public AppendReservations {
        if (files.size() > MAX_FILES) {
            throw new IllegalArgumentException("too many files with append reservations: " + files.size());
        }
        if (!files.isEmpty() && writer.isEmpty()) {
            throw new IllegalArgumentException("append reservations need a session through which they are restored");
        }
        sessions = Set.copyOf(sessions);
        files = List.copyOf(files);
    }

    /** Returns a copy that does not claim to be complete for these sessions. */
    public AppendReservations incompleteFor(Set<Long> excluded) {
        Set<Long> remaining = new HashSet<>(sessions);
        remaining.removeAll(excluded);
        return new AppendReservations(remaining, files, writer);
    }
}
