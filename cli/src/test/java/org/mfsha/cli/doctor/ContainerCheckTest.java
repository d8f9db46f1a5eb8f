package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ContainerCheckTest {
    @TempDir
    private Path root;

    @ParameterizedTest
    @CsvSource({
        "cpu.max, max 100000, 0",
        "cpu.max, 150000 100000, 1",
        "cpu/cpu.cfs_quota_us, -1, 0",
        "cpu/cpu.cfs_quota_us, 150000, 1"
    })
    void warnsOnlyIfQuotaIsSet(String name, String content, int warnings) throws IOException {
        Path file = root.resolve("sys/fs/cgroup").resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content + "\n");

        assertThat(ContainerCheck.of(root).findings())
                .hasSize(warnings)
                .allMatch(finding -> finding.summary().contains(file.toString()));
    }

    @Test
    void recognizesContainerByMarkerFile() throws IOException {
        assertThat(ContainerCheck.isContainer(root)).isFalse();
        Files.createFile(root.resolve(".dockerenv"));
        assertThat(ContainerCheck.isContainer(root)).isTrue();
    }
}
