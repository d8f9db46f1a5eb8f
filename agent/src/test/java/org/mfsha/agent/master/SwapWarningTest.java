package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SwapWarningTest {
    @Test
    void reportsOnlyEnoughSwappedMemoryToProlongATakeover(@TempDir Path proc) throws IOException {
        Path status = Files.createDirectory(proc.resolve("7")).resolve("status");

        Files.writeString(status, "VmRSS:\t  900000 kB\nVmSwap:\t    4096 kB\n");
        assertThat(SwapWarning.forStandby(7, proc)).isEmpty();

        Files.writeString(status, "VmRSS:\t  1000 kB\nVmSwap:\t  512000 kB\n");
        assertThat(SwapWarning.forStandby(7, proc).orElseThrow().message()).contains("500 MiB", "LOCK_MEMORY");
    }
}
