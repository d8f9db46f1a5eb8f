package org.mfsha.agent.master.standby;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.linux.ProcessState;
import org.mfsha.linux.gate.Gate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.commands.ChunkOperationCheck;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.commands.MetadataSource;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.RejectedEntries;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.SyncedCheckpoint;
import org.mfsha.node.storage.TakeoverMarker;

/**
 * A hot standby: an mfsmaster that has loaded a replica and that the gate blocks at the end of its changelog. This
 * class appends replicated entries to that changelog and lets mfsmaster replay them. Thread-safe.
 */
public final class Standby implements ReplicaLog, AutoCloseable {
    private static final Logger LOG = System.getLogger(Standby.class.getName());
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);

    /** The kernel cannot notify a writer that does not block when a reader opens a named pipe. */
    private static final long GATE_POLL_MILLIS = 10;

    private final ReplicaDir replica;
    private final ReplicaDirStore store;
    private final ChangelogFile changelog;
    private final ReplayFilter filter;
    private final TakeoverEntries takeoverEntries;
    private final Gate gate;
    private final GuardedMaster master;
    private final long pid;
    private final Duration loadTime;
    private final long loadedAtNanos = System.nanoTime();

    @GuardedBy("this")
    private final Map<Long, Filtered> unwritten = new HashMap<>();

    private final LogPosition position;
    private volatile boolean superseded;

    private Standby(
            ReplicaDir replica,
            ReplicaDirStore store,
            Lineage lineage,
            ChangelogFile changelog,
            ReplayFilter filter,
            TakeoverEntries takeoverEntries,
            Gate gate,
            GuardedMaster master,
            long pid,
            long startedAtNanos) {
        this.loadTime = Duration.ofNanos(loadedAtNanos - startedAtNanos);
        this.replica = replica;
        this.store = store;
        this.changelog = changelog;
        this.filter = filter;
        this.takeoverEntries = takeoverEntries;
        this.gate = gate;
        this.master = master;
        this.pid = pid;
        this.position = new LogPosition(store, replica.directory(), changelog, lineage);
    }

    /**
     * Starts an mfsmaster on a replica and waits until the gate blocks it at the end of the changelog. This takes as
     * long as MooseFS needs to load the metadata.
     * @param replica a replica that is not valid after a restart yet, because its changelog is temporarily renamed
     * @param replayedBytes receives the progress of the replay, in bytes of the changelog
     * @throws IOException if mfsmaster exits instead, in which case the replica is unusable
     */
    public static Standby load(
            ReplicaDir replica,
            Lineage lineage,
            ReplicaDirStore store,
            MasterLauncher launcher,
            LongConsumer replayedBytes)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        repair(replica.checkpoint());
        MetadataFile checkpoint = MetadataFile.open(replica.checkpoint());
        TakeoverEntries lines = TakeoverEntries.from(checkpoint, Instant.now().getEpochSecond());
        ChangelogFile changelog = null;
        Gate gate = null;
        GuardedMaster master = null;
        boolean loaded = false;
        try {
            ReplayFilter filter = lines.newFilter(checkpoint, store.rejectedEntries()::isSkipped);
            filter.applyTo(replica.changelog(), lines::accept);
            store.chownToMaster(replica.directory());
            changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion());
            gate = launcher.openGate(replica, changelog);
            long pid;
            try (var emergencySaves = launcher.excludeEmergencySaves()) {
                master = launcher.launchStandby(replica.directory());
                pid = master.awaitPid(START_TIMEOUT);
                connect(gate, master);
                while (!gate.poll(pid)) {
                    emergencySaves.check();
                    replayedBytes.accept(gate.passedBytes());
                    failIfExits(gate, master, changelog, lines, store.rejectedEntries());
                }
                emergencySaves.check();
            }
            launcher.attachInterposer(master, pid);
            master.interposer()
                    .problem()
                    .ifPresent(reason ->
                            LOG.log(Level.WARNING, "this node cannot take over without the interposer: {0}", reason));
            // The gate has renamed the changelog and removed its own files.
            DurableFile.fsyncDirectory(replica.directory());
            SyncedCheckpoint.update(replica.directory());
            loaded = true;
            return new Standby(replica, store, lineage, changelog, filter, lines, gate, master, pid, start);
        } finally {
            if (!loaded) {
                lines.close();
                if (changelog != null) {
                    changelog.close();
                }
                if (master != null) {
                    master.close();
                }
                if (gate != null) {
                    gate.close();
                }
            }
        }
    }

    /** The guard keeps the gate closed until all entries have been passed, even if this agent dies. */
    private static void connect(Gate gate, GuardedMaster master) {
        var _ = gate.finished().whenComplete((_, failure) -> {
            if (failure == null) {
                master.openGate();
            } else {
                LOG.log(Level.ERROR, "could not pass the changelog to the standby mfsmaster; killing it", failure);
                master.kill();
            }
        });
    }

    /**
     * Applies {@link CheckpointRepair} to the checkpoint. A failure is only logged. The repair needs disk space for a
     * copy, and a full disk must not prevent the load, which usually succeeds without the repair.
     */
    private static void repair(Path checkpoint) {
        try {
            Set<String> repaired = CheckpointRepair.apply(checkpoint);
            if (!repaired.isEmpty()) {
                LOG.log(
                        Level.INFO,
                        "corrected records of open files, locks or sessions that mfsmaster could not load or replay,"
                                + " in the sections {0} of the checkpoint",
                        repaired);
            }
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not check or correct the open files, locks and sessions in checkpoint {0},"
                            + " so it is loaded unchanged: {1}",
                    checkpoint,
                    e.getMessage());
        }
    }

    /** Waits for one poll interval, and fails if mfsmaster has exited by then. */
    private static void failIfExits(
            Gate gate, GuardedMaster master, ChangelogFile changelog, TakeoverEntries lines, RejectedEntries failures)
            throws IOException, InterruptedException {
        String cause;
        try {
            cause = master.exited().get(GATE_POLL_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            return;
        } catch (ExecutionException e) {
            throw new IOException("could not wait for the standby mfsmaster", e);
        }
        if (!gate.isConnected() && master.rejectedEntry().isPresent()) {
            throw new IOException("mfsmaster could not open the pipes of the gate through /proc/self/fd: check that no"
                    + " AppArmor or SELinux policy denies this, and that a wrapper "
                    + "in MASTER_PROGRAM keeps all descriptors open");
        }
        rejectedEntry(master, changelog, lines).ifPresent(failures::rejected);
        String message = "mfsmaster could not load the replica: " + cause;
        throw master.hasExitedOnSigkill() && master.rejectedEntry().isEmpty()
                ? new LoadKilledException(message)
                : new IOException(message);
    }

    /**
     * Returns the entry that mfsmaster has rejected before it exited, together with the client that has caused it.
     * Returns empty if it has rejected none.
     */
    public synchronized Optional<RejectedEntry> rejectedEntry() {
        return rejectedEntry(master, changelog, takeoverEntries);
    }

    private static Optional<RejectedEntry> rejectedEntry(
            GuardedMaster master, ChangelogFile changelog, TakeoverEntries lines) {
        return master.rejectedEntry().map(rejected -> {
            if (rejected.version() < changelog.firstVersion() || rejected.version() >= changelog.nextVersion()) {
                return rejected;
            }
            try {
                return changelog.read(rejected.version(), 1).stream()
                        .findFirst()
                        .map(line -> rejected.causedBy(lines.clientOf(line)))
                        .orElse(rejected);
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not read the rejected changelog entry: {0}", e.getMessage());
                return rejected;
            }
        });
    }

    @Override
    public long nextVersion() {
        return changelog.nextVersion();
    }

    @Override
    public synchronized ChangelogFile.AppendResult append(ChangelogEntry line) throws IOException {
        if (line.version() != changelog.nextVersion()) {
            return changelog.append(line); // Only compares the entry; nothing is written.
        }
        appendNext(List.of(line));
        return new ChangelogFile.AppendResult.Appended();
    }

    @Override
    public synchronized void appendNext(List<ChangelogEntry> lines) throws IOException {
        write(lines);
        position.update();
    }

    /**
     * A write that failed may be repeated, for example when the disk has space again. The filter sees each entry only
     * once.
     */
    @GuardedBy("this")
    @SuppressWarnings("GuardedBy") // The lambdas run before the lock is released.
    private void write(List<ChangelogEntry> lines) throws IOException {
        List<ChangelogEntry> replayed = new ArrayList<>(lines.size());
        changelog.appendAll(lines, line -> {
            if (unwritten.containsKey(line.version())
                    && !unwritten.get(line.version()).line().equals(line)) {
                abandonUnwritten();
            }
            boolean replays = unwritten
                    .computeIfAbsent(line.version(), _ -> new Filtered(line, filter.accept(line)))
                    .replays();
            replayed.add(replays ? line : ReplayFilter.effectOfMasked(line));
            return replays ? line.replayBytes() : line.maskedBytes();
        });
        unwritten.keySet().removeIf(version -> version < changelog.nextVersion());
        for (ChangelogEntry line : replayed) {
            takeoverEntries.accept(line);
        }
    }

    private record Filtered(ChangelogEntry line, boolean replays) {}

    @GuardedBy("this")
    private void abandonUnwritten() {
        if (!unwritten.isEmpty()) {
            unwritten.clear();
            filter.invalidate();
        }
    }

    @Override
    public void fsync() throws IOException {
        changelog.force();
    }

    /** Returns the replica that mfsmaster has loaded. */
    public ReplicaDir replica() {
        return replica;
    }

    /** Returns how long {@link #load} took. */
    public Duration loadTime() {
        return loadTime;
    }

    /** Returns the time since the replica was loaded. A step of the wall clock does not affect it. */
    public Duration age() {
        return Duration.ofNanos(System.nanoTime() - loadedAtNanos);
    }

    /**
     * Returns a problem if this standby is impaired, for example if a takeover by it would affect
     * clients. Does not block.
     */
    public Optional<Problem> problem() {
        List<String> unsupported = takeoverEntries.unrecognized();
        List<String> exceeded = takeoverEntries.exceededLimits();
        String effect = "the replica is complete, but after a takeover clients may lose their open files or wait up to"
                + " two minutes to write";
        if (unsupported.isEmpty() && !exceeded.isEmpty()) {
            return Optional.of(ProblemId.STANDBY_TRACKING_INCOMPLETE.local(
                    "the standby cannot track all " + String.join(" and ", exceeded) + " because there are too many",
                    effect,
                    "reduce their number"));
        }
        if (unsupported.isEmpty() && !filter.isComplete()) {
            return Optional.of(ProblemId.STANDBY_TRACKING_INCOMPLETE.local(
                    "the standby has stopped tracking file locks, probably because there were too many",
                    "a flock conversion can force a rebuild of its replica",
                    "restart its agent"));
        }
        return unsupported.isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemId.STANDBY_TRACKING_INCOMPLETE.local(
                        "MooseFS is newer than mfsha, which does not support " + String.join(", ", unsupported),
                        effect,
                        "upgrade mfsha"));
    }

    /** Returns the log position without the takeover entries, because they are removed again if the takeover fails. */
    @Override
    public Position position() {
        return position.get();
    }

    /** Returns the version of the first entry that mfsmaster is not known to have replayed. Does not block. */
    public long replayedVersion() {
        return gate.replayedVersion();
    }

    /**
     * Waits until mfsmaster has replayed all entries before a version, which need not have arrived yet. A single entry,
     * such as a large snapshot, can take minutes.
     *
     * @return false on timeout
     * @throws IOException if mfsmaster exits
     */
    public boolean awaitReplayed(long version, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (long polls = 1; replayedVersion() < version; polls++) {
            if (System.nanoTime() - deadline >= 0) {
                return false;
            }
            gate.flush();
            try { // mfsmaster does not report its progress.
                var _ = exited().get(Math.min(polls, GATE_POLL_MILLIS), TimeUnit.MILLISECONDS);
                throw new IOException("the standby mfsmaster has exited");
            } catch (ExecutionException e) {
                throw new IOException("could not wait for the standby mfsmaster", e);
            } catch (TimeoutException _) {
                // It is still running.
            }
        }
        return true;
    }

    @Override
    public Lineage lineage() {
        return position.lineage();
    }

    @Override
    public synchronized void enterEpoch(Lineage newLineage) throws IOException {
        position.enterEpoch(newLineage);
    }

    /**
     * Changes the lineage in memory, if the new one has a later epoch. This is for a new standby that is still catching
     * up, whose lineage is saved only when it replaces the current replica.
     */
    public synchronized void adoptLineage(Lineage newLineage) {
        if (newLineage.epoch() > position.lineage().epoch()) {
            position.adopt(newLineage);
        }
    }

    /**
     * Returns whether this standby's log is a prefix of the other log's history, so that it may replace that log.
     * That is not guaranteed for a newer replica: it may come from a leader that failed before any other node received
     * its last entries.
     */
    public boolean isPrefixOf(ReplicaLog other) {
        return other.lineage().relationOf(position()) instanceof Lineage.Relation.Prefix;
    }

    /** Returns the replica's changelog. Other nodes can still fetch entries from it after the standby is promoted. */
    public ChangelogFile changelog() {
        return changelog;
    }

    /** Returns the mfsmaster process, which runs under the guard. */
    public GuardedMaster master() {
        return master;
    }

    /** Returns why the interposer does not work in this mfsmaster, which only a new process can correct. */
    public Optional<String> interposerDefect() {
        return master.interposer().problem();
    }

    /** Returns why this mfsmaster must not serve: its interposer does not work, or is not known to. */
    public Optional<String> interposerBlocker() {
        return master.interposer().isVerified()
                ? interposerDefect()
                : interposerDefect().or(() -> Optional.of("the interposer's self-test has not passed"));
    }

    /** Returns the process ID of mfsmaster. */
    public long pid() {
        return pid;
    }

    /** Returns a future that completes with the reason when mfsmaster has exited. */
    public CompletableFuture<String> exited() {
        return master.exited();
    }

    /** Returns whether mfsmaster is stopped by a signal, which would prevent a takeover. False if it has exited. */
    public boolean isStopped() throws IOException {
        return !exited().isDone() && ProcessState.of(pid) == ProcessState.STOPPED;
    }

    /** Returns whether the free inode numbers are unknown until the replica is rebuilt from a newer checkpoint. */
    public synchronized boolean needsCheckpoint() {
        return takeoverEntries.needsCheckpoint();
    }

    /**
     * Returns the version of a checkpoint from which this standby must be reloaded to correct the real sizes of its
     * files, which include all copies. Returns empty if the sizes are correct. See
     * {@link TakeoverEntries#checkpointForRealSizes}.
     */
    public synchronized OptionalLong checkpointForRealSizes() {
        return takeoverEntries.checkpointForRealSizes();
    }

    /**
     * Records that this standby should be replaced: the serving master has saved the {@link #checkpointForRealSizes},
     * the interposer has become usable, or the operator has requested it.
     */
    public void markSuperseded() {
        superseded = true;
    }

    /** Returns whether this standby should be replaced by a newly built one; see {@link #markSuperseded}. */
    public boolean isSuperseded() {
        return superseded;
    }

    /**
     * Returns whether this standby needs the serving master's list of connected sessions, which is the case with
     * MooseFS 3. See {@link TakeoverEntries#needsConnectedSessions}.
     */
    public boolean needsConnectedSessions() {
        return takeoverEntries.needsConnectedSessions();
    }

    /**
     * Records the serving master's list of connected sessions, which was requested at the given time in Unix seconds.
     * See {@link TakeoverEntries#onConnectedSessions}.
     */
    public synchronized void onConnectedSessions(Set<Long> connected, long seconds) {
        takeoverEntries.onConnectedSessions(connected, seconds);
    }

    /**
     * Checks that a takeover could reserve the inode numbers that clients may hold.
     *
     * @throws IOException if it could not; the next replica that is built from this one will be able to
     */
    public void requireReservableInodes(LostTail lost) throws IOException {
        if (lost.mayHaveReachedClients() && needsCheckpoint()) {
            store.requestCheckpoint(replica.directory());
            throw new IOException("the changelog does not show which inode numbers are free, so those of lost files"
                    + " cannot be reserved; this node saves and reloads its metadata, and can then take over");
        }
    }

    /** Returns the address and mount point of each client session, as lines for the operator. */
    public synchronized List<String> mounts() {
        return takeoverEntries.mounts();
    }

    /**
     * Starts the check of the chunk operations that are unfinished at the end of the changelog. Replication must have
     * stopped. See {@link TakeoverEntries#checkChunkOperations} for the parameters.
     */
    public synchronized ChunkOperationCheck checkChunkOperations(LostTail lost, Set<String> lostHost) {
        return takeoverEntries.checkChunkOperations(lost, lostHost);
    }

    /**
     * Returns a reader for the changelog and the earlier states of this replica's metadata. Replication must have
     * stopped.
     */
    public MetadataSource metadata(MasterLauncher launcher) {
        return new StandbyMetadata(replica, store, launcher);
    }

    /**
     * Records the result of {@link #checkChunkOperations}, so that the takeover entries take it into account. See
     * {@link TakeoverEntries#resolved}.
     */
    public synchronized void resolved(ChunkResolution resolution) {
        takeoverEntries.resolved(resolution);
    }

    /** See {@link TakeoverEntries#useOwnerRecords}. */
    public synchronized void useOwnerRecords(ReplyRecords records) {
        takeoverEntries.useOwnerRecords(records);
    }

    /** Passes this node's reply records to the takeover, and lets them include those that mfsmaster makes later. */
    public synchronized void useReplyRecords(ReplyRecords records) {
        takeoverEntries.useReplyRecords(records.snapshot());
        records.includeLocalMaster(master.interposer()::takeReplyRecords);
    }

    /**
     * Appends the takeover entries, which fix the state that a change of master would otherwise break (stale sessions,
     * locked chunks). They are on stable storage when this returns, because the leader log continues after them.
     *
     * @param nowSeconds the wall-clock time in Unix seconds
     * @param lost the entries of the previous leader that this standby lacks
     * @return the appended entries, and the clients' activity for the proxy
     */
    public synchronized TakeoverEntries.Plan appendTakeoverEntries(long nowSeconds, LostTail lost) throws IOException {
        abandonUnwritten();
        TakeoverEntries.Plan plan = takeoverEntries.plan(changelog.nextVersion(), nowSeconds, lost);
        write(plan.entries()); // One batch: a thousand separate writes would take longer than the rest of the takeover.
        write(filter.corrections(changelog.nextVersion(), nowSeconds));
        changelog.force();
        LOG.log(
                Level.INFO,
                "appended {0} takeover entries to the changelog",
                plan.entries().size());
        if (!plan.idsAreSafe()) {
            LOG.log(
                    Level.WARNING,
                    "could not reserve all inode numbers and chunk IDs that the previous leader may have "
                            + "assigned; remount the clients that used it after this node had lost contact with it");
        }
        return plan;
    }

    /** Returns the marker with which a takeover by this standby records its progress. */
    public TakeoverMarker takeoverMarker() {
        return store.takeoverMarker();
    }

    /** Opens the gate, so that mfsmaster reaches the end of the changelog and starts listening. */
    public void openGate() {
        gate.release();
    }

    /** Kills mfsmaster. The changelog remains readable. */
    public void stop() throws IOException {
        master.close();
        gate.close();
        synchronized (this) {
            takeoverEntries.close();
        }
    }

    /** Kills mfsmaster and closes the files, which remain on disk. */
    @Override
    public void close() throws IOException {
        stop();
        changelog.close();
    }
}
