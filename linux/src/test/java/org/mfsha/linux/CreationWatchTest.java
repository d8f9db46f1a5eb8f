package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link CreationWatch} with the kernel's inotify. */
final class CreationWatchTest {
    @TempDir
    private Path first;

    @TempDir
    private Path second;

    @Test
    void detectsFileThatWasRemovedAgain() throws IOException {
        try (var watch = new CreationWatch(List.of(first, second), "name")) {
            Files.delete(Files.createFile(second.resolve("name")));

            assertThat(watch.poll()).contains(second.resolve("name"));
        }
    }

    @Test
    void ignoresAnotherFileUntilItIsRenamed() throws IOException {
        try (var watch = new CreationWatch(List.of(first), "name")) {
            Path other = Files.createFile(first.resolve("name2"));
            assertThat(watch.poll()).isEmpty();

            Files.delete(Files.move(other, first.resolve("name")));
            assertThat(watch.poll()).contains(first.resolve("name"));
        }
    }

    @Test
    void detectsExistingDanglingLink() throws IOException {
        Path link = Files.createSymbolicLink(first.resolve("name"), second.resolve("missing"));
        try (var watch = new CreationWatch(List.of(first), "name")) {
            assertThat(watch.poll()).contains(link);
        }
    }

    @Test
    void failsForMissingDirectory() {
        assertThatIOException().isThrownBy(() -> new CreationWatch(List.of(first.resolve("missing")), "name"));
    }
}
