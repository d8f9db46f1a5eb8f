package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ProcessIT {
    @Test
    void bootClockMatchesKernelUptime() throws Exception {
        double uptimeSeconds =
                Double.parseDouble(Files.readString(Path.of("/proc/uptime")).split(" ", 2)[0]);
        assertThat(BootClock.nanos() / 1e9).isBetween(uptimeSeconds - 0.02, uptimeSeconds + 60);
    }

    @Test
    void failedNativeCallReportsFunctionNameAndError() {
        NativeFunction close = NativeFunction.bind("close", NativeFunction.INT, NativeFunction.INT);
        assertThatThrownBy(() -> close.call(-1))
                .isInstanceOf(LinuxException.class)
                .hasMessage("close: Bad file descriptor");
    }

    @Test
    void raisePriorityAppliesToAutogroupOnlyForSessionLeader() throws Exception {
        assertThat(autogroupAfterRaisingPriority("setsid")).contains("nice -19");
        assertThat(autogroupAfterRaisingPriority("env")).isEqualTo(Files.readString(Path.of("/proc/self/autogroup")));
    }

    @Test
    void raisePriorityWaitsForRateLimitOfKernelWithoutSysAdminCapability() throws Exception {
        assertThat(autogroupAfterRaisingPriority("setpriv --bounding-set=-sys_admin setsid"))
                .contains("nice -19");
    }

    private static String autogroupAfterRaisingPriority(String launcher) throws IOException {
        Process raised = new ProcessBuilder(
                        "sh",
                        "-c",
                        launcher + " \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        RaisePriorityMain.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        return new String(raised.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }

    /**
     * Raises its own priority and prints the autogroup settings of its session. It needs its own JVM, because a test
     * JVM at nice -19 would starve the tests that run beside it.
     */
    static final class RaisePriorityMain {
        private RaisePriorityMain() {}

        public static void main(String[] arguments) throws IOException {
            // The first call starts the interval in which the kernel refuses the second.
            var _ = ProcessProtection.raisePriority();
            assertThat(ProcessProtection.raisePriority()).isEmpty();
            assertThat(niceOfThisThread()).isEqualTo("-19");
            System.out.print(Files.readString(Path.of("/proc/self/autogroup")));
        }
    }

    @Test
    void loweredPriorityAppliesOnlyToCallingThreadAndItsChildProcesses() throws Exception {
        String before = niceOfThisThread();
        AtomicReference<String> lowered = new AtomicReference<>("");
        AtomicReference<String> child = new AtomicReference<>("");
        Thread thread = Thread.ofPlatform().start(() -> {
            try {
                assertThat(ProcessProtection.lowerThreadPriority()).isEmpty();
                lowered.set(niceOfThisThread());
                Process nice = new ProcessBuilder("nice").start();
                child.set(new String(nice.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        thread.join();

        assertThat(lowered).hasValue("19");
        assertThat(child).hasValue("19");
        assertThat(niceOfThisThread()).isEqualTo(before);
    }

    @Test
    void resetThreadPriorityRestoresDefaultPolicyAndNiceValue() throws Exception {
        AtomicReference<String> child = new AtomicReference<>("");
        Thread thread = Thread.ofPlatform().start(() -> {
            try {
                String id =
                        Path.of("/proc/thread-self").toRealPath().getFileName().toString();
                run("chrt", "--rr", "-p", "1", id);
                assertThat(ProcessProtection.resetThreadPriority()).isEmpty();
                child.set(run("sh", "-c", "ps -o cls=,ni= -p $$"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        thread.join();

        assertThat(child.get()).matches("TS +0");
    }

    private static String run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
    }

    private static String niceOfThisThread() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat")).replaceFirst(".*\\) ", "");
        return stat.split(" ", -1)[16];
    }
}
