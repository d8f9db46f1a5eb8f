package org.mfsha.moosefs.takeover;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognizes the lost entries that are not changes by a client: {@link TakeoverEntries}, and mfsmaster's own entries of
 * the same kinds. Stateless.
 */
public final class Bookkeeping {
    private static final Set<String> OPERATIONS =
            Set.of("SESCONNECTED", "SESDISCONNECTED", "SESSION", "UNLOCK", "CHUNKADD", "NEXTCHUNKID");

    private static final Set<String> RESERVATION_OPERATIONS = Set.of("CREATE", "SNAPSHOT", "UNLINK");
    private static final Pattern RESERVATION_DIRECTORY =
            Pattern.compile("/" + Pattern.quote(InodeReservation.NAME_PREFIX) + "[0-9a-f-]{36}");

    private Bookkeeping() {}

    /**
     * Returns the changes without such entries.
     *
     * @param changes in version order; they may start within an {@link InodeReservation}
     */
    public static List<LostChange> removeFrom(List<LostChange> changes) {
        List<LostChange> kept = new ArrayList<>();
        for (LostChange change : changes) {
            if (isReservationDirectory(change, "UNLINK")) {
                removeReservation(kept, change.seconds());
            } else if (!OPERATIONS.contains(change.operation())) {
                kept.add(change);
            }
        }
        return kept;
    }

    /** Removes the reservation at the end of the list. All of its entries have the same time. */
    private static void removeReservation(List<LostChange> changes, long seconds) {
        boolean complete = false;
        while (!complete
                && !changes.isEmpty()
                && changes.getLast().seconds() == seconds
                && RESERVATION_OPERATIONS.contains(changes.getLast().operation())) {
            complete = isReservationDirectory(changes.removeLast(), "CREATE");
        }
    }

    private static boolean isReservationDirectory(LostChange change, String operation) {
        return change.operation().equals(operation)
                && change.path()
                        .filter(RESERVATION_DIRECTORY.asMatchPredicate())
                        .isPresent();
    }
}
