package org.mfsha.agent.backup.archive;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Branch;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.DiskSpace;
import org.mfsha.node.archive.ReplicaDirScanner;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.BackupStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.SyncedCheckpoint;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Periodically archives changelog entries and checkpoints and prunes the archive, on a thread with the lowest CPU
 * priority. Thread-safe.
 */
public final class ArchiveService implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ArchiveService.class.getName());
    private static final long POLL_INTERVAL_SECONDS = 10;
    private static final long BACKUP_POLL_SECONDS = 2;
    private static final long PRUNE_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long CLOSE_TIMEOUT_SECONDS = 5;
    private static final long PAUSE_POLL_MILLIS = 200;

    /** Several times as long as chunk registration takes in the largest known installations. */
    private static final Duration MAX_PAUSE = Duration.ofMinutes(30);

    private static final Set<ProblemId> LACK_OF_SPACE = Set.of(ProblemId.ARCHIVE_TOO_LARGE, ProblemId.DISK_SPACE_LOW);

    private final ArchiveSource source;
    private final Clock clock; // wall clock
    private final LongSupplier nanos; // monotonic clock
    private final DiskSpace.Gauge disk;
    private final Archive archive;
    private final Quarantine quarantine;
    private final Pruner pruner;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ScheduledExecutorService executor = Workers.scheduler("archive", Workers.Priority.LOWEST);
    private Optional<PolledPosition> previousPosition = Optional.empty();
    private Optional<Branch> branch = Optional.empty(); // the cluster's branch, as last known to this node
    private long lastCompleteSeconds; // when the archive last contained every entry, in seconds since 1970
    private Optional<Long> prunedAt = Optional.empty(); // on the monotonic clock
    private long checkpointBytes; // the size of the replica's checkpoint, as last known to this node
    private List<Problem> prunerProblems = List.of();
    private volatile Config config;
    private volatile Optional<BackupStatus> lastBackup = Optional.empty();
    private volatile List<Problem> problems = List.of();
    private volatile Optional<ArchiveStatus> status = Optional.empty();

    /** Provides access to the data on this node that is to be archived. */
    public interface ArchiveSource {
        /** Returns the files that mfsmaster is using, or empty if this node is neither a hot standby nor the leader. */
        Optional<ActiveFiles> activeFiles();

        /** Allows this node to delete its leader log entries before a version, because they have been archived. */
        void dropEntriesBefore(long version) throws IOException;

        /**
         * Returns how long chunkservers have been registering with this node's mfsmaster, or empty if no registration
         * is in progress.
         */
        Optional<Duration> registrationDuration();
    }

    /** The end version of a replica at the previous poll. */
    private record PolledPosition(Path replicaDir, long end) {}

    /** Creates the service, which is idle until {@link #start} is called. */
    public ArchiveService(ArchiveSource source, ReplicaDirStore store, Config config) {
        this(source, store, config, Clock.systemUTC(), BootClock::nanos, () -> DiskSpace.of(store.archiveDirectory()));
    }

    ArchiveService(
            ArchiveSource source,
            ReplicaDirStore store,
            Config config,
            Clock clock,
            LongSupplier nanos,
            DiskSpace.Gauge disk) {
        this.source = source;
        this.disk = disk;
        this.clock = clock;
        this.nanos = nanos;
        this.archive = new Archive(store.archiveDirectory(), this::beforeWrite);
        this.quarantine = new Quarantine(store, archive);
        this.pruner = new Pruner(archive, quarantine, clock, nanos);
        this.config = config;
    }

    /**
     * Abandons a file that would fill the disk. Files are written below the floor too, because each replaces larger
     * ones.
     */
    private void beforeWrite() throws IOException {
        awaitRegistration();
        long usable = disk.measure().usableBytes();
        if (usable < DiskSpace.MIN_BYTES_TO_WRITE) {
            throw new IOException("only " + ByteSize.format(usable) + " of disk space is left");
        }
    }

    /**
     * Blocks while chunkservers are registering, to leave the CPU to a promoted mfsmaster. This thread's nice value is
     * not sufficient: with autogroups it applies only within the agent's session, which has the highest priority
     * (sched(7)).
     */
    private void awaitRegistration() throws InterruptedIOException {
        try {
            while (source.registrationDuration()
                    .filter(elapsed -> elapsed.compareTo(MAX_PAUSE) < 0)
                    .isPresent()) {
                // Polling is adequate here, because the end of registration is itself detected by polling.
                if (closed.await(PAUSE_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    throw new InterruptedIOException("the agent is stopping");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while archiving was paused for chunk registration");
        }
    }

    /** Starts periodic archiving. */
    public void start() {
        var _ = executor.scheduleWithFixedDelay(
                this::poll, POLL_INTERVAL_SECONDS, POLL_INTERVAL_SECONDS, TimeUnit.SECONDS);
        var _ = executor.scheduleWithFixedDelay(this::readLastBackup, 0, BACKUP_POLL_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns this node's last backup, as read within the last seconds. Does not block. */
    public Optional<BackupStatus> lastBackup() {
        return lastBackup;
    }

    /** Polls the file, because {@code mfsha backup} writes it. */
    void readLastBackup() {
        try {
            lastBackup = BackupStatus.read(config.local().dataPath());
        } catch (IOException e) { // The previous backup then becomes overdue, unless the next one replaces the file.
            LOG.log(Level.DEBUG, "could not read the record of the last backup: {0}", e.getMessage());
        }
    }

    /** Applies new settings, starting with the next poll. */
    public void reconfigure(Config changed) {
        config = changed;
    }

    /** Returns the current problems that need the operator's attention. */
    public List<Problem> problems() {
        return problems;
    }

    /** Returns the archive statistics from the last successful poll, or empty before the first one. */
    public Optional<ArchiveStatus> status() {
        return status;
    }

    /** Runs the archiving and pruning that is due. Failures are reported through {@link #problems()}. */
    void poll() {
        Path pinned = archive.root().resolve(Archive.PINNED_CHECKPOINT);
        Optional<ActiveFiles> active = Optional.empty();
        try {
            Files.deleteIfExists(pinned);
            active = source.activeFiles()
                    .filter(each -> !each.lineage().records().isEmpty());
            pruneIfDiskIsShort(); // First, because every other step needs space, as does a new replica.
            if (active.isPresent()) {
                // The checkpoint is fsynced first, because older entries may be deleted only when it is durable. It is
                // then linked into a directory where mfsmaster's user cannot replace it.
                Files.createLink(pinned, SyncedCheckpoint.update(active.get().replicaDir()));
                problems = maintain(active.get(), MetadataFile.open(pinned), config);
                Files.delete(pinned);
            } else {
                prune(config);
            }
        } catch (IOException | RuntimeException e) {
            if (active.filter(this::wasReplaced).isPresent()) {
                LOG.log(Level.INFO, "the replica was replaced while it was being archived: {0}", Failures.message(e));
            } else if (!executor.isShutdown()) {
                LOG.log(Level.WARNING, "could not update the archive", e);
                problems = List.of(ProblemId.ARCHIVE_FAILED.local(
                        "could not update the archive in " + archive.root(),
                        Failures.message(e),
                        "check the disk and its free space"));
            }
        }
    }

    /**
     * Returns whether the node has moved a replica away and now uses another one. A later poll archives the remaining
     * entries of the old replica from the {@link Quarantine}.
     */
    private boolean wasReplaced(ActiveFiles files) {
        return Files.notExists(files.replicaDir())
                && source.activeFiles()
                        .filter(current -> !current.replicaDir().equals(files.replicaDir()))
                        .isPresent();
    }

    private List<Problem> maintain(ActiveFiles active, MetadataFile checkpoint, Config settings) throws IOException {
        branch = Optional.of(new Branch(checkpoint.metadataId(), active.lineage()));
        checkpointBytes = Files.size(checkpoint.path());
        prune(settings);
        Catalogue catalogue = archive.read();
        // Archive only up to the previous poll's position: newer entries may belong to an epoch that this node has not
        // recorded yet.
        long end = previousPosition
                .filter(position -> position.replicaDir().equals(active.replicaDir()))
                .map(PolledPosition::end)
                .orElse(0L);
        previousPosition = Optional.of(new PolledPosition(
                active.replicaDir(), active.changelogs().getLast().nextVersion()));
        List<ReplicaDirScanner.ChangelogRange> logs = new ArrayList<>();
        for (ChangelogFile changelog : active.changelogs()) {
            Optional<Path> file = changelog.file().startsWith(active.replicaDir())
                    ? ReplicaDirScanner.findChangelog(changelog.firstVersion(), active.replicaDir())
                    : Optional.of(changelog.file());
            file.ifPresent(path -> logs.add(
                    new ReplicaDirScanner.ChangelogRange(path, changelog.firstVersion(), changelog.nextVersion())));
        }
        Timeline replica = ReplicaDirScanner.toTimeline(
                active.replicaDir().getFileName().toString(), active.lineage(), checkpoint, logs, end);
        if (checkpoint.version() <= end) {
            archiveIfDue(replica, end, catalogue, settings);
        }
        quarantine.sweep(
                checkpoint.metadataId(),
                active.changelogs().stream().map(ChangelogFile::file).toList());
        status = Optional.of(new ArchiveStatus(catalogue.archived().size(), catalogue.archivedBytes(), clock.millis()));
        return Stream.concat(
                        catalogue.notes().stream()
                                .map(damage -> ProblemId.ARCHIVE_FAILED.local(damage, "run `mfsha archive verify`")),
                        prunerProblems.stream())
                .toList();
    }

    /** Prunes at once if the free space is below its floor, even if this agent has not had a replica yet. */
    private void pruneIfDiskIsShort() throws IOException {
        if (disk.measure().missingBytes(checkpointBytes) == 0) {
            return;
        }
        if (branch.isEmpty()) {
            Catalogue catalogue = archive.read();
            if (!catalogue.segments().isEmpty() && catalogue.problems().isEmpty()) {
                branch =
                        Optional.of(catalogue.timelineEndingAt(Optional.empty()).branch());
            }
        }
        prunedAt = Optional.empty();
        prune(config);
    }

    /** Prunes the archive if pruning is due. */
    private void prune(Config settings) throws IOException {
        long now = nanos.getAsLong();
        if (branch.isPresent()
                && prunedAt.filter(last -> now - last < PRUNE_INTERVAL_NANOS).isEmpty()) {
            prunedAt = Optional.of(now);
            prunerProblems = pruner.prune(
                    branch.get(),
                    settings.value(Key.ARCHIVE_KEEP_DAYS),
                    settings.value(Key.ARCHIVE_MAX_SIZE),
                    disk.measure().missingBytes(checkpointBytes));
        }
    }

    /**
     * Archives pending entries when the interval has elapsed or they fill a file, and a checkpoint once per checkpoint
     * interval (a day by default).
     */
    private void archiveIfDue(Timeline replica, long end, Catalogue catalogue, Config settings) throws IOException {
        Timeline archived = catalogue.timelineOf(replica.branch());
        Optional<Long> missing = archived.firstMissingVersion(replica);
        boolean segmentFull = missing.isPresent() && end - missing.get() >= Archive.ENTRIES_PER_FILE;
        boolean complete = missing.isEmpty() && archived.checkpointFor(end).isPresent();
        if (!complete
                && (missing.isEmpty()
                        || segmentFull
                        || age(lastCompleteSeconds) >= settings.value(Key.ARCHIVE_SEGMENT_MINUTES) * 60)) {
            complete = archive.importReplica(replica);
            archived = archive.read().timelineOf(replica.branch());
        }
        if (complete) {
            lastCompleteSeconds = clock.instant().getEpochSecond();
        }
        Segment checkpoint = replica.checkpoints().getLast();
        source.dropEntriesBefore(Math.min(
                checkpoint.first(), archived.firstMissingVersion(replica).orElse(end)));
        Segment newest = archived.checkpoints().getLast();
        if (newest.first() < checkpoint.first()
                && (age(newest.latest()) >= settings.value(Key.ARCHIVE_CHECKPOINT_HOURS) * 3600
                        || wouldFreeSpace(checkpoint, archived))) {
            archive.add(checkpoint, archived.branch());
            LOG.log(Level.INFO, "archived the checkpoint at version {0}", Long.toString(checkpoint.first()));
        }
    }

    /**
     * Returns whether the archive cannot shrink enough, because it needs entries that are larger than a checkpoint,
     * and that the given one would replace.
     */
    private boolean wouldFreeSpace(Segment checkpoint, Timeline archived) throws IOException {
        if (prunerProblems.stream().map(Problem::id).noneMatch(LACK_OF_SPACE::contains)) {
            return false;
        }
        long entryBytes = 0;
        for (Segment segment : archived.segmentsFromNewestCheckpoint()) {
            if (!segment.isCheckpoint() && segment.next() <= checkpoint.first()) {
                entryBytes += Files.size(segment.file());
            }
        }
        return entryBytes > Files.size(archived.checkpoints().getLast().file());
    }

    /** Returns the absolute age in seconds, so that setting the clock back cannot postpone archiving for years. */
    private long age(long seconds) {
        return Math.abs(clock.instant().getEpochSecond() - seconds);
    }

    /** Stops the service. A file that is being written is abandoned and written again after the next start. */
    @Override
    public void close() {
        executor.shutdownNow();
        closed.countDown();
        try {
            if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.log(Level.WARNING, "the archive thread did not stop in time");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
