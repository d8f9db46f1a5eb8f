package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.master.OfflineRestore.RestorePriority;
import org.mfsha.agent.storage.Ownership;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;

class InitialMetadataIT {
    private static final Path MFSMASTER =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    @TempDir
    Path directory;

    @Test
    void createsValidMetadataWithUniqueId() throws Exception {
        MetadataFile one = create("one");
        MetadataFile other = create("other");

        assertThat(one.version()).isEqualTo(2);
        assertThat(one.metadataId()).isNotZero().isNotEqualTo(other.metadataId());
    }

    private MetadataFile create(String name) throws IOException, InterruptedException {
        Path data = Files.createDirectory(directory.resolve(name));
        InitialMetadata.create(data, restore());
        return MetadataFile.open(data.resolve("metadata.mfs"));
    }

    private OfflineRestore restore() throws IOException {
        MasterConfigFile user = MasterConfigFile.parse("WORKING_USER = root\nWORKING_GROUP = root\n");
        return new OfflineRestore(MFSMASTER, user, Ownership.of("root", "root"), directory, RestorePriority.URGENT);
    }

    /**
     * A real mfsmaster always searches the real /tmp. The mfsmasters of other file systems ignore the file that this
     * test puts there.
     */
    @Test
    void restoreIgnoresEmergencyMetadataOfAnotherMfsmaster() throws Exception {
        MetadataFile replica = create("image");
        MetadataFile newer = restoreWithEntries(replica, "younger", "2: 1700000000|CREATE(1,lost,1,420,0,0,0,0):2\n");
        assertThat(newer.version()).isEqualTo(3);
        try {
            Files.copy(newer.path(), Path.of("/tmp/metadata.mfs.emergency"), StandardCopyOption.REPLACE_EXISTING);

            assertThat(restoreWithEntries(replica, "again", "").version()).isEqualTo(2);
        } finally {
            for (Path emergencyFile : new EmergencySaves(
                            Path.of("/"), MasterUser.of(MasterConfigFile.parse("WORKING_USER = root")))
                    .files()) {
                if (MetadataFile.open(emergencyFile).metadataId() == replica.metadataId()) {
                    Files.delete(emergencyFile);
                }
            }
        }
    }

    private MetadataFile restoreWithEntries(MetadataFile checkpoint, String name, String entries)
            throws IOException, InterruptedException {
        Path data = Files.createDirectory(directory.resolve(name));
        Files.copy(checkpoint.path(), data.resolve(ReplicaDir.CHECKPOINT_NAME));
        Files.writeString(data.resolve(ReplicaDir.CHANGELOG_NAME), entries);
        return MetadataFile.open(restore().run(data, Duration.ofMinutes(1), () -> true));
    }
}
