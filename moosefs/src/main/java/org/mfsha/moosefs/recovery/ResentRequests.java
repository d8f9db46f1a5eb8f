package org.mfsha.moosefs.recovery;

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
import java.util.stream.Stream;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.recovery.AbsentMounts.Unrecorded;
import org.mfsha.moosefs.takeover.clients.RecentChanges;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Append;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Effect;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Exchange;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Name;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Operation;
import org.mfsha.moosefs.takeover.clients.RecordedChange;
import org.mfsha.moosefs.wire.Packet;

/**
 * Answers the requests that a previous master may have executed already. Not thread-safe.
 *
 * <p>If a change has a reply record, its sender is known, and {@link RecordedReplies} recognizes the resent request. It
 * gets its original reply, or an error if it could also be a new request. No other session is affected.
 *
 * <p>Without a record, the proxy cannot be sure that the request was executed, so it never replies with a success. It
 * fails the request if a second execution would do silent damage, and if all of the following are true:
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

    private static final int ENOENT = 3;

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
    private final NameRequests requests;
    private final RecordedReplies recorded;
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

    /** The sessions that have missed an earlier takeover, of whose unrecorded changes only the kinds are known. */
    private final Map<Long, Unrecorded> absentBefore = new HashMap<>();

    private boolean repliesDelivered;
    private int replayed;
    private int replayedCreates;

    /** Whether the proxy knows all names that clients have created. See {@link NameRequests#createsTree}. */
    private boolean namesKnown = true;

    ResentRequests(RecentChanges changes, Sessions sessions, long now) {
        this.changes = changes;
        this.sessions = sessions;
        this.requests = new NameRequests(changes.roots());
        this.recorded = new RecordedReplies(changes.recorded(), requests, sessions);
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

    /** Adds the changes that a mount may resend from before an earlier takeover. */
    void inherit(AbsentMounts.Mount mount) {
        absentBefore.put(mount.session(), mount.unrecorded());
        recorded.replace(mount.session(), mount.recorded());
    }

    /**
     * Like {@link #inherit}, for a mount that may have returned since the report. Its recorded replies could answer new
     * requests, so those changes count as having no record.
     */
    void inheritKinds(AbsentMounts.Mount mount) {
        Unrecorded kinds = mount.recorded().stream()
                .map(RecordedChange::effect)
                .map(effect -> new Unrecorded(
                        effect.operation().isPresent(), effect.removes().isPresent()))
                .reduce(mount.unrecorded(), Unrecorded::or);
        absentBefore.put(mount.session(), kinds.or(unrecordedOf(mount.session())));
    }

    /** Returns the recorded changes that the session may still resend. */
    List<RecordedChange> recordedOf(long session) {
        return recorded.changesOf(session);
    }

    /** Returns the kinds of changes without a record that the session may resend. */
    Unrecorded unrecordedOf(long session) {
        return absentBefore.getOrDefault(
                session,
                new Unrecorded(
                        !changes.complete() || !changes.operations().isEmpty(),
                        !changes.removals().isEmpty()));
    }

    private Unrecorded inheritedOf(long session) {
        return absentBefore.getOrDefault(session, Unrecorded.NONE);
    }

    /** Records that the proxy no longer sees all requests, so that any name may have been created again. */
    void othersAreDirect() {
        namesKnown = false;
    }

    /** Forgets the recorded changes of a session that may have got replies without the proxy. */
    void forget(long session) {
        recorded.forget(session);
    }

    /** Records that the connection resumes a session. Only such connections resend requests. */
    void reconnected(Client client, long now) {
        boolean missedReplies = !repliesDelivered
                || now - startedAt >= PROMPT_RECONNECTION
                || absentBefore.containsKey(client.session());
        connections.put(client, new Connection(missedReplies));
        if (!missedReplies) {
            recorded.forget(client.session());
        }
    }

    void handedOver(Client client) {
        connections.remove(client);
    }

    /** Records the end of a connection. Must be called while it still has its requests. */
    void closed(Client client) {
        connections.remove(client);
        client.requests().stream()
                .filter(request -> request.isInFlight() && !client.isReadOnly())
                .flatMap(request -> requests.effect(request.packet, client.session()).operation().stream())
                .limit(Math.max(0, MAX_TRACKED - interrupted.size()))
                .forEach(interrupted::add);
    }

    /**
     * Returns the sessions that may resend a recorded change, an exchange or {@code mfsappendchunks}. The proxy must
     * not end before they have resent their requests.
     */
    Stream<Long> senders() {
        return Stream.concat(changes.senders().stream(), recorded.senders().stream());
    }

    boolean isSender(long session) {
        return changes.senders().contains(session) || recorded.senders().contains(session);
    }

    /** Returns the number of requests that got their recorded reply. */
    int replayed() {
        return replayed;
    }

    /** Returns how many of the {@link #replayed} requests were a CREATE. */
    int replayedCreates() {
        return replayedCreates;
    }

    ResendReport report(long now) {
        return new ResendReport(
                failures,
                changes.senders().stream()
                        .filter(session -> sessions.hasTimedOut(session, now))
                        .sorted()
                        .toList());
    }

    /**
     * Handles a session's request. Returns the reply for the client if the request must not be executed, because it is
     * or may be a resent one. Returns empty if the request may be forwarded to the master.
     */
    Optional<Packet> answer(Client client, Packet request, long now) {
        if (client.isReadOnly()) {
            return Optional.empty(); // Its requests change nothing, and must not make those of others fail.
        }
        long session = client.session();
        Effect effect = requests.effect(request, session);
        int id = Messages.id(request);
        Optional<Connection> resending = Optional.ofNullable(connections.get(client))
                .filter(connection -> connection.isFirstUse(id) && sessions.isResending(session, now));
        Optional<Packet> answer = recorded.onRequest(client, request, effect, now)
                .map(this::replyTo)
                .or(() -> resending
                        .flatMap(connection -> status(effect, connection, session))
                        .map(status -> Messages.error(request.type(), id, status)));
        effect.removes().filter(users::containsKey).ifPresent(name -> used(name, session));
        if (answer.isEmpty()) {
            namesKnown &= !NameRequests.createsTree(request);
            effect.creates().filter(changes.removals()::containsKey).ifPresent(name -> used(name, session));
        }
        return answer;
    }

    private Packet replyTo(RecordedChange change) {
        int type = change.reply().type() - 1;
        return switch (change.repetition()) {
            case RESENT -> {
                replayed++;
                replayedCreates += type == Messages.CREATE ? 1 : 0;
                yield change.reply();
            }
            case AMBIGUOUS -> Messages.error(type, change.thread(), fail(change.effect(), change.session()));
            case AMBIGUOUS_BUT_ABSENT -> Messages.error(type, change.thread(), ENOENT);
        };
    }

    /**
     * Returns whether a lookup must wait until its session has resent its requests. It must if a new change of the same
     * name could be mistaken for a resent one now.
     */
    boolean delaysLookup(Request lookup, long now) {
        return requests.lookedUp(lookup.packet, lookup.session())
                .filter(name -> recorded.delaysLookup(lookup, name, now) || wouldFailChange(lookup, name, now))
                .isPresent();
    }

    /** See {@link RecordedReplies#delaysStatfs}. */
    boolean delaysStatfs(Request statfs, long now) {
        return recorded.delaysStatfs(statfs, now);
    }

    /** Handles any reply. Returns whether it answers a lookup that must wait after all, and be repeated later. */
    boolean discardsReply(Request request, Packet reply, long now) {
        if (request.type == Messages.STATFS) {
            recorded.onStatfsReply(request.session());
        }
        return requests.lookedUp(request.packet, request.session())
                .filter(name ->
                        wouldFailChange(request, name, now) || recorded.discardsReply(request, name, reply, now))
                .isPresent();
    }

    /** Returns whether the session's removal or exchange of a name would fail now, for a change without a record. */
    private boolean wouldFailChange(Request lookup, Name name, long now) {
        long session = lookup.session();
        Connection connection = connections.get(lookup.client);
        if (connection == null || !connection.missedReplies || !sessions.isResending(session, now)) {
            return false;
        }
        return exchanged.contains(name) || (mayResendRemoval(name, session) && mayBeForeign(name, session));
    }

    private boolean mayResendRemoval(Name name, long session) {
        return inheritedOf(session).removals()
                || (changes.removals().containsKey(name) && !changes.answered().test(session, name));
    }

    /** Returns whether another session may have created the removed name again. */
    private boolean mayBeForeign(Name name, long session) {
        Set<Long> known = users.get(name);
        return known == null ? !namesKnown || inheritedOf(session).removals() : !known.contains(session);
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
            boolean logged = !changes.complete()
                    || changes.operations().contains(operation)
                    || inheritedOf(session).operations();
            boolean executed = (connection.missedReplies && logged) || interrupted.contains(operation);
            return executed && connection.fails(operation) ? Optional.of(fail(effect, session)) : Optional.empty();
        }
        return effect.removes()
                .filter(name -> connection.missedReplies && mayResendRemoval(name, session))
                .flatMap(name -> removalStatus(name, session));
    }

    private Optional<Integer> removalStatus(Name name, long session) {
        if (mayBeForeign(name, session)) {
            return Optional.of(fail(Effect.removing(name), session));
        }
        // If no session has created the name again, the proxy replies ENOENT itself. Forwarding is unsafe, because
        // another connection could create the name just before the master executes this request.
        return users.containsKey(name) ? Optional.empty() : Optional.of(ENOENT);
    }

    /** Adds an exchange, an append or a removal to the report, and returns the status with which it fails. */
    private int fail(Effect effect, long session) {
        if (effect.operation().isEmpty()) {
            Name name = effect.removes().orElseThrow();
            return fail("removal in inode " + name.directory(), session, display(name));
        }
        return switch (effect.operation().get()) {
            case Exchange(Name source, Name target) ->
                fail(
                        "exchange in inode " + source.directory(),
                        session,
                        display(source) + " with " + display(target) + " in inode " + target.directory());
            case Append(long target, long source) ->
                fail("mfsappendchunks to inode " + target, session, "from inode " + source);
        };
    }

    private int fail(String operation, long session, String details) {
        if (failures.size() < ResendReport.MAX_FAILURES) {
            failures.add(new ResendReport.Failure(operation + " by session " + session, details));
        }
        return Messages.EIO;
    }

    private static String display(Name name) {
        return Printable.of(new String(name.name().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
    }
}
