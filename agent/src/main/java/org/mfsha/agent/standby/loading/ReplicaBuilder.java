package org.mfsha.agent.standby.loading;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.MasterVersions;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReceivedLog;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.standby.stream.LogFetchClient;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.wire.CheckpointDownload;
import org.mfsha.moosefs.wire.DownloadLimit;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.installation.OfflineRestore;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;

/**
 * Builds a new replica directory and starts a standby that loads it. This is slow, so it must not run on the core
 * thread or on the {@link ReplicaThread}. A restart ignores the new replica until {@link StandbySwap#commit} has
 * succeeded.
 */
public final class ReplicaBuilder {
    private static final Logger LOG = System.getLogger(ReplicaBuilder.class.getName());

    /** A save that takes longer is not cancelled, and the next attempt uses its result. */
    private static final Duration SAVE_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration CHECKPOINT_TIMEOUT = Duration.ofHours(6);
    private static final Duration DOWNLOAD_STEP_TIMEOUT = Duration.ofSeconds(10);

    private final ReplicaDirStore store;
    private final MasterLauncher launcher;
    private final LogFetchClient peers;
    private final DownloadLimit downloadLimit;
    private final Progress progress = new Progress();
    private volatile BooleanSupplier obsolete = () -> false;

    public ReplicaBuilder(
            ReplicaDirStore store, MasterLauncher launcher, LogFetchClient peers, DownloadLimit downloadLimit) {
        this.downloadLimit = downloadLimit;
        this.store = store;
        this.launcher = launcher;
        this.peers = peers;
    }

    /**
     * Sets a condition that is polled while mfsmaster loads a replica. If it becomes true, the build ends with a
     * {@link CancellationException}.
     */
    public void cancelLoadsWhile(BooleanSupplier condition) {
        obsolete = condition;
    }

    /** Returns the progress of the current build as text, or empty if there is none to report. */
    public Optional<String> progress() {
        return progress.format();
    }

    /** Returns the release of the mfsmaster that runs in this state; see {@link MasterLauncher#runningRelease}. */
    public Optional<MasterRelease> runningRelease(ReplicaState state) {
        return launcher.runningRelease(state.ifHot()
                .map(standby -> standby.replica().directory())
                .or(() -> state.ifServing().map(ActiveMaster::directory)));
    }

    /** Compares this node's installed and running mfsmaster with the leader's. May run the installed binary. */
    public MasterVersions versions(ReplicaLifecycle lifecycle) {
        return versions(lifecycle, launcher.installedRelease());
    }

    /** Returns whether a replacement would lack the interposer that this standby has, or that is not known yet. */
    public boolean wouldLoseInterposer(Standby standby) {
        return standby.interposerBlocker().isEmpty()
                && !launcher.interposerVerdict().acceptsInstalledProgram();
    }

    /** Returns whether a standby must be replaced; see {@link MasterLauncher#replaysWithOwnSettings}. */
    public boolean replaysWithOwnSettings(Standby standby) {
        return launcher.replaysWithOwnSettings(standby.replica().directory());
    }

    /** Returns why the running standby's mfsmaster must not take over from the leader's. Does not block. */
    public Optional<String> runningTooOldReason(ReplicaLifecycle lifecycle) {
        return versions(lifecycle, Optional.empty()).runningTooOldReason();
    }

    private MasterVersions versions(ReplicaLifecycle lifecycle, Optional<MasterRelease> installed) {
        return new MasterVersions(
                installed,
                runningRelease(lifecycle.state()),
                lifecycle.leaderMasterVersion().flatMap(MasterRelease::parse),
                store.rejectedEntries().blocking().isPresent());
    }

    /**
     * Builds a replica from the local files of a former standby or leader, without modifying them.
     *
     * @param untilVersion the first version to exclude, if the entries from that version on are not part of the
     *     committed history
     */
    Standby fromLocal(DiskData data, OptionalLong untilVersion) throws IOException, InterruptedException {
        OptionalLong limit = data.buildLimit(untilVersion);
        return store.takeCheckpointRequest(data.directory())
                ? saveAndLoad(data.source(), data.lineage(), limit)
                : assembleAndLoad(data.source(), data.lineage(), limit);
    }

    /** Builds a replica whose checkpoint includes all entries of the source. */
    private Standby saveAndLoad(ReplicaDirSource source, Lineage lineage, OptionalLong untilVersion)
            throws IOException, InterruptedException {
        Path work = store.runDirectory().resolve("checkpoint");
        discard(work);
        try {
            ReplicaDir copy =
                    store.assembleForRestore(source, work, untilVersion).replica();
            OfflineRestore.trackProgress(progress, "saving a checkpoint", work);
            launcher.offlineRestore(OfflineRestore.RestorePriority.URGENT).run(work, CHECKPOINT_TIMEOUT, () -> true);
            return assembleAndLoad(ReplicaDirSource.scan(work), lineage, OptionalLong.of(copy.nextVersion()));
        } finally {
            progress.stop();
            discard(work);
        }
    }

    /**
     * Builds a replica from the data directory of an existing MooseFS installation, without modifying it. The
     * installation's mfsmaster must be stopped.
     */
    Standby fromInstallation(Path directory) throws IOException, InterruptedException {
        try (InstallationLock lock = InstallationLock.acquire(directory)) {
            LOG.log(Level.INFO, "importing the metadata of the MooseFS installation in {0}", lock.directory());
            return assembleAndLoad(ReplicaDirSource.scan(directory), Lineage.EMPTY, OptionalLong.empty());
        }
    }

    /**
     * Builds a replica from a checkpoint downloaded from the leader's mfsmaster.
     *
     * <p>Checks twice with the leader's agent that it serves the log of the expected epoch. The check before the
     * download is needed because a takeover in progress can still be undone, and its entries would then never be
     * committed. The check after the download is needed because the node may have lost and regained the leadership
     * since this node started to follow it. Its mfsmaster would then write a different log, and valid entries would be
     * treated as diverged. Epochs only increase, so a node that serves the epoch's log after the download cannot have
     * served a later log during it.
     */
    Standby fromLeader(FollowedLeader followedLeader) throws IOException, InterruptedException {
        Path download = store.runDirectory().resolve("download");
        downloadFromLeader(followedLeader, download);
        Standby standby = assembleAndLoad(
                ReplicaDirSource.scan(download), followedLeader.leader().lineage(), OptionalLong.empty());
        clearDirectory(download);
        return standby;
    }

    private void downloadFromLeader(FollowedLeader followedLeader, Path download)
            throws IOException, InterruptedException {
        KnownLeader leader = followedLeader.leader();
        clearDirectory(download);
        peers.requireServingLogOf(leader.id(), leader.epoch());
        requireUsableCheckpoint(followedLeader.route());
        CheckpointDownload.Result result = download(download, followedLeader.route());
        if (!(result instanceof CheckpointDownload.Result.Complete)) {
            throw new IOException("could not download a checkpoint from the leader: " + result);
        }
        peers.requireServingLogOf(leader.id(), leader.epoch());
    }

    /**
     * Downloads a new replica from the leader, and returns its log. Unlike {@link #fromLeader}, it does not load the
     * replica.
     *
     * @param minVersion the version that the download must reach
     */
    Optional<ReceivedLog> download(FollowedLeader leader, long minVersion) throws IOException, InterruptedException {
        Path download = store.runDirectory().resolve("download-log");
        try {
            downloadFromLeader(leader, download);
            return assembleLog(
                    ReplicaDirSource.scan(download), leader.leader().lineage(), OptionalLong.empty(), minVersion);
        } finally {
            discard(download);
        }
    }

    /** Copies the local files up to a version into a new replica, and does not load it. */
    Optional<ReceivedLog> copy(DiskData data, long endOfHistory) throws IOException {
        long end = Math.min(data.nextVersion(), endOfHistory);
        return assembleLog(data.source(), data.lineage(), OptionalLong.of(end), end);
    }

    private Optional<ReceivedLog> assembleLog(
            ReplicaDirSource source, Lineage lineage, OptionalLong untilVersion, long minVersion) throws IOException {
        Path directory = createReplicaDir();
        Optional<ReceivedLog> log = Optional.empty();
        try {
            ReplicaDir replica = ReplicaDirAssembler.assemble(source, directory, untilVersion);
            if (replica.nextVersion() < minVersion) {
                throw new IOException("the new replica ends at version " + replica.nextVersion()
                        + ", but this node needs all entries before version " + minVersion);
            }
            DurableFile.fsyncParent(directory);
            store.chownToMaster(directory);
            log = ReceivedLog.continuing(DiskData.of(replica, lineage), Long.MAX_VALUE, store);
            return log;
        } finally {
            if (log.isEmpty()) {
                discard(directory);
            }
        }
    }

    private synchronized Path createReplicaDir() throws IOException {
        return Files.createDirectory(store.nextReplicaDir());
    }

    /**
     * Requests a new metadata save from mfsmaster if its latest checkpoint precedes an entry that cannot be replayed.
     */
    private void requireUsableCheckpoint(Route master) throws IOException, InterruptedException {
        long minVersion = store.rejectedEntries().minCheckpointVersion();
        long preferredVersion = store.rejectedEntries().preferredCheckpointVersion();
        long deadline = System.nanoTime() + SAVE_TIMEOUT.toNanos();
        if (preferredVersion > 1
                && launcher.saveRequest()
                        .await(preferredVersion, master, () -> System.nanoTime() - deadline < 0)
                        .filter(saved -> saved.version() >= minVersion)
                        .isEmpty()) {
            throw new IOException("waiting for mfsmaster to save its metadata; MooseFS 3 does so only on the hour");
        }
    }

    /**
     * Builds a replica from the unmanaged mfsmaster that is serving on this host.
     *
     * @param master the address of its metalogger port
     * @param installation its data directory
     * @param check runs after the download
     */
    Standby fromUnmanagedMaster(InetSocketAddress master, Path installation, DownloadCheck check)
            throws IOException, InterruptedException {
        Path download = store.runDirectory().resolve("download");
        clearDirectory(download);
        Route route = Route.to(master);
        launcher.saveRequest().await(1, route, () -> true);
        requireUsableCheckpoint(route);
        if (!(download(download, route) instanceof CheckpointDownload.Result.Complete(var checkpoint))) {
            throw new IOException("the unmanaged mfsmaster has never saved its metadata: wait for "
                    + "the save at the next full hour, or restart it once");
        }
        requireSameMetadata(checkpoint, installation, master);
        ReplicaDirSource source = ReplicaDirSource.scan(download);
        check.verify(source);
        Standby standby = assembleAndLoad(source, Lineage.EMPTY, OptionalLong.empty());
        clearDirectory(download);
        return standby;
    }

    /** Rejects downloaded files that must not be loaded. */
    interface DownloadCheck {
        void verify(ReplicaDirSource files) throws IOException;
    }

    private CheckpointDownload.Result download(Path directory, Route master) throws IOException {
        try {
            return CheckpointDownload.into(
                    directory,
                    master,
                    DOWNLOAD_STEP_TIMEOUT,
                    downloadLimit,
                    bytes -> progress.start(
                            "downloading the metadata", bytes, () -> FileReadTracker.directorySize(directory)));
        } finally {
            progress.stop();
        }
    }

    /**
     * Verifies that the mfsmaster at the given address is the one that uses the data directory, by comparing metadata
     * IDs.
     */
    private static void requireSameMetadata(MetadataFile downloaded, Path installation, InetSocketAddress master)
            throws IOException {
        Path saved = installation.resolve(ReplicaDir.CHECKPOINT_NAME);
        if (Files.exists(saved) && MetadataFile.open(saved).metadataId() != downloaded.metadataId()) {
            throw new IOException("the mfsmaster at " + master + " has a different metadata ID than " + saved
                    + ": MASTER_CFG and MASTER_DATA_PATH must refer to the same mfsmaster");
        }
    }

    /** Builds a replica of a new, empty file system. */
    Standby fromEmptyMetadata() throws IOException, InterruptedException {
        Path fresh = store.runDirectory().resolve("fresh");
        clearDirectory(fresh);
        launcher.createEmptyMetadata(fresh);
        return assembleAndLoad(ReplicaDirSource.scan(fresh), Lineage.EMPTY, OptionalLong.empty());
    }

    private Standby assembleAndLoad(ReplicaDirSource source, Lineage lineage, OptionalLong untilVersion)
            throws IOException, InterruptedException {
        source.ignored()
                .forEach(reason -> LOG.log(Level.WARNING, "ignoring a file while building the replica: {0}", reason));
        Path directory = createReplicaDir();
        boolean complete = false;
        try {
            long changelogBytes = source.changelogs().stream()
                    .mapToLong(FileReadTracker::size)
                    .sum();
            progress.start(
                    "merging the changelogs",
                    changelogBytes,
                    () -> FileReadTracker.size(directory.resolve(ReplicaDir.CHANGELOG_NAME)));
            ReplicaDir replica = ReplicaDirAssembler.assemble(source, directory, untilVersion);
            replica.filesWithPartialLine()
                    .forEach(file -> LOG.log(Level.WARNING, "ignoring an incomplete line of changelog {0}", file));
            FileReadTracker loaded = FileReadTracker.byChild(List.of(replica.checkpoint()));
            var replayed = new AtomicLong();
            progress.start(
                    "loading the metadata",
                    loaded.total() + FileReadTracker.size(replica.changelog()),
                    () -> replayed.get() > 0 ? loaded.total() + replayed.get() : loaded.getAsLong());
            DurableFile.fsyncParent(directory);
            Standby standby = Standby.load(replica, lineage, store, launcher, bytes -> {
                replayed.set(bytes);
                if (obsolete.getAsBoolean()) {
                    throw new CancellationException("the files of the replica were replaced while it was loading");
                }
            });
            standby.useOwnerRecords(peers.records());
            complete = true;
            return standby;
        } finally {
            progress.stop();
            if (!complete) {
                discard(directory);
            }
        }
    }

    /** Deletes the directory of a failed build. It contains only copies of files that still exist at their source. */
    static void discard(Path directory) throws IOException {
        if (Files.exists(directory)) {
            clearDirectory(directory);
            Files.delete(directory);
        }
    }

    /**
     * Creates the directory if necessary and deletes its files. Only for directories that contain nothing but copies,
     * such as downloads.
     */
    private static void clearDirectory(Path directory) throws IOException {
        Files.createDirectories(directory);
        try (var files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
    }
}
