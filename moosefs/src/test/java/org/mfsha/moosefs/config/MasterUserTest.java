package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MasterUserTest {
    @ParameterizedTest
    @CsvSource({"'', storage", "'#8', storage", "'#9', 9"})
    void numericGroupGetsItsLocalName(String setting, String expected, @TempDir Path root) throws IOException {
        Path etc = Files.createDirectory(root.resolve("etc"));
        Files.writeString(etc.resolve("passwd"), "mfs:x:7:8::/var/lib/mfs:\n");
        Files.writeString(etc.resolve("group"), "storage:x:8:\n");

        MasterUser user = MasterUser.of(root, MasterConfigFile.parse("WORKING_GROUP = " + setting + "\n"));

        assertThat(user.group()).isEqualTo(expected);
    }
}
