package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds and runs the interposer's tests in {@code native/test}, which are written in C. */
class InterposerTest {
    @ParameterizedTest
    @ValueSource(strings = {"condition-test", "interposer-test", "clients-test", "loans-test", "locks-test"})
    void nativeTestPasses(String name, @TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process make = new ProcessBuilder("make", "-s", "test", "TESTS=" + name)
                .directory(Path.of(System.getProperty("mfsha.root"), "native").toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean passed = make.waitFor(5, TimeUnit.MINUTES) && make.exitValue() == 0;

            // The summary of a test run shows only the start of a message, and the cause is at the end of the output.
            assertThat(passed)
                    .withFailMessage(
                            "%s", String.join("\n", Files.readAllLines(output).reversed()))
                    .isTrue();
        } finally {
            make.descendants().forEach(ProcessHandle::destroyForcibly);
            make.destroyForcibly();
        }
    }
}
