package org.mfsha.node.archive;

import static java.util.Objects.requireNonNull;

import java.io.Closeable;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.linux.zstd.ZstdOutput;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.LineageText;

/**
 * Reads, writes and deletes the files of an archive. A file under its final name is always complete: it is written as
 * {@value #UNFINISHED}, fsynced and renamed. To delete a file, it is first renamed back to that name. No state is
 * cached between calls. Only one thread may write.
 *
 * @param root the root directory of the archive
 * @param throttle called before each block of compressed output is written
 */
public record Archive(Path root, CompressionThrottle throttle) {
    private static final String UNFINISHED = "unfinished";
    private static final String LINEAGE = "lineage";
    private static final String LOCK = "lock";

    /** The suffix with which {@link DurableFile} writes a file before renaming it. */
    private static final String TEMPORARY = ".new";

    /** The hard link to the checkpoint that the agent is archiving. */
    public static final String PINNED_CHECKPOINT = "pinned-checkpoint";

    /** Matches the name {@code NAME-TIME-LABEL} of a quarantined directory. */
    public static final String QUARANTINED_NAME = ".+-[0-9]{8}-[0-9]{6}-[a-z-]+";

    /** The entries of the root that hold no metadata. The root may be a mount point. */
    private static final Set<String> OTHER_ENTRIES =
            Set.of(UNFINISHED, LOCK, PINNED_CHECKPOINT, DataFormat.FILE, DataFormat.FILE + TEMPORARY, "lost+found");

    private static final Pattern EPOCH = Pattern.compile("epoch-([0-9]{1,18})-([0-9]{1,20})");

    /**
     * The maximum number of entries per file: about 15 to 25 MB of text, which is read in less than a second. When this
     * many entries are pending, they are archived before the regular interval has elapsed.
     */
    public static final long ENTRIES_PER_FILE = 250_000;

    /**
     * The maximum number of epochs in a lineage file. Older epochs are recorded in the directories of earlier epochs.
     */
    private static final int EPOCHS_PER_LINEAGE = 48;

    /** Lets the owner of the archive suspend compression, which takes a CPU for seconds to minutes. */
    public interface CompressionThrottle {
        /**
         * Blocks until compression may continue.
         *
         * @throws IOException to abort the file that is being written
         */
        void await() throws IOException;
    }

    /** Creates an archive whose compression is never throttled. */
    public Archive(Path root) {
        this(root, () -> {});
    }

    private interface ContentWriter {
        /** Writes the contents and returns the final path of the file. */
        Path write(OutputStream out) throws IOException;
    }

    /**
     * Lists the contents of the archive without modifying it. A missing directory is treated as an empty archive.
     *
     * @throws IOException also if the archive has a newer {@link DataFormat}
     */
    public Catalogue read() throws IOException {
        DataFormat.requireReadable(root);
        List<Segment> segments = new ArrayList<>();
        List<Branch> branches = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        List<Path> unknown = new ArrayList<>();
        for (Path directory : list(root)) {
            Matcher name = EPOCH.matcher(directory.getFileName().toString());
            if (name.matches() && new BigInteger(name.group(2)).bitLength() <= Long.SIZE) {
                long epoch = Long.parseLong(name.group(1));
                long metadataId = Long.parseUnsignedLong(name.group(2));
                segments.addAll(segmentsIn(directory, metadataId, epoch, unknown));
                Path lineage = directory.resolve(LINEAGE);
                try {
                    List<String> lines =
                            DurableFile.read(lineage).orElseThrow(() -> new IOException(lineage + ": file is missing"));
                    branches.add(new Branch(metadataId, LineageText.parse(lineage, lines)));
                } catch (IOException e) {
                    problems.add(e.getMessage() + "; the lineage of epoch " + epoch
                            + " can only be derived from later epochs");
                }
            } else if (!isOtherKnownEntry(directory.getFileName().toString())) {
                unknown.add(directory);
            }
        }
        return new Catalogue(root, segments, branches, problems, unknown);
    }

    /** Returns the segments of an epoch, checkpoints first, and adds the directory's unknown entries to a list. */
    private static List<Segment> segmentsIn(Path directory, long metadataId, long epoch, List<Path> unknown)
            throws IOException {
        List<Segment> segments = new ArrayList<>();
        for (Path file : list(directory)) {
            Optional<Segment> segment = Segment.fromFileName(metadataId, epoch, file);
            segment.ifPresent(segments::add);
            if (segment.isEmpty() && !file.endsWith(LINEAGE) && !file.endsWith(LINEAGE + TEMPORARY)) {
                unknown.add(file);
            }
        }
        segments.sort(Comparator.comparing(segment -> !segment.isCheckpoint()));
        return segments;
    }

    private static boolean isOtherKnownEntry(String name) {
        return OTHER_ENTRIES.contains(name) || name.matches(QUARANTINED_NAME);
    }

    /**
     * Archives the parts of a replica that the archive lacks, without duplicates. Entries are appended to those already
     * archived. The replica's checkpoint is added only if the last version cannot be restored without it.
     *
     * @return whether the replica's last version can now be restored from the archive
     */
    public boolean importReplica(Timeline replica) throws IOException {
        long end = replica.segments().stream().mapToLong(Segment::next).max().orElse(0);
        Segment checkpoint = replica.checkpoints().getLast();
        while (true) {
            Timeline archived = read().timelineOf(replica.branch());
            Optional<Long> missing = archived.firstMissingVersion(replica);
            if (missing.isPresent()) {
                var _ = add(
                        replica.slices(missing.get(), missing.get() + ENTRIES_PER_FILE)
                                .getFirst(),
                        archived.branch());
            } else if (archived.checkpointFor(end).isPresent()) {
                return true;
            } else if (archived.checkpoints().stream().anyMatch(existing -> existing.first() == checkpoint.first())) {
                return false; // The changelog has a gap, so a newer checkpoint is required.
            } else {
                add(checkpoint, archived.branch());
            }
        }
    }

    /** Archives a checkpoint that belongs to the given branch. */
    public void add(Segment checkpoint, Branch branch) throws IOException {
        var _ = add(new Timeline.Slice(checkpoint, checkpoint.first(), checkpoint.next()), branch);
    }

    /** Archives a part of a segment, and returns the new segment. */
    Segment add(Timeline.Slice slice, Branch branch) throws IOException {
        Segment source = slice.segment();
        var times = new LongSummaryStatistics();
        Path file = write(out -> {
            if (source.isCheckpoint()) {
                source.copy(out);
                times.accept(source.latest());
            } else {
                source.read(slice.from(), slice.until(), entry -> {
                    out.write(entry.bytes());
                    entry.seconds().ifPresent(times);
                    return true;
                });
            }
            long latest = Math.max(0, times.getMax()); // 0 if no entry has a timestamp
            long earliest = Math.min(latest, times.getMin());
            return preparePath(source.withRange(slice.from(), slice.until(), earliest, latest), branch);
        });
        return Segment.fromFileName(source.metadataId(), source.epoch(), file).orElseThrow();
    }

    /** Returns the archive path of a segment, after creating its epoch directory and writing the lineage file there. */
    private Path preparePath(Segment segment, Branch branch) throws IOException {
        return prepareDirectory(segment.metadataId(), segment.epoch(), branch).resolve(segment.fileName());
    }

    /** Records a branch, whose last epoch need not have any segment. */
    void addLineage(Branch branch) throws IOException {
        var _ = prepareDirectory(branch.metadataId(), branch.epoch(), branch);
    }

    private Path prepareDirectory(long metadataId, long epoch, Branch branch) throws IOException {
        Path directory = Files.createDirectories(
                root.resolve(String.format(Locale.ROOT, "epoch-%06d-%s", epoch, Long.toUnsignedString(metadataId))));
        DurableFile.write(
                directory.resolve(LINEAGE),
                LineageText.lines(branch.lineage().upTo(epoch).latest(EPOCHS_PER_LINEAGE)));
        DurableFile.fsyncDirectory(root);
        return directory;
    }

    /** Replaces a file with a compressed copy. After a crash, at least one of the two exists. */
    public void compress(Path file) throws IOException {
        var _ = write(out -> {
            Files.copy(file, out);
            return file.resolveSibling(file.getFileName() + ".zst");
        });
        Files.delete(file);
    }

    private Path write(ContentWriter content) throws IOException {
        DataFormat.record(Files.createDirectories(root));
        Path unfinished = root.resolve(UNFINISHED);
        FileTrees.delete(unfinished);
        try {
            var target = new AtomicReference<Path>();
            DurableFile.createUnsynced(unfinished, DurableFile.DEFAULT_MODE, file -> {
                try (OutputStream out = new ZstdOutput(throttled(file))) {
                    target.set(content.write(out));
                }
            });
            DurableFile.install(unfinished, requireNonNull(target.get()));
            return requireNonNull(target.get());
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private OutputStream throttled(OutputStream file) {
        return new FilterOutputStream(file) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                throttle.await();
                out.write(bytes, offset, length);
            }
        };
    }

    /**
     * Acquires a shared lock that prevents pruning until the result is closed. Waits for a deletion in progress to
     * finish.
     */
    public Closeable lockShared() throws IOException {
        FileChannel channel = lockFile();
        synchronized (Archive.class) { // A file lock does not wait for another thread of this process.
            channel.lock(0, Long.MAX_VALUE, true);
        }
        return channel;
    }

    /** An action that must not run while the archive is being read. */
    public interface ExclusiveAction {
        void run() throws IOException;
    }

    /** Runs an action unless a reader holds the lock, so that no file is deleted while a restore needs it. */
    public void runIfNoReaders(ExclusiveAction action) throws IOException {
        synchronized (Archive.class) {
            try (FileChannel channel = lockFile()) {
                if (channel.tryLock() != null) {
                    action.run();
                }
            } catch (OverlappingFileLockException _) {
                // A reader in this process holds the lock.
            }
        }
    }

    private FileChannel lockFile() throws IOException {
        DataFormat.requireReadable(root);
        return DurableFile.openOrCreate(Files.createDirectories(root).resolve(LOCK));
    }

    /** Atomically removes a file or directory from the archive. */
    public void remove(Path path) throws IOException {
        Path unfinished = root.resolve(UNFINISHED);
        FileTrees.delete(unfinished);
        Files.move(path, unfinished, StandardCopyOption.ATOMIC_MOVE);
        FileTrees.delete(unfinished);
    }

    /** Deletes the epoch directories that contain only a lineage file. */
    public void removeEmpty() throws IOException {
        removeEmpty(Long.MAX_VALUE);
    }

    /** Like {@link #removeEmpty()}, for the epochs before the given one. */
    void removeEmpty(long beforeEpoch) throws IOException {
        for (Path directory : list(root)) {
            Matcher name = EPOCH.matcher(directory.getFileName().toString());
            if (name.matches()
                    && Long.parseLong(name.group(1)) < beforeEpoch
                    && list(directory).equals(List.of(directory.resolve(LINEAGE)))) {
                remove(directory);
            }
        }
    }

    /** Returns the modification time of a file, in seconds since 1970. */
    public static long modified(Path file) throws IOException {
        return Files.getLastModifiedTime(file).to(TimeUnit.SECONDS);
    }

    /** Returns the entries of a directory sorted by name, or an empty list if the directory does not exist. */
    public static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }
}
