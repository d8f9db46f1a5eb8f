package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@RequiresLab
@Tag("long")
@Timeout(120)
class InstallationLabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int FILES = 1200;

    @TempDir
    private Path home;

    private LabSpec spec(int chunkservers) {
        return LabSpec.named(TestLabs.uniqueName())
                .withHome(home)
                .asBare()
                .withHosts(1, 0, chunkservers, 2)
                .withFiles(FILES);
    }

    @Test
    @Tag("moosefs")
    void registersTwoCopiesOfEveryChunkAndServesSampleFiles() throws Exception {
        try (Lab lab = Lab.up(spec(3))) {
            assertThat(RecoveryWait.awaitRegistration(lab, TIMEOUT).getLast().unregisteredCopies())
                    .isZero();
            long sample = lab.spec().installation().samples().getLast();
            assertThat(Files.readAllBytes(lab.mount("client1").resolve(Installation.path(sample))))
                    .hasSize(Installation.FILE_BYTES)
                    .startsWith(Installation.content(sample));
        }
    }

    @Test
    void rejectsGeneratedFilesWithOneChunkserver() {
        assertThatThrownBy(() -> Lab.up(spec(1))).hasMessageContaining("2 chunkservers");
    }
}
