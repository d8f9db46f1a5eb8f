package org.mfsha.cli.commands;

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
        installJava("nice");

        assertThat(outputOf("run")).isEqualTo("-19");
        assertThat(outputOf("status")).isEqualTo("19");
    }

    /** The JVM encodes file names as its locale does. */
    @Test
    void startsJvmWithUtf8EvenInTheLocaleOfCron() throws Exception {
        installJava("locale charmap");

        assertThat(outputOf("status")).isEqualTo("UTF-8");
    }

    private void installJava(String command) throws Exception {
        Files.createFile(home.resolve("classpath"));
        Path java = Files.createDirectories(home.resolve("runtime/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nexec " + command + "\n");
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** Starts the launcher at the lowest priority, whatever the priority of the test is. */
    private String outputOf(String command) throws Exception {
        Path output = home.resolve("output");
        var builder = new ProcessBuilder("nice", "-n", "39", System.getProperty("mfsha.root") + "/bin/mfsha", command);
        builder.environment().put("MFSHA_HOME", home.toString());
        builder.environment().put("LC_ALL", "C");
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        assertThat(process.waitFor(Duration.ofMinutes(2))).isTrue();
        return Files.readString(output).strip();
    }
}
