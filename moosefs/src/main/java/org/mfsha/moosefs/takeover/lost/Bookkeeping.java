package org.mfsha.moosefs.takeover.lost;

import static org.mfsha.moosefs.files.ChangelogOperation.CHUNKADD;
import static org.mfsha.moosefs.files.ChangelogOperation.CREATE;
import static org.mfsha.moosefs.files.ChangelogOperation.NEXTCHUNKID;
import static org.mfsha.moosefs.files.ChangelogOperation.ROLLBACK;
import static org.mfsha.moosefs.files.ChangelogOperation.SESCONNECTED;
import static org.mfsha.moosefs.files.ChangelogOperation.SESDISCONNECTED;
import static org.mfsha.moosefs.files.ChangelogOperation.SESSION;
import static org.mfsha.moosefs.files.ChangelogOperation.SETVERSION;
import static org.mfsha.moosefs.files.ChangelogOperation.SNAPSHOT;
import static org.mfsha.moosefs.files.ChangelogOperation.UNLINK;
import static org.mfsha.moosefs.files.ChangelogOperation.UNLOCK;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.InodeReservation;

/**
 * Filters the list of entries that were lost in a failover, so that the operator sees only the changes that clients
 * made. It removes {@link TakeoverEntries}, and mfsmaster's own entries of the same kinds. Stateless.
 */
public final class Bookkeeping {
    private static final Set<String> OPERATIONS =
            names(SESCONNECTED, SESDISCONNECTED, SESSION, UNLOCK, ROLLBACK, SETVERSION, CHUNKADD, NEXTCHUNKID);

    private static final Set<String> RESERVATION_OPERATIONS = names(CREATE, SNAPSHOT, UNLINK);
    private static final Pattern RESERVATION_DIRECTORY =
            Pattern.compile("/" + Pattern.quote(InodeReservation.NAME_PREFIX) + "[0-9a-f-]{36}");

    private Bookkeeping() {}

    /**
     * Returns the names of the operations. A {@link LostChange} stores only a name, because its operation may be
     * unknown to mfsha.
     */
    private static Set<String> names(ChangelogOperation... operations) {
        return Stream.of(operations).map(ChangelogOperation::name).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Returns only the changes that clients made.
     *
     * @param changes in version order; they may start within an {@link InodeReservation}
     */
    public static List<LostChange> removeFrom(List<LostChange> changes) {
        List<LostChange> kept = new ArrayList<>();
        for (LostChange change : changes) {
            if (isReservationDirectory(change, UNLINK)) {
                removeReservation(kept, change.seconds());
            } else if (!OPERATIONS.contains(change.operation())) {
                kept.add(change);
            }
        }
        return kept;
    }

    /**
     * Removes the entries of one {@link InodeReservation} from the end of the list, back to the creation of its
     * directory. All of these entries have the given timestamp.
     */
    private static void removeReservation(List<LostChange> changes, long seconds) {
        boolean complete = false;
        while (!complete
                && !changes.isEmpty()
                && changes.getLast().seconds() == seconds
                && RESERVATION_OPERATIONS.contains(changes.getLast().operation())) {
            complete = isReservationDirectory(changes.removeLast(), CREATE);
        }
    }

    private static boolean isReservationDirectory(LostChange change, ChangelogOperation operation) {
        return change.operation().equals(operation.name())
                && change.path()
                        .filter(RESERVATION_DIRECTORY.asMatchPredicate())
                        .isPresent();
    }
}
