package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.storage.StoredData;

/** Tests that commands which cannot work name the reason, and change nothing. */
final class RefusalsTest {
    @TempDir
    private Path directory;

    @AutoClose
    private MockNode node;

    @BeforeEach
    void start() throws Exception {
        node = MockNode.witness(directory);
    }

    private void assertRefused(String command, int exitStatus, String reason) throws IOException {
        Path data = directory.resolve("data");
        List<String> before = StoredData.snapshot(data);

        assertThat(node.run(command.replace("NEW", directory + "/new")))
                .as("%s", node)
                .isEqualTo(exitStatus);

        assertThat(node.toString()).contains(reason).doesNotContain("Exception", "\tat ");
        assertThat(StoredData.snapshot(data)).isEqualTo(before);
        assertThat(directory.resolve("new")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"run, 11", "doctor, 10", "step-down, 1", "init --import --yes, 1", "init m1 m2 --yes, 1"})
    void newerFormatIsRefused(String command, int exitStatus) throws IOException {
        Files.writeString(directory.resolve("data/format"), "2\n");
        Files.writeString(directory.resolve("data/voter-state"), "in a later format\n");

        assertRefused(command, exitStatus, "has format 2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"archive list", "archive verify", "restore --latest --into NEW", "backup NEW", "undelete /a"})
    void witnessRefusesCommandsThatNeedMetadata(String command) throws IOException {
        assertRefused(command, ExitStatus.FAILED, "w1 is a witness");
    }

    @ParameterizedTest
    @CsvSource({
        "undelete /, below the root",
        "undelete /a --to /b/../c, must not contain",
        "undelete /a --at yesterday, is not a valid time",
        "undelete /a --at 2026-02-30T00:00, is not a valid time",
        "undelete /a --at 2999-01-01T00:00Z, is in the future",
        "backup NEW\ufffd, not valid UTF-8",
        "shutdown --json, needs --yes",
        "rollback --latest --json, needs --dry-run",
        "evict m1 --json, requires --yes",
        "set LOG_LEVEL, expected KEY=VALUE",
        "paths 0, not an inode number",
        "paths 4294967296, not an inode number",
        "member add m3, expected NAME=ADDRESS",
        "member add m3=127.0.0.4 --witness --remote, cannot be both",
        "history --acknowledge --json, cannot be combined",
        "init m2 --candidate m3, either as HOST or",
        "init --import --dry-run, cannot be combined",
        "init --import m2, cannot be combined"
    })
    void invalidArgumentIsUsageError(String command, String reason) throws IOException {
        assertRefused(command, ExitStatus.USAGE, reason);
    }

    @Test
    void argumentIsNotReplacedWithTheContentOfAFile() throws IOException {
        Path file = Files.writeString(directory.resolve("arguments"), "LOG_LEVEL=debug\n");

        assertRefused("set @" + file, ExitStatus.USAGE, "expected KEY=VALUE");
    }

    @Test
    void errorOfTheFileSystemHasItsReason() throws IOException {
        assertRefused("join --from NEW", ExitStatus.FAILED, "/new: no such file or directory");
    }
}
