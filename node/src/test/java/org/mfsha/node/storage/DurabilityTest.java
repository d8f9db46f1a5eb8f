package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.node.installation.Charts;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.RecordFile;

/** Tests that files and their names are fsynced, where another file or a message to the operator depends on them. */
final class DurabilityTest {
    @TempDir
    private Path root;

    @Test
    void newDataDirectoryIsFsyncedInItsParents() throws Exception {
        assertThat(DiskTrace.of(() ->
                                InstanceLock.acquire(root.resolve("lib/mfsha")).close())
                        .synced())
                .containsExactly(
                        root, root.resolve("lib"), root.resolve("lib/mfsha/format.new"), root.resolve("lib/mfsha"));
    }

    @Test
    void quarantineFsyncsBothDirectories() throws Exception {
        var store = new ReplicaDirStore(root, TestOwnership.of(root));
        Path replica = Files.createDirectory(store.nextReplicaDir());

        assertThat(DiskTrace.of(() -> store.archive(replica, "unused")).synced())
                .containsExactly(store.archiveDirectory(), root.resolve("replicas"));
    }

    @Test
    void onlyTheFirstFsyncOfNewChangelogIncludesItsName() throws Exception {
        try (ChangelogFile log = ChangelogFile.open(root.resolve("epoch-000001.mfs"), 1)) {
            assertThat(DiskTrace.of(log::force).synced()).containsExactly(log.file(), root);
            assertThat(DiskTrace.of(log::force).synced()).containsExactly(log.file());
        }
    }

    @Test
    void appendedRecordIsFsynced() throws Exception {
        Path file = root.resolve("history.jsonl");
        var records = new RecordFile<>(file, ArchiveStatus.class);

        assertThat(DiskTrace.of(() -> records.append(new ArchiveStatus(1, 2, 3)).join())
                        .synced())
                .contains(file, root);
    }

    @Test
    void newKeyIsFsyncedBeforeItGetsItsName() throws Exception {
        Path file = root.resolve("mfsha.key");

        assertThat(DiskTrace.of(() -> KeyFile.create(file, new SecureRandom())).synced())
                .containsExactly(root.resolve("mfsha.key.new"), root);
        assertThat(root.toFile().list()).containsExactly("mfsha.key");
    }

    /** The modification time is the version of the charts, so an empty file would never be replaced. */
    @Test
    void receivedChartsAreFsynced() throws Exception {
        var content = new ByteArrayInputStream(new byte[6]);

        assertThat(DiskTrace.of(() -> new Charts(root).replace(7_000, content)).synced())
                .containsExactly(root.resolve("stats.mfs.new"), root);
    }
}
