package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts programs in a JVM of its own, which has used up nearly all its descriptors. */
final class ProcessesTest {
    @TempDir
    private Path directory;

    @Test
    void startWithoutFreeDescriptorsFailsAndClosesNoOtherFile() throws Exception {
        assertThat(runShortOfDescriptors("checked")).containsOnly("failed, closed 0");
    }

    @Test
    void failureToCreateThePipesReachesTheDefaultHandlerAndTheCaller() throws Exception {
        List<String> output = runShortOfDescriptors("unchecked");

        assertThat(output.get(0)).isEqualTo("handled DescriptorsLostError");
        assertThat(output.get(1)).startsWith("lost");
    }

    @Test
    void missingProgramIsAnOrdinaryFailure() {
        assertThatThrownBy(() -> Processes.start(new ProcessBuilder("/no/Bad file descriptor")))
                .isInstanceOf(IOException.class);
    }

    @Test
    void refusedProcessIsReportedWithoutTheGuessesOfTheJdk() {
        String reason = "posix_spawn failed, error: 11 (Resource temporarily unavailable)";
        String advice = " \nPossible reasons:\n  - Spawn helper ran into unexpected internal error\n";

        assertThat(Processes.withoutAdvice(new IOException(reason + advice, new IOException(advice))))
                .hasMessage(reason)
                .hasNoCause();
    }

    private List<String> runShortOfDescriptors(String mode) throws Exception {
        Path output = directory.resolve("output");
        Process jvm = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -n 256 && exec \"$@\"",
                        "sh",
                        System.getProperty("java.home") + "/bin/java",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Starter.class.getName(),
                        mode)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(jvm.waitFor(Duration.ofMinutes(1))).isTrue();
            return Files.readAllLines(output);
        } finally {
            jvm.destroyForcibly();
        }
    }

    /** Prints the result of a start, and how many of its other files are closed afterwards. */
    static final class Starter {
        private static final int ROUNDS = 5;

        private Starter() {}

        public static void main(String[] arguments) throws Exception {
            Thread.setDefaultUncaughtExceptionHandler(
                    (_, e) -> System.out.println("handled " + e.getClass().getSimpleName()));
            for (int round = 0; round < ROUNDS; round++) {
                System.out.println(startWithoutDescriptors(arguments[0].equals("checked")));
            }
        }

        private static String startWithoutDescriptors(boolean checked) throws Exception {
            // The JDK's next start reuses the memory of this one, and other files get the numbers that are stored
            // there.
            var program = new ProcessBuilder("true");
            Process earlier = Processes.start(program);
            earlier.waitFor();
            earlier.destroy(); // Closes its streams.
            List<FileInputStream> files = openAllFiles();
            String result = "started";
            try {
                var _ = checked ? List.of(Processes.start(program)) : Processes.startUnchecked(List.of(program));
            } catch (IOException _) {
                result = "failed";
            } catch (Processes.DescriptorsLostError _) {
                result = "lost";
            }
            return result + ", closed "
                    + files.stream().filter(Starter::wasClosed).count();
        }

        private static List<FileInputStream> openAllFiles() {
            List<FileInputStream> files = new ArrayList<>();
            try {
                while (true) {
                    files.add(new FileInputStream("/dev/null"));
                }
            } catch (FileNotFoundException _) {
                return files; // The limit is reached.
            }
        }

        /** Closes a file, and returns whether something else had closed its descriptor. */
        private static boolean wasClosed(FileInputStream file) {
            try (file) {
                return file.available() < 0;
            } catch (IOException _) {
                return true;
            }
        }
    }
}
