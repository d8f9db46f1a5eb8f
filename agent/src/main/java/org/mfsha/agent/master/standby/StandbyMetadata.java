package org.mfsha.agent.master.standby;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.layout.FileChunks;
import org.mfsha.moosefs.takeover.commands.MetadataSource;
import org.mfsha.node.installation.OfflineRestore;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * Reads the changelog and the earlier states of a standby's metadata. For any state other than that of the checkpoint,
 * it lets mfsmaster restore a temporary copy. An interrupt ends the work with an {@link IOException}. Not thread-safe.
 */
record StandbyMetadata(ReplicaDir replica, ReplicaDirStore store, MasterLauncher launcher) implements MetadataSource {
    private static final Logger LOG = System.getLogger(StandbyMetadata.class.getName());

    /**
     * The timeout for restoring a temporary copy of the metadata. It is effectively no limit, because the caller
     * interrupts the restore when its own, shorter limit has passed.
     */
    private static final Duration RESTORE_TIMEOUT = Duration.ofDays(1);

    @Override
    public long checkpointVersion() {
        return replica.checkpointVersion();
    }

    @Override
    public void readEntries(long fromVersion, EntryVisitor visitor) throws IOException {
        try (ChangelogReader reader = ChangelogReader.open(replica.changelog(), fromVersion)) {
            for (var next = reader.next(); next.isPresent(); next = reader.next()) {
                failIfInterrupted();
                ChangelogEntry entry = next.get();
                if (entry.version() >= fromVersion) {
                    visitor.entry(store.rejectedEntries().isSkipped(entry) ? entry.asNoOp() : entry);
                }
            }
        }
    }

    @Override
    public void readFiles(long version, FileChunks.Visitor visitor) throws IOException {
        failIfInterrupted();
        MetadataFile checkpoint = MetadataFile.open(replica.checkpoint());
        if (version == checkpoint.version()) {
            FileChunks.read(checkpoint, visitor);
            return;
        }
        LOG.log(
                Level.WARNING,
                "restoring a copy of the metadata to find the chunks of an interrupted write; clients wait meanwhile");
        Path work = store.runDirectory().resolve("chunk-search");
        discard(work);
        try {
            var source = new ReplicaDirSource(checkpoint, List.of(replica.changelog()), List.of());
            var _ = store.assembleForRestore(source, work, OptionalLong.of(version));
            Path saved = launcher.offlineRestore(OfflineRestore.RestorePriority.URGENT)
                    .run(work, RESTORE_TIMEOUT, () -> true);
            MetadataFile restored = MetadataFile.open(saved);
            if (restored.version() != version) {
                throw new IOException("mfsmaster restored version " + restored.version() + " instead of " + version);
            }
            FileChunks.read(restored, visitor);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            failIfInterrupted();
        } finally {
            discard(work);
        }
    }

    private static void discard(Path copy) throws IOException {
        if (Files.exists(copy)) {
            FileTrees.delete(copy);
        }
    }

    private static void failIfInterrupted() throws InterruptedIOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the search took too long, or this node is no longer the leader");
        }
    }
}
