package org.mfsha.moosefs.recovery;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.takeover.clients.RecentChanges;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Append;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Exchange;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Name;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Operation;
import org.mfsha.moosefs.wire.Packet;

/**
 * Fails the requests that may have been executed already, and whose second execution would do silent damage. The proxy
 * cannot be sure that the request was executed, so it never replies with a success. Not thread-safe.
 *
 * <p>A request counts as possibly resent if all of the following are true:
 *
 * <ul>
 *   <li>It matches one of the {@link RecentChanges}.
 *   <li>It arrives shortly after its session has reconnected, while the mount may still be resending requests.
 *   <li>It is the first request with its message id on the connection. The id names a thread, which sends nothing else
 *       until it has its reply (mastercomm.c, fs_sendandreceive).
 * </ul>
 *
 * <p>The kernel also serializes a mount's changes to a directory. If the mount has already sent another change of the
 * same name on this connection, no request for that name is waiting to be resent.
 *
 * <p>A lookup proves nothing, because the kernel revalidates a name without the directory's lock. However, the kernel
 * looks a file up before it removes or renames it. Such lookups are therefore delayed until the session has resent its
 * requests, so that a new removal arrives after that time and does not fail.
 */
final class ResentRequests {
    /**
     * The time after a switchover within which a mount must reconnect to count as having received all replies of the
     * previous master. Such a prompt reconnection shows that the mount was reachable.
     */
    static final long PROMPT_RECONNECTION = Duration.ofMillis(1_500).toNanos();

    /** Bounds the message ids that are recorded for each connection, and the interrupted operations. */
    private static final int MAX_TRACKED = 1_024;

    /**
     * The maximum number of sessions that are recorded for each removed name in {@link #users}. Further sessions count
     * as not having used the name.
     */
    private static final int MAX_USERS = 16;

    /**
     * The maximum number of failed exchanges that are recorded for each connection. An exchange that is not recorded
     * can fail once for each thread of the mount, instead of only once.
     */
    private static final int MAX_EXCHANGES = 64;

    private static final int SYMLINK = 414;
    private static final int MKNOD = 416;
    private static final int MKDIR = 418;
    private static final int UNLINK = 420;
    private static final int RMDIR = 422;
    private static final int RENAME = 424;
    private static final int LINK = 426;

    /** The requests that can create names which they do not mention: TRASH_RECOVER, UNDEL and SNAPSHOT. */
    private static final Set<Integer> CREATE_TREES = Set.of(382, 458, Messages.SNAPSHOT);

    private static final int RENAME_EXCHANGE = 1;
    private static final int ENOENT = 3;
    private static final long MOUNT_ROOT = 1;

    /**
     * The effect of a request: the exchange or append that it performs, the name that it removes, and the name that it
     * creates.
     */
    private record Effect(Optional<Operation> operation, Optional<Name> removes, Optional<Name> creates) {
        static final Effect NONE = of(Optional.empty(), Optional.empty());

        static Effect of(Optional<Name> removes, Optional<Name> creates) {
            return new Effect(Optional.empty(), removes, creates);
        }

        static Effect of(Operation operation) {
            return new Effect(Optional.of(operation), Optional.empty(), Optional.empty());
        }
    }

    /** A connection that resumes a session. */
    private static final class Connection {
        final boolean missedReplies;
        final BitSet usedIds = new BitSet();
        final Set<Operation> failed = new HashSet<>();

        Connection(boolean missedReplies) {
            this.missedReplies = missedReplies;
        }

        boolean isFirstUse(int id) {
            if (id < 0 || id >= MAX_TRACKED) {
                return true;
            }
            boolean used = usedIds.get(id);
            usedIds.set(id);
            return !used;
        }

        /**
         * Returns whether a possibly resent exchange or append must fail on this connection, and records the failure of
         * an exchange. An exchange fails only once, because the kernel lets only one wait for its reply.
         * {@code mfsappendchunks} bypasses the kernel, so several equal requests can be waiting, and each of them
         * fails.
         */
        boolean fails(Operation operation) {
            return operation instanceof Append || failed.size() >= MAX_EXCHANGES || failed.add(operation);
        }
    }

    private final RecentChanges changes;
    private final Sessions sessions;
    private final long startedAt;
    private final Map<Client, Connection> connections = new HashMap<>();

    /** The operations that this master may have executed for a connection that closed before the reply. */
    private final Set<Operation> interrupted = new HashSet<>();

    /**
     * For each removed name that may exist again, the sessions that have created it again or have sent a removal for it
     * since. A further removal by one of these sessions cannot be a resent one.
     */
    private final Map<Name, Set<Long>> users = new HashMap<>();

    private final Set<Name> exchanged = new HashSet<>();
    private final List<ResendReport.Failure> failures = new ArrayList<>();
    private boolean repliesDelivered;

    /** Whether the proxy knows all names that clients have created. False after one of {@link #CREATE_TREES}. */
    private boolean namesKnown = true;

    ResentRequests(RecentChanges changes, Sessions sessions, long now) {
        this.changes = changes;
        this.sessions = sessions;
        this.startedAt = now;
        changes.removals().forEach((name, creator) -> creator.ifPresent(session -> used(name, session)));
        for (Operation operation : changes.operations()) {
            if (operation instanceof Exchange(Name source, Name target)) {
                exchanged.addAll(List.of(source, target));
            }
        }
    }

    /** Records that the previous master sent the replies to all changes before it stopped. */
    void repliesDelivered() {
        repliesDelivered = true;
    }

    /** Records that the connection resumes a session. Only such connections resend requests. */
    void reconnected(Client client, long now) {
        connections.put(client, new Connection(!repliesDelivered || now - startedAt >= PROMPT_RECONNECTION));
    }

    /** Records the end of a connection. Must be called while it still has its requests. */
    void closed(Client client) {
        connections.remove(client);
        client.requests().stream()
                .filter(request -> request.isInFlight() && !client.isReadOnly())
                .flatMap(request -> effect(request.packet, client.session()).operation().stream())
                .limit(Math.max(0, MAX_TRACKED - interrupted.size()))
                .forEach(interrupted::add);
    }

    /**
     * Returns the sessions that may have requested a recent exchange or {@code mfsappendchunks}. The proxy must not end
     * before they have resent their requests.
     */
    Set<Long> senders() {
        return changes.senders();
    }

    ResendReport report(long now) {
        return new ResendReport(
                failures,
                senders().stream()
                        .filter(session -> sessions.hasTimedOut(session, now))
                        .sorted()
                        .toList());
    }

    /**
     * Handles a session's request. Returns an error reply for the client if the request may be a resent one whose
     * second execution would do damage. Returns empty if the request may be forwarded to the master.
     */
    Optional<Packet> refusal(Client client, Packet request, long now) {
        if (client.isReadOnly()) {
            return Optional.empty(); // Its requests change nothing, and must not make those of others fail.
        }
        long session = client.session();
        Effect effect = effect(request, session);
        int id = Messages.id(request);
        Optional<Packet> refusal = Optional.ofNullable(connections.get(client))
                .filter(connection -> connection.isFirstUse(id) && sessions.isResending(session, now))
                .flatMap(connection -> status(effect, connection, session))
                .map(status -> Messages.error(request.type(), id, status));
        effect.removes().filter(users::containsKey).ifPresent(name -> used(name, session));
        if (refusal.isEmpty()) {
            namesKnown &= !CREATE_TREES.contains(request.type());
            effect.creates().filter(changes.removals()::containsKey).ifPresent(name -> used(name, session));
        }
        return refusal;
    }

    /**
     * Returns whether this LOOKUP must wait until its session has resent its requests. It must if a removal or an
     * exchange of the same name could be mistaken for a resent one now, and fail with EIO.
     */
    boolean delaysLookup(Request lookup, long now) {
        long session = lookup.session();
        Connection connection = connections.get(lookup.client);
        if (connection == null || !connection.missedReplies || !sessions.isResending(session, now)) {
            return false;
        }
        try {
            Name name = name(ByteBuffer.wrap(lookup.packet.payload()).position(Integer.BYTES), session);
            return exchanged.contains(name) || (mayResendRemoval(name, session) && mayBeForeign(name, session));
        } catch (BufferUnderflowException _) {
            return false; // The master rejects it.
        }
    }

    private boolean mayResendRemoval(Name name, long session) {
        return changes.removals().containsKey(name) && !changes.answered().test(session, name);
    }

    /** Returns whether another session may have created the removed name again. */
    private boolean mayBeForeign(Name name, long session) {
        Set<Long> known = users.get(name);
        return known == null ? !namesKnown : !known.contains(session);
    }

    private void used(Name name, long session) {
        Set<Long> known = users.computeIfAbsent(name, _ -> new HashSet<>());
        if (known.size() < MAX_USERS) {
            known.add(session);
        }
    }

    private Optional<Integer> status(Effect effect, Connection connection, long session) {
        if (effect.operation().isPresent()) {
            Operation operation = effect.operation().get();
            boolean logged = !changes.complete() || changes.operations().contains(operation);
            boolean executed = (connection.missedReplies && logged) || interrupted.contains(operation);
            return executed && connection.fails(operation) ? fail(operation, session) : Optional.empty();
        }
        return effect.removes()
                .filter(name -> connection.missedReplies && mayResendRemoval(name, session))
                .flatMap(name -> removalStatus(name, session));
    }

    private Optional<Integer> removalStatus(Name name, long session) {
        if (mayBeForeign(name, session)) {
            return fail("removal in inode " + name.directory(), session, display(name));
        }
        // If no session has created the name again, the proxy replies ENOENT itself. Forwarding is unsafe, because
        // another connection could create the name just before the master executes this request.
        return users.containsKey(name) ? Optional.empty() : Optional.of(ENOENT);
    }

    private Optional<Integer> fail(Operation operation, long session) {
        return switch (operation) {
            case Exchange(Name source, Name target) ->
                fail(
                        "exchange in inode " + source.directory(),
                        session,
                        display(source) + " with " + display(target) + " in inode " + target.directory());
            case Append(long target, long source) ->
                fail("mfsappendchunks to inode " + target, session, "from inode " + source);
        };
    }

    private Optional<Integer> fail(String operation, long session, String details) {
        if (failures.size() < ResendReport.MAX_FAILURES) {
            failures.add(new ResendReport.Failure(operation + " by session " + session, details));
        }
        return Optional.of(Messages.EIO);
    }

    private static String display(Name name) {
        return Printable.of(new String(name.name().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
    }

    /** Decodes a request (MFSCommunication.h). Each starts with the message id. */
    private Effect effect(Packet request, long session) {
        ByteBuffer in = ByteBuffer.wrap(request.payload());
        try {
            in.getInt();
            return switch (request.type()) {
                case UNLINK, RMDIR -> Effect.of(Optional.of(name(in, session)), Optional.empty());
                case Messages.CREATE, MKNOD, MKDIR, SYMLINK ->
                    Effect.of(Optional.empty(), Optional.of(name(in, session)));
                case LINK, Messages.SNAPSHOT -> {
                    boolean removes = in.getInt() == 0; // mfsrmsnapshot has no source.
                    Optional<Name> name = Optional.of(name(in, session));
                    yield removes ? Effect.of(name, Optional.empty()) : Effect.of(Optional.empty(), name);
                }
                case RENAME -> rename(in, session);
                case Messages.APPEND_SLICE -> {
                    if (in.capacity() % 2 == 1) {
                        in.get(); // Only the form with a slice has flags.
                    }
                    yield Effect.of(new Append(u32(in), u32(in)));
                }
                default -> Effect.NONE;
            };
        } catch (BufferUnderflowException _) {
            return Effect.NONE; // The master rejects it.
        }
    }

    private Effect rename(ByteBuffer in, long session) {
        Name source = name(in, session);
        Name target = name(in, session);
        // The credentials are 32-bit numbers. Only MooseFS 4 appends the mode.
        return in.remaining() % 4 == 1 && in.get(in.limit() - 1) == RENAME_EXCHANGE
                ? Effect.of(new Exchange(source, target))
                : Effect.of(Optional.of(source), Optional.of(target));
    }

    private Name name(ByteBuffer in, long session) {
        long directory = u32(in);
        byte[] name = new byte[Byte.toUnsignedInt(in.get())];
        in.get(name);
        return new Name(
                directory == MOUNT_ROOT ? changes.roots().getOrDefault(session, MOUNT_ROOT) : directory,
                new String(name, StandardCharsets.ISO_8859_1));
    }

    private static long u32(ByteBuffer in) {
        return Integer.toUnsignedLong(in.getInt());
    }
}
