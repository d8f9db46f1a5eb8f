package org.mfsha.node.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.status.Problem;

final class EmergencySavesCheckTest {
    @TempDir
    private Path root;

    @Test
    void reportsEmergencyMetadataFilesWithRemedy() throws IOException {
        Path cfg = Files.writeString(root.resolve("mfsmaster.cfg"), "WORKING_USER = moose\n");
        Files.writeString(
                Files.createDirectory(root.resolve("etc")).resolve("passwd"),
                "root:x:0:0:root:/root:/bin/bash\nmoose:x:420:420::/home/moose:/usr/sbin/nologin\n");
        assertThat(EmergencySavesCheck.of(root, cfg).findings()).isEmpty();

        Path emergencyFile = Files.createDirectory(root.resolve("tmp")).resolve("metadata.mfs.emergency");
        Files.write(emergencyFile, new byte[3 << 20]);
        Path renamed = Files.createFile(
                Files.createDirectories(root.resolve("home/moose")).resolve("metadata.mfs.emergency.1700000000000"));
        assertThat(EmergencySavesCheck.of(root, cfg).findings())
                .extracting(Problem::message)
                .satisfiesExactly(
                        inHome -> assertThat(inHome).endsWith("rm " + renamed),
                        inTmp -> assertThat(inTmp)
                                .contains("wrote 3.0 MiB to " + emergencyFile, "disk was full", "rm " + emergencyFile));
    }

    @Test
    void reportsOnlyAFewOfTheFilesThatAUserHasCreated() throws IOException {
        Path cfg = Files.createFile(root.resolve("mfsmaster.cfg"));
        Files.createFile(Files.createDirectory(root.resolve("etc")).resolve("passwd"));
        Path tmp = Files.createDirectory(root.resolve("tmp"));
        for (int i = 0; i < 100; i++) {
            Files.createFile(tmp.resolve("metadata.mfs.emergency." + i));
        }

        assertThat(EmergencySavesCheck.of(root, cfg).findings())
                .hasSize(5)
                .allMatch(finding -> finding.detail().contains("there may be more"));
    }
}
