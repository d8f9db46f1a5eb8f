package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UpgradeDetectorTest {
    @TempDir
    private Path home;

    private Path classpathFile;
    private UpgradeDetector detector;

    @BeforeEach
    void install() throws Exception {
        classpathFile = Files.writeString(home.resolve("classpath"), "a.jar\n");
        detector = new UpgradeDetector(Optional.of(classpathFile));
    }

    @Test
    void reportsNoProblemForUnchangedInstallation() {
        assertThat(detector.problem()).isEmpty();
    }

    /** Like dpkg, renames a new file with the same content and modification time over the old file. */
    @Test
    void detectsReplacedFileWithSameContentAndTimestamp() throws Exception {
        Path replacement = Files.copy(classpathFile, home.resolve("classpath.new"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.move(replacement, classpathFile, StandardCopyOption.REPLACE_EXISTING);

        assertThat(detector.problem()).get().asString().contains("restart it");
    }

    @Test
    void detectsRemovedFile() throws Exception {
        Files.delete(classpathFile);
        assertThat(detector.problem()).isPresent();
    }
}
