package org.mfsha.node.status;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;

/**
 * A completed run of {@code mfsha backup}.
 *
 * @param node the node on which it ran
 * @param at the time at which it started, by that node's wall clock; the backup has all earlier changes
 * @param version the newest metadata version that it can restore
 * @param directory the directory on that node
 */
public record BackupStatus(String node, Instant at, long version, String directory) {
    /** Allows a daily backup to be somewhat late. */
    private static final Duration MAX_AGE = Duration.ofHours(26);

    private static final StateFormat<BackupStatus> FORMAT =
            new StateFormat<>("mfsha last-backup 1", BackupStatus.class);
    private static final String FILE = "last-backup";

    /** Returns the last backup of the node with this DATA_PATH; empty if it has made none. */
    public static Optional<BackupStatus> read(Path dataPath) throws IOException {
        return FORMAT.read(dataPath.resolve(FILE)).stream().findFirst();
    }

    /** Stores this as the node's last backup, durably. */
    public void write(Path dataPath) throws IOException {
        DurableFile.write(dataPath.resolve(FILE), FORMAT.lines(List.of(this)));
    }

    /** Returns the time since the backup, which is never negative. */
    private Duration age(Instant now) {
        return now.isBefore(at) ? Duration.ZERO : Duration.between(at, now);
    }

    /** Returns the age in whole minutes, or in hours if it is at least two. */
    public String describeAge(Instant now) {
        Duration age = age(now);
        return age.toHours() < 2 ? age.toMinutes() + " min" : age.toHours() + " hours";
    }

    /** Returns a problem if this backup, as the cluster's newest, is too old. */
    public Optional<Problem> overdue(Instant now) {
        return age(now).compareTo(MAX_AGE) <= 0
                ? Optional.empty()
                : Optional.of(ProblemId.BACKUP_OVERDUE.problem(
                        Problem.CLUSTER,
                        "the last backup is " + describeAge(now) + " old",
                        "run `mfsha backup " + directory + "` on " + node + ", and check the job that should do so"));
    }
}
