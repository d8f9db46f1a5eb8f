package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoriesTest {
    @Test
    void refusesToListMoreEntriesThanAnyInstallationHas(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("changelog.0.mfs"));
        for (int i = 1; i < Directories.MAX_ENTRIES; i++) { // Links are cheaper than files.
            Files.createLink(directory.resolve("changelog." + i + ".mfs"), file);
        }
        assertThat(Directories.list(directory)).hasSize(Directories.MAX_ENTRIES);

        Files.createFile(directory.resolve("metadata.mfs"));

        assertThatThrownBy(() -> ReplicaDirSource.scan(directory)).hasMessageContaining("more than 50000 entries");
    }

    @Test
    void findsOnlyMatchingEntriesAndNoneInMissingDirectory(@TempDir Path parent) throws IOException {
        Path matching = Files.createFile(parent.resolve("a.cfg"));
        Files.createFile(parent.resolve("a.txt"));

        assertThat(Directories.matching(parent, "*.cfg")).containsExactly(matching);
        assertThat(Directories.matching(parent.resolve("missing"), "*")).isEmpty();
    }
}
