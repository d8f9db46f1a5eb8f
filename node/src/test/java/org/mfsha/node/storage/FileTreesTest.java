package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileTreesTest {
    @TempDir
    private Path directory;

    @Test
    void deletesTreeAndSymbolicLinksButNotTheirTargets() throws IOException {
        Path victim =
                Files.createFile(Files.createDirectory(directory.resolve("etc")).resolve("key"));
        Path tree = directory.resolve("tree");
        Files.createFile(Files.createDirectories(tree.resolve("a/b")).resolve("file"));
        Files.createSymbolicLink(tree.resolve("a/link"), victim.getParent());

        FileTrees.delete(tree);
        FileTrees.delete(tree);

        assertThat(tree).doesNotExist();
        assertThat(victim).exists();
    }

    @Test
    void refusesExcessiveNesting() throws IOException {
        Files.createDirectories(directory.resolve("d/".repeat(40)));

        assertThatThrownBy(() -> FileTrees.delete(directory.resolve("d"))).hasMessageContaining("nested too deeply");
    }
}
