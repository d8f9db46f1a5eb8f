package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MasterProgramTest {
    @ParameterizedTest
    @CsvSource({"exec sleep 60, did not finish within", "echo libz is missing >&2; exit 127, libz is missing"})
    void doesNotRememberFailedQueryOfVersion(String fault, String message, @TempDir Path directory) throws IOException {
        Path behaviour = Files.writeString(directory.resolve("behaviour"), fault);
        Path script = Files.writeString(directory.resolve("mfsmaster"), "#!/bin/sh\n. " + behaviour);
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        var program = new MasterProgram(script);
        assertThatThrownBy(program::version).hasMessageContaining(message);

        Files.writeString(behaviour, "echo version: 3.0.117");

        assertThat(program.version()).isEqualTo("version: 3.0.117");
    }

    @Test
    void ignoresWarningOfDynamicLoaderAboutMissingLibrary(@TempDir Path directory) throws IOException {
        Path script = Files.writeString(
                directory.resolve("mfsmaster"), "#!/bin/sh\nLD_PRELOAD=/gone.so /bin/echo version: 4.57.5");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));

        assertThat(MasterProgram.version(script)).isEqualTo("version: 4.57.5");
    }
}
