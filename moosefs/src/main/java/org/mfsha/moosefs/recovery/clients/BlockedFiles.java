package org.mfsha.moosefs.recovery.clients;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Remembers until the next tick which files a session blocks, because thousands of requests may wait for one file with
 * thousands of openers.
 *
 * @param <C> the conditions of a session for which requests for its open files have to wait
 */
public final class BlockedFiles<C extends Enum<C>> {
    /** Bounds the memory while no tick runs. */
    private static final int MAX_FILES = 16_384;

    private record File(long inode, Enum<?> condition) {}

    private final Set<File> blocked = new HashSet<>();

    /** Creates an empty table. */
    public BlockedFiles() {}

    /**
     * Returns whether one of a file's openers is in the condition, or has been since the last {@link #clear}.
     *
     * @param isInCondition tests a session
     */
    public boolean isBlocked(long inode, C condition, Stream<Long> openers, Predicate<Long> isInCondition) {
        var file = new File(inode, condition);
        if (!blocked.contains(file) && openers.anyMatch(isInCondition)) {
            if (blocked.size() >= MAX_FILES) {
                blocked.clear();
            }
            blocked.add(file);
        }
        return blocked.contains(file);
    }

    /** Forgets all results. Call this in each tick. */
    public void clear() {
        blocked.clear();
    }
}
