package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.mfsha.agent.status.AppendOutcome;
import org.mfsha.agent.status.LostChangeList.Change;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;
import org.mfsha.agent.status.RecordFile;
import org.mfsha.agent.status.RecoveryRecord;
import org.mfsha.agent.status.RevertedChunks;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.takeover.lost.LostChange;

/**
 * Stores the latest takeovers known to this node, within the {@link HistoryBounds}. Takeovers by other nodes are
 * learned from their reports. Lost changelog entries are added to the record of the takeover that lost them, and remain
 * in the {@link LostChangeStore} when that record is forgotten. Thread-safe.
 */
public final class TakeoverHistory {
    private static final Logger LOG = System.getLogger(TakeoverHistory.class.getName());

    /**
     * The maximum number of lost entries in a takeover record, which keeps replies small. {@link LostChangeStore}
     * stores all of them.
     */
    private static final int MAX_LISTED = 100;

    /**
     * How long lost entries are reported. MooseFS deletes chunks that belong to no file after seven days
     * (UNUSED_DELETE_TIMEOUT, chunks.c, 3.0.117).
     */
    private static final Duration LOSS_REPORT_TIME = Duration.ofDays(7);

    /** The number of takeovers for which the entries that were never confirmed stay listed. */
    private static final int MAX_HARMLESS_LISTS = 20;

    private static final Duration SIZE_CHECK_INTERVAL = Duration.ofSeconds(10);

    private final Path path;
    private final Path totalsPath;
    private final RecordFile<TakeoverRecord> file;
    private final LostChangeStore losses;

    /** Held while the history is shortened, which waits for the disk. */
    private final Object shortening = new Object();

    @GuardedBy("shortening")
    private boolean hasUnreadPart;

    @GuardedBy("this")
    private final TreeMap<Long, TakeoverRecord> byEpoch = new TreeMap<>();

    @GuardedBy("this")
    private TakeoverTotals totals;

    private final AtomicLong sizeCheckDue = new AtomicLong();
    private volatile Optional<Problem> sizeProblem = Optional.empty();

    private TakeoverHistory(Path dataPath) {
        this.path = dataPath.resolve("history.jsonl");
        this.totalsPath = dataPath.resolve("history-totals");
        this.file = new RecordFile<>(path, TakeoverRecord.class);
        this.losses = new LostChangeStore(dataPath.resolve("lost"));
        this.totals = TakeoverTotals.load(totalsPath);
        this.hasUnreadPart = !file.read(this::load);
    }

    private synchronized void load(TakeoverRecord record) {
        byEpoch.merge(record.epoch(), record, TakeoverHistory::merge);
    }

    /** Loads the history from {@code DATA_PATH}, and shortens it if necessary. Damage is only logged. */
    public static TakeoverHistory open(Path dataPath) {
        var history = new TakeoverHistory(dataPath);
        history.shortenIfDue();
        history.limitLosses();
        return history;
    }

    /** Adds a takeover, or merges new information into its existing record. */
    public void add(TakeoverRecord record) {
        Optional<TakeoverRecord> update = mergeInMemory(record);
        if (update.isPresent()) {
            append(update.get().epoch());
            if (isTooLong()) {
                Workers.startVirtual("shorten-history", this::shortenIfDue);
            }
        }
    }

    private void append(long epoch) {
        synchronized (file) { // A separate lock, so that readers do not wait for the disk.
            of(epoch).ifPresent(latest -> {
                var _ = file.append(latest);
            });
        }
    }

    private boolean isTooLong() {
        return all().size() >= HistoryBounds.MAX_TAKEOVERS || file.size() >= HistoryBounds.MAX_FILE_BYTES;
    }

    /** Forgets takeovers if the history has reached a limit. Waits for the disk. A failure is logged. */
    void shortenIfDue() {
        synchronized (shortening) {
            try {
                if (isTooLong()) {
                    shorten();
                }
            } catch (IOException e) {
                LOG.log(Level.WARNING, "could not shorten the history in {0}: {1}", path, e.getMessage());
            }
        }
    }

    /** A crash between two steps loses nothing, because the next attempt repeats them with the same result. */
    @GuardedBy("shortening")
    private void shorten() throws IOException {
        if (hasUnreadPart) {
            losses.keepUnread(path);
        }
        List<TakeoverRecord> forgotten = HistoryBounds.toForget(all());
        for (TakeoverRecord takeover : forgotten) {
            if (HistoryBounds.hasLostChanges(takeover)) {
                losses.keep(takeover);
            } else if (takeover.lostCount() > 0) {
                losses.delete(takeover.epoch());
            }
        }
        forget(forgotten).save(totalsPath);
        List<TakeoverRecord> kept = all();
        file.replace(kept);
        hasUnreadPart = false;
        Set<TakeoverRecord> written = Set.copyOf(kept);
        all().stream() // Records that have changed meanwhile may be only in the replaced file.
                .filter(takeover -> !written.contains(takeover))
                .forEach(takeover -> append(takeover.epoch()));
    }

    /** Removes the records that have not changed since they were selected, and returns the new totals. */
    private synchronized TakeoverTotals forget(List<TakeoverRecord> takeovers) {
        long epoch = takeovers.stream().mapToLong(TakeoverRecord::epoch).max().orElse(0);
        totals = totals.upTo(epoch, byEpoch.values());
        takeovers.forEach(takeover -> byEpoch.remove(takeover.epoch(), takeover));
        return totals;
    }

    /** Deletes the older lists of entries that no client has seen confirmed, and measures what remains. */
    private void limitLosses() {
        List<TakeoverRecord> harmless = all().reversed().stream()
                .filter(takeover -> takeover.lostCount() > 0 && !HistoryBounds.hasLostChanges(takeover))
                .filter(takeover -> losses.has(takeover.epoch()))
                .skip(MAX_HARMLESS_LISTS)
                .toList();
        try {
            for (TakeoverRecord takeover : harmless) {
                losses.delete(takeover.epoch());
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not delete an old list of discarded entries: {0}", e.getMessage());
        }
        sizeProblem = losses.sizeProblem();
    }

    /** Returns the last measurement. While it is a problem, it is repeated in the background. */
    private Optional<Problem> sizeProblem() {
        long now = BootClock.nanos();
        long due = sizeCheckDue.get();
        if (sizeProblem.isPresent() && now >= due && sizeCheckDue.compareAndSet(due, Long.MAX_VALUE)) {
            Workers.startVirtual("measure-lost", () -> {
                sizeProblem = losses.sizeProblem();
                sizeCheckDue.set(BootClock.nanos() + SIZE_CHECK_INTERVAL.toNanos());
            });
        }
        return sizeProblem;
    }

    private synchronized Optional<TakeoverRecord> mergeInMemory(TakeoverRecord record) {
        TakeoverRecord known = byEpoch.get(record.epoch());
        if (known == null && record.epoch() <= totals.epoch() && record.lostCount() == 0) {
            return Optional.empty(); // A node's last report repeats its takeover, however old that is.
        }
        TakeoverRecord merged = known == null ? record : merge(known, record);
        if (merged.equals(known)) {
            return Optional.empty();
        }
        byEpoch.put(merged.epoch(), merged);
        notifyAll();
        return Optional.of(merged);
    }

    private static TakeoverRecord merge(TakeoverRecord known, TakeoverRecord update) {
        boolean useUpdate = known.phases().isEmpty() || (update.hasAllAcked() && !known.hasAllAcked());
        TakeoverRecord base = useUpdate ? update : known;
        List<String> lost = known.lost().size() >= update.lost().size() ? known.lost() : update.lost();
        // The outcome of a completed recovery still changes when a mount returns late.
        Optional<RecoveryRecord> recovery = update.recovery()
                .filter(RecoveryRecord::completed)
                .or(() -> known.recovery().filter(RecoveryRecord::completed))
                .or(update::recovery)
                .or(known::recovery);
        Optional<RevertedChunks> reverted = Stream.concat(known.reverted().stream(), update.reverted().stream())
                .max(Comparator.comparingLong(RevertedChunks::count)
                        .thenComparingLong(chunks -> chunks.harmless().orElse(0L))
                        .thenComparingInt(chunks -> chunks.inodes().size()));
        return base.withLost(lost, Math.max(known.lostCount(), update.lostCount()))
                .withOutcome(recovery, reverted);
    }

    /**
     * Waits for a takeover with an epoch higher than the given one whose mfsmaster has started serving.
     *
     * @return empty on timeout
     */
    public synchronized Optional<TakeoverRecord> awaitServiceAfter(long epoch, Duration timeout)
            throws InterruptedException {
        long deadline = BootClock.nanos() + timeout.toNanos();
        while (last().filter(takeover ->
                        takeover.epoch() > epoch && takeover.listeningAt().isPresent())
                .isEmpty()) {
            long leftMillis = (deadline - BootClock.nanos()) / 1_000_000;
            if (leftMillis <= 0) {
                return Optional.empty();
            }
            wait(leftMillis);
        }
        return last();
    }

    /**
     * Returns the latest takeover for a node's report, if that node has performed it. Each node records the lost
     * changes and the recovery itself, so they are omitted.
     */
    public Optional<TakeoverRecord> reportedBy(String node) {
        return last().filter(takeover -> takeover.leader().equals(node))
                .map(takeover -> takeover.withLost(List.of(), 0).withRecovery(Optional.empty()));
    }

    /**
     * Records local changelog entries that were lost in the takeover of an epoch, and so are not part of the committed
     * history. Logs only their number, because they contain file names.
     */
    public void recordLoss(long epoch, List<LostChange> changes) {
        boolean harmless = of(epoch).filter(TakeoverRecord::hasAllAcked).isPresent();
        LOG.log(
                harmless ? Level.INFO : Level.ERROR,
                harmless
                        ? "discarded {0} changelog entries that were never acknowledged "
                                + "to clients; `mfsha history --lost {1}` lists them"
                        : "{0} changelog entries were lost in the takeover of epoch "
                                + "{1}; `mfsha history --lost {1}` lists them",
                changes.size(),
                String.valueOf(epoch)); // MessageFormat would print a number as 1,234.
        List<String> descriptions =
                changes.stream().limit(MAX_LISTED).map(LostChange::format).toList();
        addLost(epoch, descriptions, persistLoss(epoch, changes));
        limitLosses();
    }

    private long persistLoss(long epoch, List<LostChange> changes) {
        try {
            return losses.add(epoch, changes);
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not write the list of lost changelog entries", e);
            return changes.size();
        } catch (IllegalArgumentException _) { // Its message may contain file names.
            LOG.log(Level.ERROR, "could not extend the damaged list of lost changelog entries of epoch " + epoch);
            return changes.size();
        }
    }

    /**
     * Returns a page of the changelog entries that were lost in a takeover; empty if this node knows of none.
     *
     * @param offset the number of entries to skip
     */
    public List<Change> lostEntries(long epoch, long offset, int limit) throws IOException {
        return losses.read(epoch, offset, limit);
    }

    /**
     * Adds lost changelog entries to the record of the takeover of an epoch.
     *
     * @param lost descriptions of the first lost entries
     * @param count the total number of entries lost in that takeover, including those found earlier
     */
    public void addLost(long epoch, List<String> lost, long count) {
        TakeoverRecord known = withLossesOf(epoch).orElseGet(() -> placeholder(epoch));
        var all = new ArrayList<>(known.lost());
        lost.stream()
                .limit(MAX_LISTED)
                .filter(change -> all.size() < MAX_LISTED && !all.contains(change))
                .forEach(all::add);
        add(known.withLost(all, Math.max(Math.max(known.lostCount(), count), all.size())));
    }

    /** Returns the record of the takeover that started an epoch. */
    public synchronized Optional<TakeoverRecord> of(long epoch) {
        return Optional.ofNullable(byEpoch.get(epoch));
    }

    /** Like {@link #of}, but also finds a forgotten takeover that has lost changes. May read the disk. */
    public Optional<TakeoverRecord> withLossesOf(long epoch) {
        return of(epoch).or(() -> losses.kept(epoch));
    }

    /** Returns the number of takeovers by their reasons, including the forgotten ones. */
    public synchronized Map<String, Long> countsByReason() {
        return totals.upTo(Long.MAX_VALUE, byEpoch.values()).byReason();
    }

    private static TakeoverRecord placeholder(long epoch) {
        return new TakeoverRecord(
                epoch,
                "",
                Optional.empty(),
                "",
                Instant.EPOCH,
                Optional.empty(),
                List.of(),
                List.of(),
                0,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Returns the takeovers that are not forgotten, oldest first. */
    public synchronized List<TakeoverRecord> all() {
        return List.copyOf(byEpoch.values());
    }

    /** Returns whether a takeover of the last seven days could not verify some chunk operations. */
    public synchronized boolean hasRecentUnverifiedChunks() {
        Instant since = Instant.now().minus(LOSS_REPORT_TIME);
        return byEpoch.values().stream()
                .filter(takeover -> takeover.startedAt().isAfter(since))
                .anyMatch(TakeoverRecord::mayHaveUnverifiedChunks);
    }

    /**
     * Returns the version of the first changelog entry after which no takeover can have lost acknowledged entries. A
     * takeover whose record this node lacks may have lost some.
     */
    public long completeFrom(Lineage lineage) {
        long version = Long.MAX_VALUE;
        for (EpochRecord epoch : lineage.records().reversed()) {
            if (epoch.firstVersion() != EpochRecord.SAME_LOG) {
                version = epoch.firstVersion();
                if (of(epoch.epoch()).filter(TakeoverRecord::hasAllAcked).isEmpty()) {
                    break;
                }
            }
        }
        return version;
    }

    /** Returns the losses that the takeovers of the last seven days have or may have caused. Does not block. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        Instant since = Instant.now().minus(LOSS_REPORT_TIME);
        Optional<TakeoverRecord> recent =
                last().filter(takeover -> takeover.startedAt().isAfter(since));
        recent.flatMap(TakeoverRecord::appends)
                .flatMap(AppendOutcome::fileWarning)
                .ifPresent(warning -> problems.add(ProblemId.APPENDS_AT_RISK.problem(
                        Problem.CLUSTER,
                        "after the latest takeover, " + warning,
                        "end any mfsmount that is still cut off with `kill -9`, and check these files")));
        // If the leader had all acknowledged entries, the lost ones concern no client.
        recent.filter(takeover -> takeover.lostCount() > 0 && !takeover.hasAllAcked())
                .ifPresent(takeover -> problems.add(ProblemId.CHANGES_LOST.problem(
                        Problem.CLUSTER,
                        takeover.lostCount()
                                + (takeover.lostCount() == 1 ? " changelog entry was" : " changelog entries were")
                                + " lost in the takeover of epoch "
                                + takeover.epoch(),
                        "run `mfsha history --lost " + takeover.epoch() + "` for details")));
        problems.addAll(recentlyReverted());
        sizeProblem().ifPresent(problems::add);
        return problems;
    }

    /** Returns a problem for each leader whose mfsmaster may have reverted writes in the last seven days. */
    synchronized List<Problem> recentlyReverted() {
        Instant since = Instant.now().minus(LOSS_REPORT_TIME);
        return byEpoch.values().stream()
                .flatMap(takeover -> takeover
                        .reverted()
                        .filter(chunks ->
                                chunks.mayLackWrites() && chunks.lastAt().isAfter(since))
                        .map(chunks -> ProblemId.CHUNKS_REVERTED.problem(
                                Problem.CLUSTER,
                                chunks.warning(takeover.leader()),
                                "check these files, or restore them from a backup"))
                        .stream())
                .toList();
    }

    /** Returns the latest takeover. */
    public synchronized Optional<TakeoverRecord> last() {
        return byEpoch.descendingMap().values().stream()
                .filter(record -> !record.leader().isEmpty())
                .findFirst();
    }
}
