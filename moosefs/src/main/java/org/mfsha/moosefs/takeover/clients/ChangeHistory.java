package org.mfsha.moosefs.takeover.clients;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Append;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Effect;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Exchange;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Name;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Operation;
import org.mfsha.moosefs.takeover.clients.RecordedChange.Repetition;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Keeps the last changes of names in the changelog, and joins them with their reply records at a takeover. The layouts
 * of the entries are those of filesystem.c, 3.0.117 to 4.59.2. Not thread-safe.
 */
final class ChangeHistory {
    private static final long RENAME_EXCHANGE = 1;

    /**
     * @param unlinked the inode that may have moved to the trash; 0 for none
     * @param createsAnyName whether it may also have created names that its entry does not mention
     */
    private record Change(Effect effect, long unlinked, boolean createsAnyName) {}

    private record Sender(long session, int thread) {}

    private record Use(long session, Name name) {}

    private final EntryRing changes = new EntryRing();

    /** Adds an entry if it changes a name, and returns its effect. */
    Effect accept(ParsedEntry entry, long servedSeconds) throws MetadataException {
        Effect effect = effectOf(entry);
        if (effect.creates().isPresent()
                || effect.removes().isPresent()
                || effect.operation().isPresent()) {
            changes.add(entry.unparsed(), servedSeconds);
        }
        return effect;
    }

    /** Forgets all changes, because an unrecognized entry may have undone any of them. */
    void clear() {
        changes.clear();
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
     * Joins the recent changes with their records.
     *
     * @param records by version; they must not be used if the changelog may lack an acknowledged entry
     * @param isRecent tests the time that was passed to {@link #accept}
     */
    Attribution attribute(Map<Long, ReplyRecord> records, LongPredicate isRecent) {
        var attribution = new Attribution();
        if (records.isEmpty()) {
            return attribution;
        }
        try {
            for (ChangelogEntry entry : changes.newestFirst(isRecent)) {
                attribution.addEarlier(
                        changeOf(ParsedEntry.parse(entry)),
                        Optional.ofNullable(records.get(entry.version()))
                                .filter(record ->
                                        record.checksum() == entry.text().hashCode()));
            }
        } catch (MetadataException _) {
            // An entry with an unexpected result may have undone any earlier change, so those count as unrecorded.
        }
        return attribution;
    }

    /** The senders of the recent changes. It is built from the newest change to the oldest. */
    static final class Attribution {
        private final List<RecordedChange> unanswered = new ArrayList<>();

        /** For each removed name and each operation, whether all its executions have a record. */
        private final Map<Name, Boolean> recordedRemovals = new HashMap<>();

        private final Map<Operation, Boolean> recordedOperations = new HashMap<>();

        // These describe the changes that follow the one being added.
        private final Set<Sender> senders = new HashSet<>();
        private final Set<Use> uses = new HashSet<>();
        private final Set<Name> created = new HashSet<>();
        private final Set<Long> unlinked = new HashSet<>();
        private final Set<Name> finallyAbsent = new HashSet<>();
        private boolean anyNameCreated;

        /** Returns the changes whose senders may still wait for the reply, newest first. */
        List<RecordedChange> unanswered() {
            return unanswered;
        }

        /** Returns whether the senders of all recent removals of a name are known. */
        boolean coversRemovalsOf(Name name) {
            return recordedRemovals.getOrDefault(name, false);
        }

        /** Returns whether the senders of all recent executions of an operation are known. */
        boolean covers(Operation operation) {
            return recordedOperations.getOrDefault(operation, false);
        }

        private void addEarlier(Change change, Optional<ReplyRecord> record) {
            Effect effect = change.effect;
            record.ifPresent(found -> addRecorded(change, found));
            if (effect.removes().isPresent()) {
                Name name = effect.removes().get();
                recordedRemovals.merge(name, record.isPresent(), Boolean::logicalAnd);
                if (!wasCreatedLater(name)) {
                    finallyAbsent.add(name);
                }
            }
            effect.operation()
                    .ifPresent(done -> recordedOperations.merge(done, record.isPresent(), Boolean::logicalAnd));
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
            return recordedRemovals.containsKey(name);
        }
    }
}
