package org.mfsha.moosefs.takeover.clients;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.clients.Effect.Operation;
import org.mfsha.moosefs.takeover.clients.RecordedChange.Repetition;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Keeps the last changes of names in the changelog, and joins them with their reply records at a takeover. The layouts
 * of the entries are those of filesystem.c, 3.0.117 to 4.59.2. Not thread-safe.
 *
 * <p>The age of a change counts only the time in which a master was serving. Outages are left out, because a client may
 * be unable to resend its request until after a second takeover.
 */
public final class ChangeHistory implements Tracker {
    /**
     * The maximum number of tracked changes. It far exceeds the number of unanswered requests, because each thread of a
     * mount has at most one.
     */
    static final int CAPACITY = 4_096;

    /**
     * How long a change counts as recent. A mount that gets no reply reconnects within 15 s, and resends within another
     * 10 s (mastercomm.c, fs_receive_thread and fs_sendandreceive).
     */
    private static final long WINDOW_SECONDS = 30;

    /**
     * The interval between two entries adds at most this much to the age of a change, because a longer interval may be
     * an outage.
     */
    private static final long MAX_INTERVAL_SECONDS = 2;

    private static final long RENAME_EXCHANGE = 1;

    /**
     * @param unlinked the inode that may have moved to the trash; 0 for none
     * @param createsAnyName whether it may also have created names that its entry does not mention
     */
    private record Change(Effect effect, long unlinked, boolean createsAnyName) {}

    private record Sender(long session, int thread) {}

    private record Use(long session, Name name) {}

    private final EntryRing changes = new EntryRing();
    private long lastSeconds;
    private long servedSeconds;
    private long lastUnknownVersion;

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (lastSeconds != 0) {
            servedSeconds += Math.clamp(entry.timestampSeconds() - lastSeconds, 0, MAX_INTERVAL_SECONDS);
        }
        lastSeconds = Math.max(lastSeconds, entry.timestampSeconds());
        Effect effect = effectOf(entry);
        if (effect.creates().isPresent()
                || effect.removes().isPresent()
                || effect.operation().isPresent()) {
            changes.add(entry.unparsed(), servedSeconds);
        }
    }

    /** Ignores the records of all earlier changes, because an unrecognized entry may have undone any of them. */
    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        lastUnknownVersion = entry.version();
    }

    private static Change changeOf(ParsedEntry entry) throws MetadataException {
        long unlinked = entry.operation() == ChangelogOperation.UNLINK ? entry.numericResult() : 0;
        return new Change(effectOf(entry), unlinked, createsAnyName(entry));
    }

    private static Effect effectOf(ParsedEntry entry) throws MetadataException {
        return switch (entry.operation().onFiles()) {
            case CREATE, SYMLINK -> Effect.creating(Name.of(entry, 0));
            case LINK -> Effect.creating(Name.of(entry, 1));
            case UNLINK -> Effect.removing(Name.of(entry, 0));
            case MOVE ->
                entry.arguments().size() > 4 && entry.number(4) == RENAME_EXCHANGE
                        ? Effect.of(new Exchange(Name.of(entry, 0), Name.of(entry, 2)))
                        : Effect.renaming(Name.of(entry, 0), Name.of(entry, 2));
            case SNAPSHOT ->
                entry.number(0) == 0 ? Effect.removing(Name.of(entry, 1)) : Effect.creating(Name.of(entry, 1));
            case APPEND -> Effect.of(new Append(entry.number(0), entry.number(1)));
            case RESTORE, PURGE -> Effect.removing(Name.inTrash(entry.number(0)));
            case NONE, FREE_INODES -> Effect.NONE;
        };
    }

    /** An undeletion restores a whole path, and a snapshot can be merged into existing directories. */
    private static boolean createsAnyName(ParsedEntry entry) throws MetadataException {
        return switch (entry.operation().onFiles()) {
            case RESTORE -> true;
            case SNAPSHOT -> {
                List<Long> counts = entry.numericResults();
                yield entry.number(0) != 0
                        && (counts.size() <= ParsedEntry.SNAPSHOT_EXISTING_INDEX
                                || counts.get(ParsedEntry.SNAPSHOT_EXISTING_INDEX) > 0);
            }
            default -> false;
        };
    }

    /**
     * Joins the recent changes with their records. Call this only if the changelog has every acknowledged entry. A lost
     * entry may have undone a change, and its mount may have seen that.
     *
     * @param records the reply records by version
     */
    public UnansweredChanges unanswered(SessionTracker sessions, Map<Long, ReplyRecord> records) {
        var attribution = new Attribution();
        long unknownVersion = lastUnknownVersion;
        for (ChangelogEntry entry : changes.newestFirst(at -> servedSeconds - at <= WINDOW_SECONDS)) {
            Optional<ReplyRecord> record = entry.version() > unknownVersion
                    ? Optional.ofNullable(records.get(entry.version())).filter(found -> found.belongsTo(entry.text()))
                    : Optional.empty();
            try {
                attribution.addEarlier(changeOf(ParsedEntry.parse(entry)), record);
            } catch (MetadataException _) { // An entry with an unexpected result counts as unrecognized.
                unknownVersion = Math.max(unknownVersion, entry.version());
            }
        }
        attribution.unanswered.removeIf(change -> sessions.isAbsent(change.session()));
        return new UnansweredChanges(attribution.unanswered, attribution.unrecorded, sessions.roots());
    }

    /** Returns the value for a takeover that may lack acknowledged entries. It has only the sessions' directories. */
    public static UnansweredChanges none(SessionTracker sessions) {
        return new UnansweredChanges(List.of(), Set.of(), sessions.roots());
    }

    /** The senders of the recent changes. It is built from the newest change to the oldest. */
    private static final class Attribution {
        private final List<RecordedChange> unanswered = new ArrayList<>();
        private final Set<Operation> unrecorded = new HashSet<>();

        // These describe the changes that follow the one being added.
        private final Set<Sender> senders = new HashSet<>();
        private final Set<Use> uses = new HashSet<>();
        private final Set<Name> created = new HashSet<>();
        private final Set<Name> removed = new HashSet<>();
        private final Set<Long> unlinked = new HashSet<>();
        private final Set<Name> finallyAbsent = new HashSet<>();
        private boolean anyNameCreated;

        private void addEarlier(Change change, Optional<ReplyRecord> record) {
            Effect effect = change.effect;
            record.ifPresentOrElse(
                    found -> addRecorded(change, found),
                    () -> effect.operation().ifPresent(unrecorded::add));
            if (effect.removes().isPresent()) {
                Name name = effect.removes().get();
                removed.add(name);
                if (!wasCreatedLater(name)) {
                    finallyAbsent.add(name);
                }
            }
            effect.creates().ifPresent(created::add);
            unlinked.add(change.unlinked);
            anyNameCreated |= change.createsAnyName;
        }

        /** A thread has one request at a time, and the kernel serializes a mount's changes of one name. */
        private void addRecorded(Change change, ReplyRecord record) {
            boolean isLast = senders.add(new Sender(record.session(), record.thread()));
            for (Name name : change.effect.names()) {
                isLast &= uses.add(new Use(record.session(), name));
            }
            if (isLast && record.reply().isPresent()) {
                Packet reply = record.reply().get();
                repetitionOf(change)
                        .map(repetition -> new RecordedChange(record.session(), change.effect, reply, repetition))
                        .ifPresent(unanswered::add);
            }
        }

        /** Returns empty if an equal request may be a new one, and executing a resent one again destroys nothing. */
        private Optional<Repetition> repetitionOf(Change change) {
            Effect effect = change.effect;
            if (effect.operation().isPresent()) {
                return Optional.of(Repetition.AMBIGUOUS);
            }
            if (effect.removes().isEmpty()) {
                boolean repeatable = change.createsAnyName
                        || wasRemovedLater(effect.creates().orElseThrow());
                return repeatable ? Optional.empty() : Optional.of(Repetition.RESENT);
            }
            Name name = effect.removes().get();
            if (name.isInTrash()) {
                return unlinked.contains(name.directory()) ? Optional.empty() : Optional.of(Repetition.RESENT);
            }
            if (!wasCreatedLater(name)) {
                return Optional.of(Repetition.RESENT);
            }
            return Optional.of(finallyAbsent.contains(name) ? Repetition.AMBIGUOUS_BUT_ABSENT : Repetition.AMBIGUOUS);
        }

        private boolean wasCreatedLater(Name name) {
            return anyNameCreated || created.contains(name);
        }

        private boolean wasRemovedLater(Name name) {
            return removed.contains(name);
        }
    }
}
