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
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.node.status.AppendOutcome;
import org.mfsha.node.status.LostChangeList.Change;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.RevertedChunks;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Holds the latest takeovers known to this node, which a {@link HistoryFile} stores. Takeovers by other nodes are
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
     * How long the risks of a takeover are reported. MooseFS deletes chunks that belong to no file after seven days
     * (UNUSED_DELETE_TIMEOUT, chunks.c, 3.0.117).
     */
    private static final Duration RISK_REPORT_TIME = Duration.ofDays(7);

    private final LostChangeStore losses;
    private final LossReport report;
    private final HistoryFile file;

    @GuardedBy("this")
    private final TreeMap<Long, TakeoverRecord> byEpoch = new TreeMap<>();

    @GuardedBy("this")
    private TakeoverTotals totals = new TakeoverTotals(0, Map.of());

    private TakeoverHistory(Path dataPath) {
        this.losses = new LostChangeStore(dataPath.resolve("lost"));
        this.report = new LossReport(dataPath);
        this.file = new HistoryFile(dataPath, this, losses);
    }

    /** Loads the history from {@code DATA_PATH}, and shortens it if necessary. Damage is only logged. */
    public static TakeoverHistory open(Path dataPath) {
        var history = new TakeoverHistory(dataPath);
        history.file.load();
        history.losses.measure();
        return history;
    }

    HistoryFile file() {
        return file;
    }

    synchronized void load(TakeoverRecord record) {
        byEpoch.merge(record.epoch(), record, TakeoverHistory::merge);
    }

    synchronized void load(TakeoverTotals stored) {
        totals = stored;
    }

    synchronized int size() {
        return byEpoch.size();
    }

    /** Removes the records that have not changed since they were selected, and returns the new totals. */
    synchronized TakeoverTotals forget(List<TakeoverRecord> takeovers) {
        long epoch = takeovers.stream().mapToLong(TakeoverRecord::epoch).max().orElse(0);
        totals = totals.upTo(epoch, byEpoch.values());
        takeovers.forEach(takeover -> byEpoch.remove(takeover.epoch(), takeover));
        return totals;
    }

    /** Adds a takeover, or merges new information into its existing record. */
    public void add(TakeoverRecord record) {
        mergeInMemory(record).ifPresent(merged -> file.update(merged.epoch()));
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
                        .thenComparingLong(RevertedChunks::harmless)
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
        return last().filter(takeover -> takeover.leader().equals(node)).map(TakeoverHistory::forPeers);
    }

    private static TakeoverRecord forPeers(TakeoverRecord takeover) {
        return takeover.withLost(List.of(), 0).withRecovery(Optional.empty());
    }

    /** Replies to {@link Requests#FETCH_TAKEOVER}. */
    public Requests.KnownTakeover reply(Requests.Epoch epoch) {
        return new Requests.KnownTakeover(of(epoch.value())
                .filter(takeover -> !takeover.leader().isEmpty())
                .map(TakeoverHistory::forPeers));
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
        losses.measure();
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
        Instant since = Instant.now().minus(RISK_REPORT_TIME);
        return byEpoch.values().stream()
                .filter(takeover -> takeover.startedAt().isAfter(since))
                .anyMatch(TakeoverRecord::hasUnverifiedChunks);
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

    /** Returns the losses that are not acknowledged, and the risks of a recent takeover. Does not block. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        Instant since = Instant.now().minus(RISK_REPORT_TIME);
        last().filter(takeover -> takeover.startedAt().isAfter(since))
                .flatMap(TakeoverRecord::appends)
                .flatMap(AppendOutcome::fileWarning)
                .ifPresent(warning -> problems.add(ProblemId.APPENDS_AT_RISK.problem(
                        Problem.CLUSTER,
                        "after the latest takeover, " + warning,
                        "end any mfsmount that is still cut off with `kill -9`, and check these files")));
        problems.addAll(report.problems(all()));
        losses.sizeProblem().ifPresent(problems::add);
        return problems;
    }

    /** Ends the problems about all known losses, and returns a text that names them. Waits for the disk. */
    public String acknowledgeLosses() throws IOException {
        List<Problem> listed = report.acknowledge(all());
        return listed.isEmpty()
                ? "No loss is listed on this node."
                : listed.stream().map(loss -> "Acknowledged: " + loss.message()).collect(Collectors.joining("\n"));
    }

    /** Returns the latest takeover. */
    public synchronized Optional<TakeoverRecord> last() {
        return byEpoch.descendingMap().values().stream()
                .filter(record -> !record.leader().isEmpty())
                .findFirst();
    }
}
