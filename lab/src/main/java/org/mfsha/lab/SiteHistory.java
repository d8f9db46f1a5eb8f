package org.mfsha.lab;

import java.io.IOException;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;

/**
 * Selects the states that years of operation have left in a {@link SmallSite}.
 *
 * <p>A test can also call the method {@code create} of each state, once per lab. The lab must have been prepared by
 * {@link SmallSite#prepare}, all its chunkservers must have reported their disks, and no load may run yet.
 *
 * @param drainedChunkserver see {@link DrainedChunkserver}
 * @param lostChunk see {@link LostChunk}
 * @param mixedGoals see {@link MixedGoals}
 */
public record SiteHistory(boolean drainedChunkserver, boolean lostChunk, boolean mixedGoals) {
    /** A new site. */
    public static final SiteHistory NONE = new SiteHistory(false, false, false);

    /** A site with all states. */
    public static final SiteHistory ALL = new SiteHistory(true, true, true);

    /** The directory with the files of all states, relative to the mount point. No load changes them. */
    public static final String DIRECTORY = "old";

    static SiteHistory random(RandomGenerator random) {
        return new SiteHistory(random.nextBoolean(), random.nextBoolean(), random.nextBoolean());
    }

    /** Loses the chunk last, so that the other states are created in a healthy cluster. */
    void create(Lab lab, int siteGoal) throws IOException, InterruptedException, TimeoutException {
        if (drainedChunkserver) {
            DrainedChunkserver.create(lab, siteGoal);
        }
        if (mixedGoals) {
            MixedGoals.create(lab);
        }
        if (lostChunk) {
            LostChunk.create(lab);
        }
    }

    /** Returns the number of copies that mfsmaster always lacks because of the states that a lab has. */
    static int absentCopies(Lab lab) throws IOException {
        return (LostChunk.of(lab).isPresent() ? LostChunk.GOAL : 0) + MixedGoals.impossibleCopies(lab);
    }

    /** Returns the options of {@code bin/lab up}, each preceded by a space. */
    String options() {
        return (drainedChunkserver ? " --drained-chunkserver" : "")
                + (lostChunk ? " --lost-chunk" : "")
                + (mixedGoals ? " --mixed-goals" : "");
    }
}
