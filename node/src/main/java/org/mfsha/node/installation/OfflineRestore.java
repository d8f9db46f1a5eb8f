package org.mfsha.node.installation;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;

/**
 * Runs {@code mfsmaster restore}, in which an unmodified mfsmaster loads a checkpoint, replays the changelog, saves the
 * result and exits. In this mode mfsmaster opens no socket, reads no exports and forks no changelog writer (init.h,
 * RestoreRunTab, 3.0.117).
 *
 * <p>A restore is the first process to be killed when memory runs out, because a standby may run beside it.
 */
public final class OfflineRestore {
    private static final Logger LOG = System.getLogger(OfflineRestore.class.getName());
    private static final String RESULT_FILE = "metadata.mfs";
    /** The temporary file that mfsmaster saves to (metadata.c, 3.0.117). */
    private static final String TEMPORARY_FILE = "metadata.mfs.back.tmp";

    private static final String MAX_OOM_SCORE_ADJ = "1000";
    /**
     * A separate session does not share the priority of the agent's session. The nice(1) increment is relative to the
     * agent's value of -19.
     */
    private static final List<String> LOWEST_PRIORITY = List.of("setsid", "nice", "-n", "38", "ionice", "-c", "3");

    private static final long POLL_INTERVAL_MILLIS = 500;

    private final Path program;
    private final MasterConfigFile template;
    private final Ownership ownership;
    private final RestorePriority priority;
    private final Path configuration;
    private final Path log;

    /** The scheduling priority of a restore. */
    public enum RestorePriority {
        /** Uses only idle CPU and disk time. */
        BACKGROUND,
        /** Runs without lowering its priority, because a caller is waiting for the result. */
        URGENT
    }

    /**
     * @param program the mfsmaster binary
     * @param template the operator's configuration
     * @param ownership the owner of all files that mfsmaster must write
     * @param runDirectory the directory for the generated configuration and mfsmaster's output
     */
    public OfflineRestore(
            Path program, MasterConfigFile template, Ownership ownership, Path runDirectory, RestorePriority priority) {
        this.program = program;
        this.template = template;
        this.ownership = ownership;
        this.priority = priority;
        this.configuration = runDirectory.resolve("mfsmaster-restore.cfg");
        this.log = runDirectory.resolve("mfsmaster-restore.log");
    }

    /**
     * Starts reporting the progress of the restore in a directory. Progress is measured by the bytes that mfsmaster has
     * read from the checkpoint and changelog, and written to the new checkpoint.
     *
     * @param description the description of the task, as shown to the operator
     */
    public static void trackProgress(Progress progress, String description, Path directory) {
        Path checkpoint = directory.resolve(ReplicaDir.CHECKPOINT_NAME);
        FileReadTracker read =
                FileReadTracker.byChild(List.of(checkpoint, directory.resolve(ReplicaDir.CHANGELOG_NAME)));
        Path saved = directory.resolve(TEMPORARY_FILE);
        progress.start(
                description,
                read.total() + FileReadTracker.size(checkpoint),
                () -> read.getAsLong() + FileReadTracker.size(saved));
    }

    /**
     * Restores the metadata from the checkpoint and changelog in a directory.
     *
     * @param timeout the maximum duration of the restore
     * @param shouldContinue polled periodically; the restore is aborted when it returns false
     * @return the metadata file that mfsmaster saved
     * @throws IOException if mfsmaster fails, times out or is aborted
     */
    public Path run(Path directory, Duration timeout, BooleanSupplier shouldContinue)
            throws IOException, InterruptedException {
        try (var emergencySaves = new EmergencySaves(Path.of("/"), MasterUser.of(template)).hideAndWatch()) {
            return run(directory, timeout, shouldContinue, emergencySaves);
        }
    }

    private Path run(Path directory, Duration timeout, BooleanSupplier shouldContinue, EmergencySaves.Watch watch)
            throws IOException, InterruptedException {
        ownership.applyWithEntries(directory);
        ConfigStore.writeForMaster(
                configuration,
                template.withWarningsLogged()
                        .with(Map.of(MasterConfigFile.DATA_PATH, directory.toString()))
                        .text(),
                ownership);
        List<String> command = new ArrayList<>();
        if (priority == RestorePriority.BACKGROUND) {
            command.addAll(LOWEST_PRIORITY);
        }
        command.addAll(List.of(program.toString(), "-f", "-c", configuration.toString(), "restore"));
        // A failed run leaves the log behind. It can quote a changelog entry, so only root may read it.
        Files.deleteIfExists(log);
        DurableFile.createUnsynced(log, DurableFile.OWNER_ONLY, Content.of("", StandardCharsets.US_ASCII));
        Process restore = Processes.start(MasterProgram.offlineProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile()));
        try {
            raiseOomScore(restore.pid());
            await(restore, timeout, shouldContinue, watch);
        } finally {
            restore.destroyForcibly();
        }
        if (restore.exitValue() != 0) {
            throw new IOException("mfsmaster restore failed (exit status " + restore.exitValue() + "): " + cause());
        }
        watch.check();
        CheckpointRepair.apply(directory.resolve(RESULT_FILE));
        return directory.resolve(RESULT_FILE);
    }

    private static void await(
            Process restore, Duration timeout, BooleanSupplier shouldContinue, EmergencySaves.Watch watch)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!restore.waitFor(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
            watch.check();
            if (!shouldContinue.getAsBoolean()) {
                throw new IOException("mfsmaster restore was aborted because this node is no longer a hot standby");
            }
            if (System.nanoTime() > deadline) {
                throw new IOException("mfsmaster restore did not finish within " + timeout.toMinutes() + " minutes");
            }
        }
    }

    /** Makes a process the first one to be killed when memory runs out. */
    static void raiseOomScore(long pid) {
        try {
            Files.writeString(Path.of("/proc/" + pid + "/oom_score_adj"), MAX_OOM_SCORE_ADJ);
        } catch (IOException e) {
            // The process may have exited already. If not, the OOM killer still prefers it to the agent.
            LOG.log(Level.DEBUG, "could not set oom_score_adj of process {0}: {1}", pid, e.getMessage());
        }
    }

    private String cause() throws IOException {
        var output = new MasterOutput();
        MasterOutput.lastLines(log).forEach(output::accept);
        return output.cause(true) + "; see " + log;
    }
}
