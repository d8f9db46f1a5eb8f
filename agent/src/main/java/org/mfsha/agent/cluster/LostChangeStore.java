package org.mfsha.agent.cluster;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.status.LostChangeList.Change;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordFile;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.workers.Workers;

/**
 * Stores the lost changelog entries that were found on this node. Each takeover with losses has one file, with one line
 * of JSON per entry, in version order. The directory also keeps what the history no longer has, and what may be
 * the only record of lost changes. Only the operator deletes such files. Thread-safe.
 */
public final class LostChangeStore {
    /** Above this size, the operator is asked to delete files. */
    private static final long MAX_BYTES = 256L << 20;

    private static final Duration SIZE_CHECK_INTERVAL = Duration.ofSeconds(10);

    private final Path directory;
    private final AtomicLong sizeCheckDue = new AtomicLong();
    private volatile Optional<Problem> sizeProblem = Optional.empty();

    public LostChangeStore(Path directory) {
        this.directory = directory;
    }

    /**
     * Adds the entries that are not yet stored, and replaces the file atomically. The file is not read into memory.
     *
     * @return the total number of entries stored for the epoch
     */
    public synchronized long add(long epoch, List<LostChange> changes) throws IOException {
        Deque<LostChange> added = changes.stream()
                .sorted(Comparator.comparingLong(LostChange::version))
                .collect(Collectors.toCollection(ArrayDeque::new));
        Path file = file(epoch);
        DurableFile.createDirectories(directory);
        long[] count = {0};
        DurableFile.replace(file, DurableFile.DEFAULT_MODE, out -> count[0] = merge(file, added, out));
        return count[0];
    }

    private static long merge(Path file, Deque<LostChange> added, OutputStream out) throws IOException {
        long count = 0;
        try (var in = Files.exists(file) ? Files.newBufferedReader(file) : new BufferedReader(Reader.nullReader())) {
            Optional<Change> stored = next(in);
            while (stored.isPresent() || !added.isEmpty()) {
                long version = Math.min(
                        stored.map(Change::version).orElse(Long.MAX_VALUE),
                        added.isEmpty() ? Long.MAX_VALUE : added.getFirst().version());
                Set<Change> distinct = new LinkedHashSet<>();
                for (; stored.isPresent() && stored.get().version() == version; stored = next(in)) {
                    distinct.add(stored.get());
                }
                while (!added.isEmpty() && added.getFirst().version() == version) {
                    distinct.add(Change.of(added.removeFirst()));
                }
                for (Change change : distinct) {
                    out.write((RecordJson.toLine(change) + "\n").getBytes(StandardCharsets.UTF_8));
                }
                count += distinct.size();
            }
        }
        return count;
    }

    private static Optional<Change> next(BufferedReader in) throws IOException {
        String line = in.readLine();
        return line == null ? Optional.empty() : Optional.of(RecordJson.parse(Change.class, line));
    }

    /**
     * Returns a page of the entries that were lost in a takeover; empty if none are stored.
     *
     * @param offset the number of entries to skip
     */
    public synchronized List<Change> read(long epoch, long offset, int limit) throws IOException {
        if (Files.notExists(file(epoch))) {
            return List.of();
        }
        List<Change> changes = new ArrayList<>();
        try (Stream<String> lines = Files.lines(file(epoch), StandardCharsets.UTF_8)) {
            for (String line : (Iterable<String>) lines.skip(offset).limit(limit)::iterator) {
                changes.add(RecordJson.parse(Change.class, line));
            }
        }
        return changes;
    }

    /** Stores and fsyncs the record of a takeover that the history is about to forget. */
    synchronized void keep(TakeoverRecord takeover) throws IOException {
        DurableFile.createDirectories(directory);
        recordFile(takeover.epoch()).replace(List.of(takeover));
    }

    /** Returns the record that was passed to {@link #keep}. */
    synchronized Optional<TakeoverRecord> kept(long epoch) {
        List<TakeoverRecord> found = new ArrayList<>();
        var _ = recordFile(epoch).read(found::add);
        return found.stream().findFirst();
    }

    /** Keeps the contents of a history file that could not be read completely, and is about to be replaced. */
    synchronized void keepUnread(Path history) throws IOException {
        Path copy = DurableFile.createDirectories(directory)
                .resolve("history-" + Files.getLastModifiedTime(history).toMillis() + ".jsonl");
        if (Files.notExists(copy)) {
            DurableFile.fsyncParent(Files.createLink(copy, history));
        }
    }

    /**
     * Returns a problem if the directory exceeded its limit at the last {@link #measure}. In that case, the measurement
     * is repeated in the background. Does not block.
     */
    Optional<Problem> sizeProblem() {
        long now = BootClock.nanos();
        long due = sizeCheckDue.get();
        if (sizeProblem.isPresent() && now >= due && sizeCheckDue.compareAndSet(due, Long.MAX_VALUE)) {
            Workers.startVirtual("measure-lost", () -> {
                measure();
                sizeCheckDue.set(BootClock.nanos() + SIZE_CHECK_INTERVAL.toNanos());
            });
        }
        return sizeProblem;
    }

    /** Reads the size of the directory. */
    void measure() {
        long bytes = Stream.ofNullable(directory.toFile().listFiles())
                .flatMap(Arrays::stream)
                .mapToLong(File::length)
                .sum();
        sizeProblem = bytes <= MAX_BYTES
                ? Optional.empty()
                : Optional.of(ProblemId.LOST_TOO_LARGE.local(
                        directory + " uses " + ByteSize.format(bytes) + ", which exceeds " + ByteSize.format(MAX_BYTES),
                        "move or delete the files that you no longer need; mfsha never deletes lost changes"));
    }

    private RecordFile<TakeoverRecord> recordFile(long epoch) {
        return new RecordFile<>(
                directory.resolve(String.format(Locale.ROOT, "takeover-%06d.jsonl", epoch)), TakeoverRecord.class);
    }

    private Path file(long epoch) {
        return directory.resolve(String.format(Locale.ROOT, "epoch-%06d.jsonl", epoch));
    }
}
