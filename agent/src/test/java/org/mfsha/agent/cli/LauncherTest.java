package org.mfsha.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code bin/mfsha} with an installation whose {@code java} only prints its nice value. */
class LauncherTest {
    @TempDir
    private Path home;

    @Test
    @Tag("root")
    void raisesPriorityBeforeJvmStartsOnlyForAgent() throws Exception {
        Files.createFile(home.resolve("classpath"));
        Path java = Files.createDirectories(home.resolve("runtime/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nexec nice\n");
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));

        assertThat(niceValueOf("run")).isEqualTo("-19");
        assertThat(niceValueOf("status")).isEqualTo("19");
    }

    /** Starts the launcher at the lowest priority, whatever the priority of the test is. */
    private String niceValueOf(String command) throws Exception {
        Path output = home.resolve("output");
        var builder = new ProcessBuilder("nice", "-n", "39", System.getProperty("mfsha.root") + "/bin/mfsha", command);
        builder.environment().put("MFSHA_HOME", home.toString());
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        assertThat(process.waitFor(Duration.ofMinutes(2))).isTrue();
        return Files.readString(output).strip();
    }
}
