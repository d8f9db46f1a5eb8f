package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeoutException;

/**
 * Creates a few files for each of several goals, in the directories {@code old/goalN}. A pair gets the goals 1, 2 and
 * 3. With one chunkserver per host, it can never reach the goal 3. A trio gets the goals 2 and 3, and its images have
 * three copies, whatever the goal of its other files is.
 */
public final class MixedGoals {
    /** The number of files for each goal. Each has one chunk. */
    public static final int FILES_PER_GOAL = 4;

    private static final int HIGHEST_GOAL = 3;

    private MixedGoals() {}

    /** Writes the files, and waits for their copies. See {@link SiteHistory} for the preconditions. */
    public static void create(Lab lab) throws IOException, InterruptedException, TimeoutException {
        for (int goal = isTrio(lab) ? 2 : 1; goal <= HIGHEST_GOAL; goal++) {
            var files = new OldFiles(lab, "goal" + goal, goal);
            files.write(FILES_PER_GOAL);
            var _ = files.awaitCopies();
        }
        Files.createFile(marker(lab));
    }

    /**
     * Creates a directory for disk images. In a trio with mixed goals, its files get three copies. Otherwise it
     * inherits the goal of its parent.
     *
     * @param directory a path in a mount of client1
     */
    public static void createImageDirectory(Lab lab, Path directory) throws IOException, InterruptedException {
        Files.createDirectory(directory);
        if (Files.exists(marker(lab)) && isTrio(lab)) {
            OldFiles.setGoal(lab, directory, "images", HIGHEST_GOAL);
        }
    }

    /** Returns the number of copies that the goals require, but for which the lab has no chunkserver. */
    static int impossibleCopies(Lab lab) {
        return Files.exists(marker(lab))
                ? FILES_PER_GOAL * Math.max(0, HIGHEST_GOAL - lab.chunkservers().size())
                : 0;
    }

    private static boolean isTrio(Lab lab) {
        return lab.chunkserverHosts().size() >= HIGHEST_GOAL;
    }

    private static Path marker(Lab lab) {
        return lab.spec().directory().resolve("mixed-goals");
    }
}
