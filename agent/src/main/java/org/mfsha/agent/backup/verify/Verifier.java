package org.mfsha.agent.backup.verify;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.moosefs.compare.ComparisonResult;
import org.mfsha.moosefs.compare.Divergence;
import org.mfsha.moosefs.compare.MetadataComparison;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.takeover.clients.ClosedSessions;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.wire.CheckpointDownload;
import org.mfsha.moosefs.wire.DownloadLimit;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.installation.OfflineRestore;
import org.mfsha.node.installation.OfflineRestore.RestorePriority;
import org.mfsha.node.status.Verification;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;

/**
 * Verifies a replica by rebuilding it to a version that the leader has saved and comparing the two checkpoints. The
 * replica is only read. Verification is slow. Not thread-safe.
 */
public final class Verifier {
    private static final Logger LOG = System.getLogger(Verifier.class.getName());
    private static final List<String> LOCK_SECTIONS = List.of("FLCK", "PLCK");
    private static final String WORK_DIR_PREFIX = "verify-";
    private static final Duration DOWNLOAD_STEP_TIMEOUT = Duration.ofSeconds(10);
    /** Loading 100 million inodes takes minutes, and several times as long at the lowest priority. */
    private static final Duration RESTORE_TIMEOUT = Duration.ofHours(2);

    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final ReplicaDirStore store;
    private final MasterLauncher launcher;
    private final Progress progress;
    private final DownloadLimit downloadLimit;
    private final ResourceCheck resourceCheck = new ResourceCheck(Path.of("/proc"));

    /**
     * @param store provides the working directory, and quarantines checkpoints that differ
     * @param launcher runs the same mfsmaster binary that is used for serving
     * @param progress receives progress updates
     */
    public Verifier(ReplicaDirStore store, MasterLauncher launcher, Progress progress, DownloadLimit downloadLimit) {
        this.downloadLimit = downloadLimit;
        this.store = store;
        this.launcher = launcher;
        this.progress = progress;
    }

    /** Deletes the working directories of verifications that were interrupted when the agent exited. */
    public void deleteStaleWorkDirs() {
        try (Stream<Path> entries = Files.list(store.runDirectory())) {
            for (Path entry : entries.filter(
                            each -> each.getFileName().toString().startsWith(WORK_DIR_PREFIX))
                    .toList()) {
                FileTrees.delete(entry);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not delete the working directory of an earlier verification", e);
        }
    }

    /**
     * Compares a replica with a checkpoint that the leader saves on request or, failing that, with the leader's latest
     * checkpoint.
     *
     * @param currentTarget supplies the current verification target; the verification is aborted when this node is no
     *     longer a hot standby
     */
    public Verification verify(VerifyTarget target, Supplier<Optional<VerifyTarget>> currentTarget)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        try {
            return compare(target, currentTarget, startNanos);
        } catch (VerificationSkippedException e) {
            return result(Verification.Result.NOT_COMPARED, 0, Failures.message(e), List.of(), startNanos);
        } catch (IOException | RuntimeException e) {
            if (currentTarget.get().isEmpty()) {
                String text = "verification aborted because this node is no longer a hot standby";
                return result(Verification.Result.NOT_COMPARED, 0, text, List.of(), startNanos);
            }
            LOG.log(Level.ERROR, "verification of replica " + target.replicaDir() + " failed", e);
            return result(Verification.Result.FAILED, 0, Failures.message(e), List.of(), startNanos);
        }
    }

    private Verification compare(VerifyTarget target, Supplier<Optional<VerifyTarget>> currentTarget, long startNanos)
            throws IOException, InterruptedException, VerificationSkippedException {
        BooleanSupplier shouldContinue = () -> currentTarget.get().isPresent();
        resourceCheck.checkMemory(target.pid());
        checkSameMooseFsVersion(target);
        Path changelog = target.replicaDir().resolve(ReplicaDir.CHANGELOG_NAME);
        // Check before requesting a save from the leader, using the size of the local checkpoint as an estimate.
        resourceCheck.checkDisk(
                store.runDirectory(), Files.size(target.replicaDir().resolve(ReplicaDir.CHECKPOINT_NAME)), changelog);
        CheckpointDownload.CheckpointInfo saved = fetch(
                        target,
                        () -> launcher.saveRequest().await(target.nextVersion(), target.master(), shouldContinue))
                .orElseThrow(() -> new VerificationSkippedException(
                        target.leader() + " has never saved its metadata" + nextSaveHint()));
        checkVersion(target, saved.version(), currentTarget);
        resourceCheck.checkDisk(store.runDirectory(), saved.sizeBytes(), changelog);
        Path workDir =
                Files.createDirectory(store.runDirectory().resolve(WORK_DIR_PREFIX + System.currentTimeMillis()));
        boolean keep = false;
        try {
            Path fetched = Files.createDirectory(workDir.resolve("leader"));
            progress.start(
                    "downloading the checkpoint from " + target.leader(),
                    saved.sizeBytes(),
                    () -> FileReadTracker.directorySize(fetched));
            MetadataFile downloaded = fetch(
                    target,
                    () -> CheckpointDownload.checkpointInto(
                            fetched, target.master(), DOWNLOAD_STEP_TIMEOUT, downloadLimit));
            boolean hadInvalidLocks = CheckpointRepair.apply(downloaded.path()).contains("PLCK");
            MetadataFile leader = MetadataFile.open(downloaded.path());
            checkVersion(target, leader.version(), currentTarget); // The leader may have saved again in the meantime.
            ReplicaDirStore.Copy copy = store.assembleForRestore(
                    ReplicaDirSource.scan(target.replicaDir()),
                    workDir.resolve("rebuilt"),
                    OptionalLong.of(leader.version()));
            ReplicaDir replica = copy.replica();
            OfflineRestore.trackProgress(progress, "rebuilding the replica", replica.directory());
            MetadataFile rebuilt = MetadataFile.open(launcher.offlineRestore(RestorePriority.BACKGROUND)
                    .run(replica.directory(), RESTORE_TIMEOUT, shouldContinue));
            progress.start("comparing the checkpoints", FileReadTracker.byThisProcess(List.of(leader.path())));
            ComparisonResult comparison =
                    MetadataComparison.of(leader, rebuilt, ClosedSessions.findUnmatched(leader, rebuilt));
            if (copy.filter().lacksLocks() || hadInvalidLocks) {
                comparison = comparison.without(LOCK_SECTIONS, "the standby could not replay some file locks");
            }
            keep = !comparison.isEqual();
            return keep ? different(target, comparison, workDir, startNanos) : equal(target, comparison, startNanos);
        } finally {
            progress.stop();
            if (!keep) {
                FileTrees.delete(workDir);
            }
        }
    }

    private interface Fetch<T> {
        T run() throws IOException, InterruptedException;
    }

    /**
     * Runs a request to the leader. A connection failure skips the verification, because it does not indicate a problem
     * with the replica.
     */
    private static <T> T fetch(VerifyTarget target, Fetch<T> fetch)
            throws VerificationSkippedException, InterruptedException {
        try {
            return fetch.run();
        } catch (IOException e) {
            throw new VerificationSkippedException(
                    "could not download the checkpoint from " + target.leader() + ": " + e.getMessage());
        }
    }

    /**
     * Checks that the leader and this node run the same MooseFS version. Different versions save the same metadata in
     * different layouts, and a newer version may clean up data left by an older one (4.59.2 does so for the storage
     * classes of 4.57.5: storageclass.c, sclass_load).
     */
    private void checkSameMooseFsVersion(VerifyTarget target)
            throws VerificationSkippedException, InterruptedException {
        String leaderVersion = fetch(target, () -> {
                    try (MasterProbe master = MasterProbe.connect(target.master(), DOWNLOAD_STEP_TIMEOUT)) {
                        return master.version();
                    }
                })
                .toString();
        String localVersion = MooseVersion.parse(launcher.installedVersion())
                .map(MooseVersion::toString)
                .orElse("of an unknown version");
        if (!localVersion.equals(leaderVersion)) {
            throw new VerificationSkippedException(target.leader() + " runs MooseFS " + leaderVersion
                    + " and this node runs MooseFS " + localVersion + "; different versions may save the same metadata "
                    + "differently, so retry when both run the same version");
        }
    }

    private static void checkVersion(VerifyTarget target, long saved, Supplier<Optional<VerifyTarget>> currentTarget)
            throws VerificationSkippedException {
        if (saved <= target.checkpointVersion()) {
            throw new VerificationSkippedException(
                    target.nextVersion() == target.checkpointVersion()
                            ? "nothing to compare: the metadata has not changed since "
                                    + "this node's replica was built from version " + target.checkpointVersion()
                            : "no checkpoint to compare with: " + target.leader()
                                    + " has not saved its metadata since this node's replica was built from version "
                                    + target.checkpointVersion() + nextSaveHint());
        }
        // The replica has advanced since the verification started.
        long nextVersion = currentTarget
                .get()
                .filter(now -> now.replicaDir().equals(target.replicaDir()))
                .orElse(target)
                .nextVersion();
        if (saved > nextVersion) {
            throw new VerificationSkippedException("this node's replica is at version " + nextVersion + ", but "
                    + target.leader() + " saved version " + saved + "; retry when this node has caught up");
        }
    }

    /**
     * Returns a message suffix with the time of the next save. MooseFS saves on the hour, every METADATA_SAVE_FREQ
     * hours (metadata.c, meta_dostoreall).
     */
    private static String nextSaveHint() {
        Instant hour = Instant.now().truncatedTo(ChronoUnit.HOURS).plus(1, ChronoUnit.HOURS);
        return "; MooseFS saves on the hour, next at " + TIME_FORMAT.format(hour)
                + " UTC unless METADATA_SAVE_FREQ is above 1";
    }

    private static Verification equal(VerifyTarget target, ComparisonResult comparison, long startNanos) {
        String text = "the replica matches the metadata that " + target.leader() + " saved at version "
                + comparison.version() + ": checkpoint at version "
                + target.checkpointVersion() + " and " + (comparison.version() - target.checkpointVersion())
                + " changelog entries, "
                + comparison.sections().size() + " sections"
                + (comparison.skipped().isEmpty() ? "" : "; not compared: " + String.join(", ", comparison.skipped()));
        return result(Verification.Result.EQUAL, comparison.version(), text, List.of(), startNanos);
    }

    private Verification different(VerifyTarget target, ComparisonResult comparison, Path workDir, long startNanos)
            throws IOException {
        Path quarantined = store.archive(workDir, ReplicaDirStore.DIFFERS);
        List<String> differences =
                comparison.divergences().stream().map(Divergence::format).toList();
        String text =
                "replica " + target.replicaDir().getFileName() + " DIFFERS from the metadata that " + target.leader()
                        + " saved at version " + comparison.version() + " in "
                        + String.join(
                                ", ",
                                comparison.divergences().stream()
                                        .map(Divergence::section)
                                        .toList())
                        + "; both checkpoints were saved in " + quarantined;
        return result(Verification.Result.DIFFERENT, comparison.version(), text, differences, startNanos);
    }

    private static Verification result(
            Verification.Result result, long version, String text, List<String> differences, long startNanos) {
        long millis = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
        return new Verification(
                Instant.ofEpochMilli(System.currentTimeMillis()), result, version, text, differences, millis);
    }
}
