package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunFilesTest {
    @TempDir
    private Path directory;

    private Path replicas;
    private RunFiles files;

    @BeforeEach
    void setUp() throws IOException {
        replicas = Files.createDirectory(directory.resolve("replicas"));
        files = new RunFiles(Files.createDirectory(directory.resolve("run")));
    }

    @Test
    void deletesOnlyRunFilesOfDeletedReplicas() throws IOException {
        Path deleted = replicas.resolve("000001");
        Path present = Files.createDirectory(replicas.resolve("000002"));
        for (Path replicaDir : List.of(deleted, present)) {
            Files.createFile(files.configuration(replicaDir));
            new MasterLog(files.log(replicaDir), 1).add("loading");
            new MasterLog(files.log(replicaDir), 1).add("ready");
        }
        Path other = Files.createFile(files.directory().resolve("mfsmaster-restore.log"));

        files.deleteStaleFiles(replicas);

        assertThat(files.directory())
                .isDirectoryContaining(other::equals)
                .isDirectoryNotContaining(file -> file.toString().contains("000001"));
        assertThat(files.configuration(present)).exists();
        assertThat(files.log(present)).exists();
    }

    @Test
    void rotatesLogAtSizeLimit() throws IOException {
        Path file = directory.resolve("log");
        var log = new MasterLog(file, 100);

        for (int line = 0; line < 1_000; line++) {
            log.add("line " + line);
        }

        Path old = directory.resolve("log.old");
        assertThat(Files.size(file) + Files.size(old)).isLessThan(250);
        assertThat(Files.readString(old) + Files.readString(file)).endsWith("line 998\nline 999\n");
    }
}
