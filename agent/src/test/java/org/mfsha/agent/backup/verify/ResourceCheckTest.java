package org.mfsha.agent.backup.verify;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResourceCheckTest {
    @TempDir
    Path proc;

    @BeforeEach
    void simulateMasterUsingOneGibibyte() throws IOException {
        Files.createDirectory(proc.resolve("77"));
        Files.writeString(proc.resolve("77").resolve("status"), "Name:\tmfsmaster\nVmRSS:\t 1048576 kB\n");
    }

    private void setAvailableMemory(long kibibytes) throws IOException {
        Files.writeString(proc.resolve("meminfo"), "MemTotal: 9999999 kB\nMemAvailable:   " + kibibytes + " kB\n");
    }

    @Test
    void requiresMemoryForSecondMfsmasterPlusTwentyPercent() throws Exception {
        setAvailableMemory(1_400_000);
        assertThatCode(() -> new ResourceCheck(proc).checkMemory(77)).doesNotThrowAnyException();

        setAvailableMemory(1_200_000);
        assertThatThrownBy(() -> new ResourceCheck(proc).checkMemory(77))
                .isInstanceOf(VerificationSkippedException.class)
                .hasMessageContaining("not enough memory: verification needs about 1292 MiB")
                .hasMessageContaining("1171 MiB are available");
    }

    @Test
    void memoryCheckFailsIfMfsmasterProcessIsMissing() throws IOException {
        setAvailableMemory(1);
        assertThatThrownBy(() -> new ResourceCheck(proc).checkMemory(78)).isInstanceOf(IOException.class);
    }

    @Test
    void skipsVerificationIfDiskSpaceIsInsufficient() throws Exception {
        Path changelog = Files.writeString(proc.resolve("changelog.0.mfs"), "1: x\n");
        assertThatCode(() -> new ResourceCheck(proc).checkDisk(proc, 1_000, changelog))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> new ResourceCheck(proc).checkDisk(proc, 1L << 50, changelog))
                .isInstanceOf(VerificationSkippedException.class)
                .hasMessageContaining("not enough disk space");
    }
}
