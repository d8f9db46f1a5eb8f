package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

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
