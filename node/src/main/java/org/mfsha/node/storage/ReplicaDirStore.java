package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;

/**
 * Manages this node's directories under DATA_PATH: replicas, leader logs, the archive and runtime files. The package
 * documentation describes the layout. Not thread-safe.
 */
public final class ReplicaDirStore {
    private static final String LINEAGE = "mfsha.lineage";
    private static final String HEADER = "mfsha lineage 1";
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Quarantine label for a replica that failed verification against the leader's metadata. */
    public static final String DIFFERS = "differs";

    /** Quarantine label for a replica that has diverged from the leader's history. */
    public static final String DIVERGED = "diverged";

    private final Path root;
    private final Ownership ownership;
    private final RejectedEntries rejectedEntries;
    private final Set<Path> checkpointRequests = ConcurrentHashMap.newKeySet();

    /**
     * Creates the directories and denies other users access to them, because the metadata contains the names of all
     * files.
     *
     * @param root the agent's DATA_PATH
     * @param ownership the owner of the files that mfsmaster must be able to write
     */
    public ReplicaDirStore(Path root, Ownership ownership) throws IOException {
        this.root = root;
        this.ownership = ownership;
        for (String name : List.of("", "replicas", "leader-log", "archive", "run")) {
            ownership.restrictAccess(DurableFile.createDirectories(root.resolve(name)));
        }
        ownership.enableSetGroupId(runDirectory());
        this.rejectedEntries = RejectedEntries.in(root);
    }

    /** Returns the tracker for changelog entries that mfsmaster cannot replay. */
    public RejectedEntries rejectedEntries() {
        return rejectedEntries;
    }

    /**
     * Assembles a temporary copy of a replica that {@code mfsmaster restore} can replay, with the same entries masked
     * as for a standby. The arguments are those of {@link ReplicaDirAssembler#assemble}.
     */
    public Copy assembleForRestore(ReplicaDirSource source, Path target, OptionalLong untilVersion) throws IOException {
        ReplicaDir copy = ReplicaDirAssembler.assemble(source, target, untilVersion);
        CheckpointRepair.apply(copy.checkpoint());
        ReplayFilter filter = ReplayFilter.from(MetadataFile.open(copy.checkpoint()), rejectedEntries()::isSkipped);
        filter.applyTo(copy.changelog(), _ -> {});
        return new Copy(copy, filter);
    }

    /** The result of {@link #assembleForRestore}, with the filter that has seen all its entries. */
    public record Copy(ReplicaDir replica, ReplayFilter filter) {}

    /** Requests that the next replica that is built from the given one starts with a new checkpoint. */
    public void requestCheckpoint(Path replicaDir) {
        checkpointRequests.add(replicaDir);
    }

    /** Returns whether {@link #requestCheckpoint} was called for a replica, and forgets the request. */
    public boolean takeCheckpointRequest(Path replicaDir) {
        return checkpointRequests.remove(replicaDir);
    }

    /**
     * Returns the directory for files that are not needed after a reboot, such as generated configuration files and
     * logs.
     */
    public Path runDirectory() {
        return root.resolve("run");
    }

    /** Returns the marker of a takeover in progress. */
    public TakeoverMarker takeoverMarker() {
        return new TakeoverMarker(runDirectory().resolve("takeover"));
    }

    /** Returns the root directory of the archive. */
    public Path archiveDirectory() {
        return root.resolve("archive");
    }

    /** Returns the directory that contains the leader logs. */
    public Path leaderLogDirectory() {
        return root.resolve("leader-log");
    }

    /** Returns the path of the first leader log file of an epoch. */
    public Path leaderLog(long epoch) {
        return LeaderLogFiles.first(root, epoch);
    }

    /** Returns the leader log files of the last log in a lineage, oldest first. */
    public List<Path> leaderLogs(Lineage lineage) throws IOException {
        return LeaderLogFiles.of(root, lineage);
    }

    /**
     * Returns the path for a new replica directory. Its number is higher than that of any replica in use or in
     * quarantine.
     */
    public Path nextReplicaDir() throws IOException {
        long last = Stream.concat(numbers(root.resolve("replicas")).stream(), numbers(root.resolve("archive")).stream())
                .mapToLong(Long::longValue)
                .max()
                .orElse(0);
        return root.resolve("replicas").resolve(String.format(Locale.ROOT, "%06d", last + 1));
    }

    /**
     * Returns the replica with the highest epoch, and among several of those the most recently created. Only complete
     * replicas, which have a lineage file, are considered. The epoch takes precedence because a replica that was being
     * built when this node became leader was created after the one it served from, but contains less data.
     */
    public Optional<Path> newestReplicaDir() throws IOException {
        try (Stream<Path> replicaDirs = Files.list(root.resolve("replicas"))) {
            return replicaDirs
                    .filter(ReplicaDirStore::isComplete)
                    .max(Comparator.comparingLong(this::epochOf)
                            .thenComparing(path -> path.getFileName().toString()));
        }
    }

    /** Returns whether the build of a replica has finished. Until then, it contains only copies of other files. */
    public static boolean isComplete(Path replicaDir) {
        return Files.exists(replicaDir.resolve(LINEAGE));
    }

    private long epochOf(Path replicaDir) {
        try {
            return lineage(replicaDir).epoch();
        } catch (IOException _) {
            return Long
                    .MAX_VALUE; // Sort it as the newest replica, so that the corruption is reported instead of ignored.
        }
    }

    /** Returns all replica directories except the given ones. */
    public List<Path> replicaDirsExcept(List<Path> excluded) throws IOException {
        try (Stream<Path> replicaDirs = Files.list(root.resolve("replicas"))) {
            return replicaDirs
                    .filter(replicaDir -> !excluded.contains(replicaDir))
                    .sorted()
                    .toList();
        }
    }

    /** Returns the lineage of a replica, that is, the epochs that its entries belong to. */
    public Lineage lineage(Path replicaDir) throws IOException {
        return readLineage(replicaDir);
    }

    /** Reads the lineage of a replica without a store instance, for read-only callers. */
    public static Lineage readLineage(Path replicaDir) throws IOException {
        Path file = replicaDir.resolve(LINEAGE);
        List<String> lines = DurableFile.read(file).orElseThrow(() -> new IOException(file + ": file is missing"));
        if (lines.isEmpty() || !lines.getFirst().equals(HEADER)) {
            throw new IOException(file + ": not a valid lineage file");
        }
        return LineageText.parse(file, lines.subList(1, lines.size()));
    }

    /** Writes the lineage of a replica and fsyncs it before returning. */
    public void saveLineage(Path replicaDir, Lineage lineage) throws IOException {
        List<String> lines = new ArrayList<>(List.of(HEADER));
        lines.addAll(LineageText.lines(lineage));
        DurableFile.write(replicaDir.resolve(LINEAGE), lines);
    }

    /** Changes the owner of a replica directory and its files to mfsmaster's user and group. */
    public void chownToMaster(Path replicaDir) throws IOException {
        ownership.applyWithEntries(replicaDir);
    }

    /** Returns the numeric id of mfsmaster's user, which Java reveals only as the owner of a file. */
    public int masterUid() throws IOException {
        Path probe = runDirectory().resolve("master-uid");
        DurableFile.openOrCreate(probe).close();
        ownership.apply(probe);
        return (int) Files.getAttribute(probe, "unix:uid");
    }

    /** Moves a directory or file into the archive durably, and appends a timestamp and the label to its name. */
    public Path archive(Path source, String label) throws IOException {
        String name = source.getFileName() + "-" + TIMESTAMP_FORMAT.format(Instant.now()) + "-" + label;
        Path target = root.resolve("archive").resolve(name);
        // The move must be durable. Otherwise a discarded replica could be the newest one again after a power failure.
        DurableFile.move(source, target);
        return target;
    }

    private static List<Long> numbers(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> leadingNumber(entry.getFileName().toString()))
                    .flatMapToLong(OptionalLong::stream)
                    .boxed()
                    .toList();
        }
    }

    private static OptionalLong leadingNumber(String name) {
        String digits = name.split("-", 2)[0];
        return digits.matches("[0-9]{1,18}") ? OptionalLong.of(Long.parseLong(digits)) : OptionalLong.empty();
    }
}
