package org.mfsha.moosefs.recovery.resends;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.Effect;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.Effect.Operation;
import org.mfsha.moosefs.takeover.clients.RecordedChange;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/**
 * Answers the requests that a previous master has executed already. Not thread-safe.
 *
 * <p>If a change has a reply record, its sender is known, and {@link RecordedReplies} recognizes the resent request. It
 * gets its original reply, or an error if it could also be a new request. No other session is affected.
 *
 * <p>A request without a record is executed again, as after a restart of plain MooseFS. Only the
 * {@link UnrecordedOperations} fail instead.
 */
public final class Resends {
    /**
     * The time after a switchover within which a mount must reconnect to count as having received all replies of the
     * previous master. Such a prompt reconnection shows that the mount was reachable.
     */
    private static final long PROMPT_RECONNECTION = Duration.ofMillis(1_500).toNanos();

    private final Sessions sessions;
    private final boolean repliesDelivered;
    private final Phase phase;
    private final NameRequests requests;
    private final RecordedReplies recorded;
    private final UnrecordedOperations unrecorded;

    /** The sessions that may resend a recorded exchange or {@code mfsappendchunks}, in ascending order. */
    private final List<Long> operationSenders;

    /** The sessions that have missed an earlier takeover too. */
    private final Set<Long> absentBefore = new HashSet<>();

    private final List<ResendReport.Failure> failures = new ArrayList<>();
    private int replayed;
    private int replayedCreates;

    /**
     * Creates the protection.
     *
     * @param earlier the unrecorded operations from before earlier takeovers, which absent mounts may resend
     * @param repliesDelivered whether the previous master sent the replies to all changes before it stopped
     */
    public Resends(
            UnansweredChanges changes,
            Set<Operation> earlier,
            boolean repliesDelivered,
            Sessions sessions,
            Phase phase) {
        this.sessions = sessions;
        this.repliesDelivered = repliesDelivered;
        this.phase = phase;
        this.requests = new NameRequests(changes.roots());
        this.recorded = new RecordedReplies(changes.recorded(), requests, sessions);
        this.unrecorded = new UnrecordedOperations(changes.unrecorded(), earlier, sessions);
        this.operationSenders = changes.recorded().stream()
                .filter(change -> change.effect().operation().isPresent())
                .map(RecordedChange::session)
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Adds the changes that a mount may resend from before an earlier takeover.
     *
     * @param isStillAbsent whether the mount has certainly not returned since the previous leader reported them
     */
    public void inherit(long session, List<RecordedChange> changes, boolean isStillAbsent) {
        absentBefore.add(session);
        if (isStillAbsent) {
            recorded.replace(session, changes);
        } else {
            recorded.addAsAmbiguous(session, changes);
        }
    }

    /** Returns the recorded changes that the session may still resend, newest first. */
    public List<RecordedChange> recordedOf(long session) {
        return recorded.changesOf(session);
    }

    /** Returns the exchanges and appends without a reply record that any absent mount may still resend. */
    public Set<Operation> unrecorded() {
        return unrecorded.all();
    }

    /** Forgets the recorded changes of a session that has given up. */
    public void forget(long session) {
        recorded.forget(session);
    }

    /** Records that the connection resumes a session. Only such connections resend requests. */
    public void resumed(Client client, long now) {
        if (!repliesDelivered
                || phase.sinceTakeover(now) >= PROMPT_RECONNECTION
                || absentBefore.contains(client.session())) {
            unrecorded.add(client, absentBefore.contains(client.session()));
        } else {
            recorded.forget(client.session());
        }
    }

    /** Forgets a connection that has ended or has been handed over. */
    public void remove(Client client) {
        unrecorded.remove(client);
    }

    /** Returns a view of the sessions that may resend a recorded change. The recovery waits for them. */
    public Set<Long> senders() {
        return Collections.unmodifiableSet(recorded.senders());
    }

    /**
     * Handles a session's request. Returns the reply for the client if the request must not be executed, because it is
     * or may be a resent one. Returns empty if the request may be forwarded to the master.
     */
    public Optional<Packet> answer(Client client, Packet request, long now) {
        if (client.isReadOnly()) {
            return Optional.empty(); // Its requests change nothing.
        }
        Effect effect = requests.effect(request, client.session());
        int id = Messages.id(request);
        boolean refused = unrecorded.refuses(client, id, effect, now);
        Optional<Packet> answer =
                recorded.onRequest(client, request, effect, now).map(this::replyTo);
        return refused && answer.isEmpty()
                ? Optional.of(Messages.error(request.type(), id, fail(effect, client.session())))
                : answer;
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
            case AMBIGUOUS_BUT_ABSENT -> Messages.error(type, change.thread(), Messages.ENOENT);
        };
    }

    /**
     * Returns whether a lookup or STATFS must wait until its session has resent its requests. It must if a new change
     * could follow it, and be mistaken for a resent one.
     */
    public boolean delays(Request request, long now) {
        return switch (request.type()) {
            case Messages.LOOKUP, Messages.TRASH_LOOKUP ->
                requests.lookedUp(request.packet(), request.session())
                        .filter(name -> recorded.delaysLookup(request, name, now)
                                || unrecorded.delaysLookup(request.client(), name, now))
                        .isPresent();
            case Messages.STATFS -> recorded.delaysStatfs(request, now);
            default -> false;
        };
    }

    /** Handles any reply. Returns whether it answers a lookup that must wait after all, and be repeated later. */
    public boolean discardsReply(Request request, Packet reply, long now) {
        if (request.type() == Messages.STATFS) {
            recorded.onStatfsReply(request.session());
        }
        return requests.lookedUp(request.packet(), request.session())
                .filter(name -> recorded.discardsReply(request, name, reply, now))
                .isPresent();
    }

    /** Returns the number of requests that got their recorded reply. */
    public int replayed() {
        return replayed;
    }

    /** Returns how many of the {@link #replayed} requests were a CREATE. */
    public int replayedCreates() {
        return replayedCreates;
    }

    /** Returns the requests that have failed so far, and the absent sessions whose requests may yet fail. */
    public ResendReport report(long now) {
        return new ResendReport(
                failures,
                operationSenders.stream()
                        .filter(session -> sessions.hasTimedOut(session, now))
                        .toList());
    }

    /** Adds an exchange, an append or a removal to the report, and returns the status with which it fails. */
    private int fail(Effect effect, long session) {
        if (effect.operation().isEmpty()) {
            return fail("removal in inode " + effect.removes().orElseThrow().directory(), session, "of one name");
        }
        return switch (effect.operation().get()) {
            case Exchange(Name source, Name target) ->
                fail("exchange in inode " + source.directory(), session, "with a name in inode " + target.directory());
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
}
