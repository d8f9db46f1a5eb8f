package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessProtectionTest {
    @TempDir
    private Path directory;

    @Test
    void umaskAppliesToNewFiles() throws Exception {
        int before = ProcessProtection.umask(0027);
        try {
            Path file = Files.createFile(directory.resolve("file"));
            assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
        } finally {
            assertThat(ProcessProtection.umask(before)).isEqualTo(0027);
        }
    }
}
