package org.mfsha.moosefs.wire;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Inet4Address;
import java.util.ArrayList;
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

    /** Copies the collections. */
    public AppendReservations {
        sessions = Set.copyOf(sessions);
        files = List.copyOf(files);
    }

    /** Returns a copy that does not claim to be complete for these sessions. */
    public AppendReservations incompleteFor(Set<Long> excluded) {
        Set<Long> remaining = new HashSet<>(sessions);
        remaining.removeAll(excluded);
        return new AppendReservations(remaining, files, writer);
    }

    /** Serializes the reservations for {@link #readFrom}. */
    public void writeTo(DataOutputStream out) throws IOException {
        out.writeInt(sessions.size());
        for (long session : sessions) {
            out.writeLong(session);
        }
        out.writeInt(files.size());
        for (Reserved file : files) {
            out.writeLong(file.inode);
            out.writeLong(file.length);
            out.writeLong(file.end);
        }
        if (!files.isEmpty()) {
            out.writeLong(writer.orElseThrow().id);
            out.write(writer.orElseThrow().address.getAddress());
        }
    }

    /**
     * Deserializes the output of {@link #writeTo}.
     *
     * @throws IOException also if the input is truncated or has too many elements
     */
    public static AppendReservations readFrom(DataInputStream in) throws IOException {
        Set<Long> sessions = new HashSet<>();
        for (int remaining = readCount(in); remaining > 0; remaining--) {
            sessions.add(in.readLong());
        }
        List<Reserved> files = new ArrayList<>();
        for (int remaining = readCount(in); remaining > 0; remaining--) {
            files.add(new Reserved(in.readLong(), in.readLong(), in.readLong()));
        }
        Optional<Session> writer = files.isEmpty()
                ? Optional.empty()
                : Optional.of(new Session(in.readLong(), Inet4Address.ofLiteral(Ipv4.dotted(in.readInt()))));
        return new AppendReservations(sessions, files, writer);
    }

    private static int readCount(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > MAX_FILES) {
            throw new ProtocolException("the append reservations have an invalid element count of " + count);
        }
        return count;
    }
}
