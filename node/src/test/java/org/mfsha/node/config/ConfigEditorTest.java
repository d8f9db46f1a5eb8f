package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConfigEditorTest {
    private static final String TEXT = """
            # ours, do not touch
            NODE_NAME = m1
              CANDIDATES=m1@10.0.0.1   # the first is preferred
            # the next one only votes
            # WITNESSES = w1@10.0.0.3
            """;

    @TempDir
    private Path directory;

    @Test
    void changesOnlyValuesAndSetsNewKeyInPlaceOfItsCommentedExample() {
        assertThat(ConfigEditor.update(
                        TEXT, Map.of("CANDIDATES", "m1@10.0.0.1, m2@10.0.0.2", "WITNESSES", "w2@10.0.0.4")))
                .isEqualTo("""
                        # ours, do not touch
                        NODE_NAME = m1
                          CANDIDATES=m1@10.0.0.1, m2@10.0.0.2   # the first is preferred
                        # the next one only votes
                        WITNESSES = w2@10.0.0.4
                        """);
    }

    @Test
    void emptyValueClearsExistingKeyAndDoesNotAddMissingKey() {
        assertThat(ConfigEditor.update(TEXT, Map.of("CANDIDATES", "", "WITNESSES", "")))
                .contains("  CANDIDATES=   # the first", "# WITNESSES = w1");
    }

    @Test
    void keepsBackupOfOldFileAndPreservesPermissions() throws IOException {
        Path file = Files.writeString(directory.resolve("mfsha.cfg"), TEXT);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        ConfigEditor.update(file, Map.of("NODE_NAME", "m9"));

        assertThat(Files.readString(file)).isEqualTo(TEXT.replace("m1\n", "m9\n"));
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
        assertThat(directory.resolve("mfsha.cfg.old")).hasContent(TEXT);
        assertThat(directory.resolve("mfsha.cfg.new")).doesNotExist();
    }
}
