package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.node.installation.OfflineRestore.RestorePriority;
import org.mfsha.node.storage.Ownership;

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

    @Test
    void otherUsersCannotReadTheConfigurationOfTheRestore() throws Exception {
        create("one");

        assertThat(Files.getPosixFilePermissions(directory.resolve("mfsmaster-restore.cfg")))
                .isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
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
}
