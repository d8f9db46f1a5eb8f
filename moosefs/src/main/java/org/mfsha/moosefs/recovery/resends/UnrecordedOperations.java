package org.mfsha.moosefs.recovery.resends;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.takeover.clients.Effect;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.Effect.Operation;

/**
 * Recognizes the requests that may repeat an exchange or {@code mfsappendchunks} whose entry has no reply record. Not
 * thread-safe.
 *
 * <p>The interposer finds the entry of a reply by an inode. All exchanges have the inode 0 there (filesystem.c,
 * fs_univ_move, 4.59.2), so those that mfsmaster executes in one iteration get no records. The same applies to appends
 * from one source. Synchronous replication then holds their replies although the standby has their entries, and a
 * second execution would silently undo the exchange, or append the data twice.
 *
 * <p>A mount that has missed an earlier takeover may also resend the operations from before that one.
 *
 * <p>The sender is unknown, so a request counts as resent if all of the following are true:
 *
 * <ul>
 *   <li>It equals such an operation.
 *   <li>It arrives while its mount may still be resending requests.
 *   <li>It is the first request with its message id on the connection. The id names a thread, which sends nothing else
 *       until it has its reply (mastercomm.c, fs_sendandreceive).
 * </ul>
 */
final class UnrecordedOperations {
    /** Bounds the message ids that are recorded for each connection. */
    private static final int MAX_IDS = 1_024;

    /**
     * The maximum number of failed exchanges that are recorded for each connection. A further exchange can fail once
     * for each thread of the mount, instead of only once.
     */
    private static final int MAX_EXCHANGES = 64;

    /** Bounds the operations of earlier takeovers, which would add up while a mount stays absent. */
    private static final int MAX_EARLIER = 4_096;

    /** The operations that a mount may resend, and the names that they exchange. */
    private record Candidates(Set<Operation> operations, Set<Name> names) {
        static Candidates of(Stream<Operation> all) {
            Set<Operation> operations = all.collect(Collectors.toUnmodifiableSet());
            return new Candidates(
                    operations,
                    operations.stream()
                            .flatMap(operation -> Effect.of(operation).names().stream())
                            .collect(Collectors.toUnmodifiableSet()));
        }
    }

    /** A connection whose mount may have missed replies of a previous master. */
    private static final class Connection {
        final Candidates candidates;
        final BitSet usedIds = new BitSet();
        final Set<Operation> failed = new HashSet<>();

        Connection(Candidates candidates) {
            this.candidates = candidates;
        }

        boolean isFirstUse(int id) {
            if (id < 0 || id >= MAX_IDS) {
                return true;
            }
            boolean used = usedIds.get(id);
            usedIds.set(id);
            return !used;
        }

        /**
         * Returns whether a possibly resent operation must fail on this connection. An exchange fails only once,
         * because the kernel lets only one wait for its reply. {@code mfsappendchunks} bypasses the kernel, so several
         * equal requests can be waiting, and each of them fails.
         */
        boolean fails(Operation operation) {
            return operation instanceof Append || failed.size() >= MAX_EXCHANGES || failed.add(operation);
        }
    }

    private final Candidates recent;
    private final Candidates withEarlier;
    private final Sessions sessions;
    private final Map<Client, Connection> connections = new HashMap<>();

    /**
     * @param operations those of the previous master
     * @param earlier those that the previous leader had inherited itself
     */
    UnrecordedOperations(Set<Operation> operations, Set<Operation> earlier, Sessions sessions) {
        this.recent = Candidates.of(operations.stream());
        this.withEarlier = Candidates.of(
                Stream.concat(operations.stream(), earlier.stream().limit(MAX_EARLIER)));
        this.sessions = sessions;
    }

    /** Returns the operations that a mount may resend if it is still absent. */
    Set<Operation> all() {
        return withEarlier.operations();
    }

    /** Adds a connection whose mount may have missed replies, possibly since an earlier takeover. */
    void add(Client client, boolean wasAbsentBefore) {
        Candidates candidates = wasAbsentBefore ? withEarlier : recent;
        if (!candidates.operations().isEmpty()) {
            connections.put(client, new Connection(candidates));
        }
    }

    void remove(Client client) {
        connections.remove(client);
    }

    /** Records any request of the connection, and returns whether it must fail. */
    boolean refuses(Client client, int id, Effect effect, long now) {
        Connection connection = connections.get(client);
        return connection != null
                && connection.isFirstUse(id)
                && sessions.isResending(client.session(), now)
                && effect.operation()
                        .filter(operation ->
                                connection.candidates.operations().contains(operation) && connection.fails(operation))
                        .isPresent();
    }

    /**
     * Returns whether a lookup must wait until its mount has resent its requests. The kernel looks both names up before
     * an exchange, so a new exchange then arrives too late to be mistaken for a resent one.
     */
    boolean delaysLookup(Client client, Name name, long now) {
        Connection connection = connections.get(client);
        return connection != null
                && connection.candidates.names().contains(name)
                && sessions.isResending(client.session(), now);
    }
}
