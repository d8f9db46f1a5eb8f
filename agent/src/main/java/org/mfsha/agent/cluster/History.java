package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.mfsha.agent.status.LostStatus.Change;
import org.mfsha.agent.status.RecordFile;
import org.mfsha.agent.status.RecoveryRecord;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.takeover.LostChange;

/**
 * Every takeover this node knows of. A takeover of another node is learnt from that node's word; changes found lost are added to the
 * takeover that lost them. Thread-safe.
 */
public final class History {
    private static final Logger LOG = System.getLogger(History.class.getName());
    private static final int LOGGED = 1_000;

    /** More of them would make every answer long; {@link LostFiles} has all. */
    private static final int MAX_NAMED = 100;

    private final RecordFile<TakeoverRecord> file;
    private final LostFiles losses;
    private final TreeMap<Long, TakeoverRecord> byEpoch = new TreeMap<>();
    private List<String> latestTold = List.of();

    private History(RecordFile<TakeoverRecord> file, LostFiles losses) throws IOException {
        this.file = file;
        this.losses = losses;
        file.read().forEach(record -> byEpoch.merge(record.epoch(), record, History::merge));
    }

    /** Reads what is in {@code DATA_PATH}; a damaged line is left out and reported. */
    public static History open(Path dataPath) throws IOException {
        return new History(
                new RecordFile<>(dataPath.resolve("history.jsonl"), TakeoverRecord.class),
                new LostFiles(dataPath.resolve("lost")));
    }

    /** Adds a takeover, or what is known better of one. */
    public void add(TakeoverRecord record) {
        Optional<TakeoverRecord> news = learn(record);
        if (news.isPresent()) {
            synchronized (file) { // Whoever only wants to know something does not wait for the disk.
                file.append(news.get());
            }
        }
    }

    private synchronized Optional<TakeoverRecord> learn(TakeoverRecord record) {
        TakeoverRecord known = byEpoch.get(record.epoch());
        TakeoverRecord merged = known == null ? record : merge(known, record);
        if (merged.equals(known)) {
            return Optional.empty();
        }
        byEpoch.put(merged.epoch(), merged);
        notifyAll();
        return Optional.of(merged);
    }

    private static TakeoverRecord merge(TakeoverRecord known, TakeoverRecord news) {
        boolean knowsBetter = known.phases().isEmpty() || (news.complete() && !known.complete());
        TakeoverRecord base = knowsBetter ? news : known;
        List<String> lost = known.lost().size() >= news.lost().size() ? known.lost() : news.lost();
        Optional<RecoveryRecord> recovery = known.recovery()
                .filter(RecoveryRecord::completed)
                .or(news::recovery)
                .or(known::recovery);
        return base.withLost(lost, Math.max(known.lostCount(), news.lostCount()))
                .withRecovery(recovery);
    }

    /**
     * Waits until it is known that somebody serves in an epoch later than one.
     *
     * @return empty when that is not known within the limit
     */
    public synchronized Optional<TakeoverRecord> awaitServiceAfter(long epoch, Duration limit)
            throws InterruptedException {
        long deadline = BootClock.nanos() + limit.toNanos();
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

    /** Serializes a takeover for a heartbeat: one line that fits into a datagram, without its losses and its recovery. */
    public static String told(TakeoverRecord record) {
        return RecordFile.line(record.withLost(List.of(), 0).withRecovery(Optional.empty()));
    }

    /** Adds takeovers as other nodes tell them, which they do again and again. For one thread. */
    public void addTold(List<String> lines) {
        if (!lines.equals(latestTold)) {
            latestTold = lines;
            lines.forEach(line -> file.parse(line).ifPresent(this::add));
        }
    }

    /** Changes were found here that never became history: they are lost with the takeover of an epoch. Each is named in the log. */
    public void lost(long epoch, List<LostChange> changes) {
        LOG.log(
                Level.ERROR,
                "{0} changes never became history, lost with epoch {1}; `mfsha history --lost {1}` lists them:",
                changes.size(),
                String.valueOf(epoch)); // As a number it would be told as 1,234.
        List<String> named =
                changes.stream().limit(LOGGED).map(LostChange::sentence).toList();
        named.forEach(change -> LOG.log(Level.ERROR, "lost: {0}", change));
        addLost(epoch, named, kept(epoch, changes));
    }

    private long kept(long epoch, List<LostChange> changes) {
        try {
            return losses.add(epoch, changes);
        } catch (IOException e) {
            LOG.log(Level.ERROR, "the list of lost changes cannot be written", e);
            return changes.size();
        }
    }

    /**
     * Some of the changes that were lost with a takeover; empty when none is known here.
     *
     * @param from how many to leave out at the start
     */
    public List<Change> lostWith(long epoch, long from, int limit) throws IOException {
        return losses.read(epoch, from, limit);
    }

    /**
     * Changes that were lost with the takeover of an epoch have been found.
     *
     * @param lost by name, the first ones
     * @param count how many are lost with that takeover, those found earlier included
     */
    public void addLost(long epoch, List<String> lost, long count) {
        TakeoverRecord known = of(epoch).orElseGet(() -> unknown(epoch));
        var all = new ArrayList<>(known.lost());
        lost.stream()
                .limit(MAX_NAMED)
                .filter(change -> all.size() < MAX_NAMED && !all.contains(change))
                .forEach(all::add);
        add(known.withLost(all, Math.max(Math.max(known.lostCount(), count), all.size())));
    }

    /** What is known of the takeover that began an epoch. */
    public synchronized Optional<TakeoverRecord> of(long epoch) {
        return Optional.ofNullable(byEpoch.get(epoch));
    }

    private static TakeoverRecord unknown(long epoch) {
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
                Optional.empty());
    }

    /** All takeovers, oldest first. */
    public synchronized List<TakeoverRecord> all() {
        return List.copyOf(byEpoch.values());
    }

    /** The latest takeover. */
    public synchronized Optional<TakeoverRecord> last() {
        return byEpoch.descendingMap().values().stream()
                .filter(record -> !record.leader().isEmpty())
                .findFirst();
    }
}
