package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PreallocationTest {
    @Test
    void reservingAndReleasingKeepTheContentOfAGrowingFile(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("log"), "first\n");

        try (Preallocation space = Preallocation.of(file)) {
            space.reserve(space.size(), 1 << 20);
            assertThat(file).hasContent("first\n");
            Files.writeString(file, "second\n", StandardOpenOption.APPEND);
            space.releaseUnused();
        }

        assertThat(file).hasContent("first\nsecond\n");
    }

    @Test
    void noticesThatItsFileWasRotated(@TempDir Path directory) throws Exception {
        Path file = Files.createFile(directory.resolve("log"));

        try (Preallocation space = Preallocation.of(file)) {
            assertThat(space.isAt(file)).isTrue();
            Files.move(file, directory.resolve("old"));
            assertThat(space.isAt(file)).isFalse();
            Files.createFile(file);
            assertThat(space.isAt(file)).isFalse();
        }
    }

    @Test
    void refusesSymbolicLink(@TempDir Path directory) throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("link"), Files.createFile(directory.resolve("log")));

        assertThatThrownBy(() -> Preallocation.of(link).close()).isInstanceOf(LinuxException.class);
    }
}
