package org.mfsha.moosefs.recovery.resends;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.Effect;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.RecordedChange;
import org.mfsha.moosefs.takeover.clients.RecordedChange.Repetition;
import org.mfsha.moosefs.wire.Packet;

/**
 * Recognizes the requests that repeat a {@link RecordedChange}. Not thread-safe.
 *
 * <p>The kernel looks a name up before it changes it. A mount can therefore send an equal but new request only after
 * a reply has shown it that the recorded change has been undone. Such a lookup is delayed until the mount has resent
 * its request, or has had time to. The change is forgotten before the lookup is answered.
 */
final class RecordedReplies {
    /** Bounds the work for one request. The interposer follows as many threads of a client (MAX_THREADS). */
    private static final int MAX_PER_SESSION = 64;

    /** CLTOMA_PATH_LOOKUP. Only libmfsio sends it, which has no kernel, and can repeat its own change. */
    private static final int PATH_LOOKUP = 390;

    private static final class Pending {
        final RecordedChange change;

        /** The connection on which the proxy has answered it. If that one breaks, the mount resends it once more. */
        Optional<Client> answeredOn = Optional.empty();

        /** Whether the reply to a lookup has shown that the change was undone. */
        boolean undone;

        Pending(RecordedChange change) {
            this.change = change;
        }

        boolean isSnapshot() {
            return change.reply().type() == Messages.SNAPSHOT + 1;
        }

        boolean wasAnsweredOn(Client client) {
            return answeredOn.equals(Optional.of(client));
        }

        /** Returns whether a lookup of this name decides if the kernel sends an equal request. */
        boolean dependsOn(Name name) {
            Effect effect = change.effect();
            return effect.removes().map(name::equals).orElse(effect.names().contains(name));
        }

        /** Returns whether an equal request can follow such a lookup. */
        boolean isRepeatableIf(boolean exists) {
            return isCreation(change) != exists;
        }
    }

    private final NameRequests requests;
    private final Sessions sessions;
    private final Map<Long, List<Pending>> bySession = new HashMap<>();

    /** @param changes newest first */
    RecordedReplies(List<RecordedChange> changes, NameRequests requests, Sessions sessions) {
        this.requests = requests;
        this.sessions = sessions;
        add(changes);
    }

    /** Replaces a session's changes by those that an earlier leader has reported. */
    void replace(long session, List<RecordedChange> changes) {
        forget(session);
        add(changes);
    }

    /**
     * Adds the changes that an earlier leader has reported for a session which may have got their replies since. An
     * equal request may therefore be a new one, and never gets the recorded reply.
     */
    void addAsAmbiguous(long session, List<RecordedChange> changes) {
        add(changes.stream()
                .filter(change -> !isCreation(change))
                .filter(change -> of(session).stream().noneMatch(newer -> newer.change.thread() == change.thread()))
                .map(change -> new RecordedChange(session, change.effect(), change.reply(), Repetition.AMBIGUOUS))
                .toList());
    }

    /** Returns whether the change only creates a name, so that a second execution destroys nothing. */
    private static boolean isCreation(RecordedChange change) {
        return change.effect().removes().isEmpty()
                && change.effect().operation().isEmpty();
    }

    /** Returns the changes that the session may still resend, newest first. */
    List<RecordedChange> changesOf(long session) {
        return of(session).stream().map(pending -> pending.change).toList();
    }

    private void add(List<RecordedChange> changes) {
        for (RecordedChange change : changes) {
            List<Pending> ofSession = bySession.computeIfAbsent(change.session(), _ -> new ArrayList<>());
            if (ofSession.size() < MAX_PER_SESSION) {
                ofSession.add(new Pending(change));
            }
        }
    }

    /** Returns the sessions that may resend a recorded change. */
    Set<Long> senders() {
        return bySession.keySet();
    }

    /** Forgets the changes of a session that has received all its replies. */
    void forget(long session) {
        bySession.remove(session);
    }

    /**
     * Handles a session's request. Returns the change that it repeats, which the caller must answer. Otherwise forgets
     * the changes that the request proves to be answered.
     */
    Optional<RecordedChange> onRequest(Client client, Packet request, Effect effect, long now) {
        long session = client.session();
        for (Pending pending : of(session)) {
            if (isFromSameThread(pending, request)
                    && isEqual(pending.change, request, effect)
                    && !pending.wasAnsweredOn(client)
                    && (isCertainlyResent(pending.change) || sessions.isResending(session, now))) {
                pending.answeredOn = Optional.of(client);
                return Optional.of(pending.change);
            }
        }
        forgetIf(
                session,
                pending -> isFromSameThread(pending, request)
                        || isSerializedWith(pending, effect, requests.listed(request, session))
                        || request.type() == PATH_LOOKUP);
        return Optional.empty();
    }

    private static boolean isCertainlyResent(RecordedChange change) {
        return change.repetition() == Repetition.RESENT;
    }

    private static boolean isFromSameThread(Pending pending, Packet request) {
        return pending.change.thread() == Messages.id(request);
    }

    private static boolean isEqual(RecordedChange change, Packet request, Effect effect) {
        return change.reply().type() == request.type() + 1
                && change.effect().equals(effect)
                && !NameRequests.overwrites(request);
    }

    /**
     * Returns whether the kernel sends a request only after the reply to the change. It holds the directory's lock
     * during a change and during a listing (Linux, Documentation/filesystems/directory-locking.rst). A snapshot
     * bypasses the kernel, so a listing proves nothing about it.
     */
    private static boolean isSerializedWith(Pending pending, Effect effect, OptionalLong listed) {
        List<Name> names = pending.change.effect().names();
        return !Collections.disjoint(names, effect.names())
                || (listed.isPresent()
                        && !pending.isSnapshot()
                        && names.stream().anyMatch(name -> name.directory() == listed.getAsLong()));
    }

    /**
     * Handles the reply to a lookup. Returns whether the caller must discard it, and repeat the lookup when
     * {@link #delaysLookup} permits that.
     */
    boolean discardsReply(Request lookup, Name name, Packet reply, long now) {
        boolean exists = Messages.status(reply) == Messages.OK;
        for (Pending pending : of(lookup.session())) {
            pending.undone |= pending.dependsOn(name) && pending.isRepeatableIf(exists);
        }
        if (delaysLookup(lookup, name, now)) {
            return true;
        }
        forgetIf(lookup.session(), pending -> pending.undone && pending.dependsOn(name));
        return false;
    }

    /** Returns whether a lookup must wait, because it would show the session that its unanswered change was undone. */
    boolean delaysLookup(Request lookup, Name name, long now) {
        return sessions.isResending(lookup.session(), now)
                && of(lookup.session()).stream()
                        .anyMatch(pending ->
                                pending.undone && pending.dependsOn(name) && !pending.wasAnsweredOn(lookup.client()));
    }

    /**
     * Returns whether a STATFS must wait, because its session may still resend a snapshot. The tools need not look the
     * name of a snapshot up, but they call statvfs(3) before each one (mfstools.c, 3.0.117; tools_common.c, 4.59.2).
     */
    boolean delaysStatfs(Request statfs, long now) {
        return sessions.isResending(statfs.session(), now)
                && of(statfs.session()).stream()
                        .anyMatch(pending -> pending.isSnapshot() && !pending.wasAnsweredOn(statfs.client()));
    }

    /** Handles the reply to a STATFS, after which any snapshot of the session may be a new one. */
    void onStatfsReply(long session) {
        forgetIf(session, Pending::isSnapshot);
    }

    private List<Pending> of(long session) {
        return bySession.getOrDefault(session, List.of());
    }

    private void forgetIf(long session, Predicate<Pending> condition) {
        List<Pending> ofSession = bySession.get(session);
        if (ofSession != null) {
            ofSession.removeIf(condition);
        }
    }
}
