package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.Directories;
import org.mfsha.node.config.TestConfig;

final class UnmanagedMasterTest {
    /** Otherwise the cluster could start with an empty file system. */
    @Test
    void directoryThatCannotBeListedCountsAsAnInstallation(@TempDir Path directory) throws IOException {
        var master = new UnmanagedMaster(TestConfig.ofCandidate("a", "127.0.0.1")
                .set("MASTER_DATA_PATH", directory)
                .build());
        Path file = Files.createFile(directory.resolve("other"));
        assertThat(master.hasInstallation()).isFalse();

        for (int i = 0; i < Directories.MAX_ENTRIES; i++) { // Permissions would not keep root from listing it.
            Files.createLink(directory.resolve("other-" + i), file);
        }

        assertThat(master.hasInstallation()).isTrue();
    }
}
