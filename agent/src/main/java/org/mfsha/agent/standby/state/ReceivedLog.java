package org.mfsha.agent.standby.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.mfsha.agent.master.standby.LogPosition;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.LocalData;
import org.mfsha.linux.Resources;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogFollower;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.node.storage.ReplicaContents;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * Stores the leader's entries while no mfsmaster has loaded the replica. The entries go to an additional changelog file
 * in the replica's directory. The file is named like a metalogger's changelog, because a restarted agent and {@code
 * mfsmaster -a} both read such files. Thread-safe.
 */
public final class ReceivedLog implements ReplicaLog {
    private static final String PREFIX = "changelog_ml.";

    private final DiskData base;
    private final ReplicaDirSource source;
    private final ChangelogFile tail;
    private final LogPosition position;

    private ReceivedLog(ReplicaDirStore store, DiskData base, ReplicaDirSource source, ChangelogFile tail) {
        this.base = base;
        this.source = source.plus(tail.file());
        this.tail = tail;
        this.position = new LogPosition(store, base.directory(), tail, base.lineage());
    }

    /**
     * Creates a log that appends to the existing replica directory, without copying or reading its entries. The result
     * becomes the owner of the open changelogs in {@code data}.
     *
     * @param endOfHistory the first version that does not belong to the leader's history
     * @return empty if the files are damaged or contain entries that must be left out, so that they have to be copied
     * @throws IOException after an I/O error, or if a power failure may have damaged the checkpoint. Only loading it
     *     can show that it is intact
     */
    public static Optional<ReceivedLog> continuing(DiskData data, long endOfHistory, ReplicaDirStore store)
            throws IOException {
        if (data.scanned().filter(ReplicaContents::needsUnsyncedCheckpoint).isPresent()) {
            throw new IOException("a power failure may have damaged the checkpoint in " + data.directory());
        }
        if (data.cutoffVersion().isPresent()
                || data.nextVersion() > endOfHistory
                || data.scanned().flatMap(ReplicaContents::damage).isPresent()) {
            return Optional.empty();
        }
        for (ChangelogFile log : data.readableLogs()) {
            // If a power failure lost these entries, the new ones would follow a gap and could not be loaded.
            log.force();
        }
        ReplicaDirSource source = data.source();
        if (data.scanned().isEmpty()
                && !endsWithReadableLogs(data, source.checkpoint().version())) {
            return Optional.empty();
        }
        DurableFile.fsyncFile(source.checkpoint().path());
        // A scan finds the files of the leader log through the lineage, which is about to change. They are therefore
        // linked into the replica's directory.
        var changelogs = source.changelogs().stream()
                .filter(file -> !data.leaderLogFiles().contains(file));
        source = new ReplicaDirSource(source.checkpoint(), changelogs.toList(), source.ignored());
        for (Path leaderLog : data.leaderLogFiles()) {
            if (Files.exists(leaderLog)) {
                source = source.plus(Files.createLink(unusedName(data.directory()), leaderLog));
            }
        }
        ChangelogFile tail = ChangelogFile.open(unusedName(data.directory()), data.nextVersion());
        try {
            tail.force(); // Also fsyncs the directory.
        } catch (IOException e) {
            throw Resources.closeAfter(e, tail::close);
        }
        return Optional.of(new ReceivedLog(store, data, source, tail));
    }

    /**
     * Returns whether the open changelogs contain every entry from the checkpoint to the end of the data. For a former
     * leader, its mfsmaster must also have written no later entry to its own changelog.
     */
    private static boolean endsWithReadableLogs(DiskData data, long checkpointVersion) throws IOException {
        long reached = checkpointVersion;
        for (ChangelogFile log : data.readableLogs().stream()
                .sorted(Comparator.comparingLong(ChangelogFile::firstVersion))
                .toList()) {
            reached = log.firstVersion() <= reached ? Math.max(reached, log.nextVersion()) : reached;
        }
        if (reached != data.nextVersion() || data.leaderLogFiles().isEmpty()) {
            return reached == data.nextVersion();
        }
        try (ChangelogFollower rest = ChangelogFollower.from(data.directory(), reached)) {
            return rest.next().isEmpty();
        }
    }

    private static Path unusedName(Path directory) {
        return Stream.iterate(0, number -> number + 1)
                .map(number -> directory.resolve(PREFIX + number + ".mfs"))
                .filter(file -> !Files.exists(file, LinkOption.NOFOLLOW_LINKS))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public long nextVersion() {
        return tail.nextVersion();
    }

    @Override
    public synchronized ChangelogFile.AppendResult append(ChangelogEntry line) throws IOException {
        ChangelogFile.AppendResult result = tail.append(line);
        position.update();
        return result;
    }

    @Override
    public synchronized void appendNext(List<ChangelogEntry> lines) throws IOException {
        tail.appendAll(lines);
        position.update();
    }

    @Override
    public Position position() {
        return position.get();
    }

    @Override
    public Lineage lineage() {
        return position.lineage();
    }

    @Override
    public synchronized void enterEpoch(Lineage newLineage) throws IOException {
        position.enterEpoch(newLineage);
    }

    @Override
    public void fsync() throws IOException {
        tail.force();
    }

    /**
     * Closes the files, and deletes the original names of the former leader log. Its entries remain in the links in the
     * replica's directory, and no scan would find the original names any more.
     */
    public void release() throws IOException {
        snapshot().close();
        for (Path leaderLog : base.leaderLogFiles()) {
            Files.deleteIfExists(leaderLog);
        }
    }

    /** Returns the file to which entries are appended. */
    public ChangelogFile changelog() {
        return tail;
    }

    long metadataId() {
        return base.metadataId();
    }

    /** Returns the directory of the replica. */
    public Path directory() {
        return base.directory();
    }

    /** Describes this log for the core. */
    public LocalData.Log toLocalData(boolean replicating) {
        DiskData now = snapshot();
        return new LocalData.Log(now.lineage(), now.nextVersion(), metadataId(), replicating);
    }

    /** Returns the data up to the current position. It shares the open files with this log. Does not block. */
    public DiskData snapshot() {
        // The position is read before the lineage. The lineage is then recent enough to include the epochs of all
        // entries up to that position.
        long next = position.get().version();
        return new DiskData(
                base.directory(),
                List.of(),
                position.lineage(),
                OptionalLong.empty(),
                metadataId(),
                next,
                Stream.concat(base.readableLogs().stream(), Stream.of(tail)).toList(),
                Optional.of(new ReplicaContents(source, next, Optional.empty(), false)));
    }
}
