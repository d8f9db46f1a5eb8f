package org.mfsha.moosefs.takeover.ids;

import java.util.List;

/** Provides the operations of a real {@link InodeReservation} to the tests of other packages. */
public final class TestReservations {
    private static final long FIRST_INODE = 5_000;

    private TestReservations() {}

    /** Returns the operations, without timestamps, that reserve at least this many numbers. */
    public static List<String> operations(long count) {
        try (var used = new InodeBitmap()) {
            return InodeReservation.operations(used.absentFrom(FIRST_INODE), count);
        }
    }
}
