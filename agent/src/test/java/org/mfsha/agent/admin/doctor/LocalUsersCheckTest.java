package org.mfsha.agent.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.ElectionMode;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.TestConfig;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;
import org.mfsha.core.NodeKind;

final class LocalUsersCheckTest {
    @TempDir
    private Path root;

    private List<Problem> findings(String protectedHardLinks) throws IOException {
        Files.writeString(
                Files.createDirectories(root.resolve("sys/fs")).resolve("protected_hardlinks"), protectedHardLinks);
        var self = new Node("m1", Addresses.parse("127.0.0.1"), NodeKind.CANDIDATE);
        var config = new TestConfig(new ClusterConfig(self, List.of(self), 9430, ElectionMode.MAJORITY, 1_200))
                .set("DATA_PATH", root.resolve("shared/data"))
                .build();
        return LocalUsersCheck.of(config, root).findings();
    }

    @Test
    void reportsUnrestrictedHardLinks() throws IOException {
        assertThat(findings("1\n")).map(Problem::id).doesNotContain(ProblemId.PATH_UNPROTECTED);
        assertThat(findings("0\n")).map(Problem::id).contains(ProblemId.PATH_UNPROTECTED);
    }

    @Test
    void reportsDataPathBelowDirectoryThatOthersCanModify() throws IOException {
        Path shared = Files.createDirectory(root.resolve("shared"));
        Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));

        assertThat(findings("1\n")).anyMatch(finding -> finding.summary().contains("can modify " + shared));
    }
}
