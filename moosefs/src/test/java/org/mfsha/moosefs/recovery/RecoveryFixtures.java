package org.mfsha.moosefs.recovery;

import java.util.Map;
import java.util.Set;

/** Defines the request types, the inode and the chunk that the tests of {@link RecoveryPolicy} share. */
public final class RecoveryFixtures {
    public static final int READ = 432;
    public static final int WRITE = 434;
    public static final int END = 436;
    public static final int FILE = 5;
    public static final long CHUNK = 70;
    public static final Map<Long, Set<Long>> OPEN_IN_BOTH_SESSIONS = Map.of((long) FILE, Set.of(1L, 2L));

    private RecoveryFixtures() {}
}
