package org.mfsha.moosefs.takeover.clients;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnOpenFiles;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Effect;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Name;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Operation;
import org.mfsha.moosefs.takeover.tracking.ReservationDetector;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * Derives {@link RecentChanges} from the changelog (filesystem.c, 3.0.117 and 4.59.2). Not thread-safe.
 *
 * <p>The age of a change counts only the time in which a master was serving. Outages are left out, because a client may
 * be unable to resend its request until after a second takeover. An unrecognized entry may have exchanged or created
 * any name.
 */
public final class RecentChangeTracker implements Tracker {
    /**
     * How long a change counts as recent. A mount that gets no reply reconnects within 15 s, and resends within another
     * 10 s (mastercomm.c, fs_receive_thread and fs_sendandreceive).
     */
    static final long WINDOW_SECONDS = 30;

    /**
     * The maximum number of tracked operations, and of tracked removals. It far exceeds the number of unanswered
     * requests, because each thread of a mount has at most one.
     */
    static final int CAPACITY = 4_096;

    /**
     * The interval between two entries adds at most this much to the age of a change, because a longer interval may be
     * an outage.
     */
    private static final long MAX_INTERVAL_SECONDS = 2;

    private static final long FORCE_REMOVAL = 4;

    private record Execution(long servedSeconds, long timestampSeconds) {}

    private record Removal(long servedSeconds, long version, OptionalLong creator) {}

    private record Recreation(Name name, long inode, Removal removal) {}

    /**
     * The last execution of each recent exchange or {@code mfsappendchunks}. This map and {@link #removals} are ordered
     * from the oldest to the newest.
     */
    private final LinkedHashMap<Operation, Execution> operations = new LinkedHashMap<>();

    private final LinkedHashMap<Name, Removal> removals = new LinkedHashMap<>();

    /**
     * Present if the last entry created a file under a name that was recently removed. If the next entry opens that
     * file, it shows which session created it ({@link RecentCreations}).
     */
    private Optional<Recreation> recreation = Optional.empty();

    private final ReceivedReplies replies = new ReceivedReplies();
    private final ChangeHistory history = new ChangeHistory();
    private final ReservationDetector reservation = new ReservationDetector();
    private long lastSeconds;
    private long servedSeconds;

    /**
     * The last value of {@link #servedSeconds} at which this tracker may have missed an operation. It starts at the
     * time of the checkpoint, because earlier operations are unknown.
     */
    private long missedAt;

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (lastSeconds != 0) {
            servedSeconds += Math.clamp(entry.timestampSeconds() - lastSeconds, 0, MAX_INTERVAL_SECONDS);
        }
        lastSeconds = Math.max(lastSeconds, entry.timestampSeconds());
        replies.accept(entry);
        Optional<Recreation> previous = recreation;
        recreation = Optional.empty();
        Effect effect = history.accept(entry, servedSeconds);
        boolean reservesInodes = reservation.accept(entry);
        switch (entry.operation().onFiles()) {
            case APPEND, MOVE, UNLINK, SYMLINK, LINK -> apply(effect, entry.version());
            case CREATE -> created(effect.creates().orElseThrow(), entry.numericResult());
            case SNAPSHOT -> {
                if (entry.number(0) != 0 && reservesInodes) {
                    apply(effect, entry.version());
                } else if (entry.number(0) != 0) {
                    removals.clear(); // A snapshot can create any name in existing directories.
                } else if ((entry.number(3) & FORCE_REMOVAL) == 0) {
                    // This is mfsrmsnapshot without -f. With -f, the name may still exist afterwards.
                    apply(effect, entry.version());
                }
            }
            // A file that is restored also gets the directories of its path, which may have any names.
            case RESTORE -> removals.clear();
            case NONE, PURGE, FREE_INODES -> {}
        }
        if (entry.operation().onOpenFiles() == OnOpenFiles.OPEN
                && previous.isPresent()
                && previous.get().inode() == entry.number(1)) {
            var creator = OptionalLong.of(entry.number(0));
            Removal removal = previous.get().removal();
            removed(previous.get().name(), new Removal(removal.servedSeconds(), removal.version(), creator));
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        recreation = Optional.empty();
        removals.clear();
        history.clear();
        missedAt = servedSeconds;
    }

    private void apply(Effect effect, long version) {
        effect.operation().ifPresent(this::executed);
        effect.removes().ifPresent(name -> removed(name, new Removal(servedSeconds, version, OptionalLong.empty())));
        effect.creates().ifPresent(removals::remove);
    }

    private void executed(Operation operation) {
        operations.putLast(operation, new Execution(servedSeconds, lastSeconds));
        if (operations.size() > CAPACITY) {
            missedAt = Math.max(missedAt, operations.pollFirstEntry().getValue().servedSeconds());
        }
    }

    private void removed(Name name, Removal removal) {
        removals.putLast(name, removal);
        if (removals.size() > CAPACITY) {
            removals.pollFirstEntry();
        }
    }

    private void created(Name name, long inode) {
        recreation = Optional.ofNullable(removals.remove(name)).map(removal -> new Recreation(name, inode, removal));
    }

    /**
     * Returns the changes whose requests a mount may resend.
     *
     * @param records the reply records by version; must be empty if the changelog may lack an acknowledged entry
     */
    public RecentChanges changes(SessionTracker sessions, Map<Long, ReplyRecord> records) {
        ChangeHistory.Attribution attribution = history.attribute(records, this::isRecent);
        List<RecordedChange> recorded = attribution.unanswered().stream()
                .filter(change -> !sessions.isAbsent(change.session()))
                .toList();
        operations.values().removeIf(execution -> !isRecent(execution.servedSeconds()));
        var unrecorded = new LinkedHashMap<>(operations);
        unrecorded.keySet().removeIf(attribution::covers);
        Set<Long> senders = new HashSet<>();
        if (!unrecorded.isEmpty()) {
            senders.addAll(connectedSince(unrecorded.firstEntry().getValue().timestampSeconds(), sessions));
        }
        recorded.stream()
                .filter(change -> change.effect().operation().isPresent())
                .forEach(change -> senders.add(change.session()));
        Map<Name, OptionalLong> removed = new HashMap<>();
        Map<Name, Long> versions = new HashMap<>();
        removals.forEach((name, removal) -> {
            if (isRecent(removal.servedSeconds()) && !attribution.coversRemovalsOf(name)) {
                removed.put(name, removal.creator());
                versions.put(name, removal.version());
            }
        });
        BiPredicate<Long, Long> received = replies.snapshot();
        return new RecentChanges(
                unrecorded.keySet(),
                !isRecent(missedAt) && sessions.isComplete(),
                senders,
                removed,
                (session, name) -> versions.containsKey(name) && received.test(session, versions.get(name)),
                sessions.roots(),
                recorded);
    }

    private Set<Long> connectedSince(long seconds, SessionTracker sessions) {
        Set<Long> readOnly = sessions.readOnly();
        return sessions.existing().stream()
                .filter(id -> !readOnly.contains(id))
                .filter(id -> sessions.disconnectedSince(id, lastSeconds).orElse(seconds) >= seconds)
                .collect(Collectors.toSet());
    }

    private boolean isRecent(long at) {
        return servedSeconds - at <= WINDOW_SECONDS;
    }
}
