package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.ProcessExit;
import org.mfsha.linux.ProcessState;
import org.mfsha.linux.net.Interposer;
import org.mfsha.node.installation.MasterOutput;
import org.mfsha.node.testing.Await;

/**
 * Tests {@link GuardedMaster} with a shell script in place of the guard, and a background process of that script in
 * place of mfsmaster.
 */
@Timeout(60)
class GuardedMasterTest {
    private static final String START_MASTER = "sleep 1000 >/dev/null 2>&1 & echo started $!; ";
    private static final String EXIT_AT_NEXT_COMMAND = "read command; kill -9 $!; echo exited code 3";

    @TempDir
    private Path directory;

    private final AtomicInteger removals = new AtomicInteger();

    @Test
    void waitsForMfsmasterAndRemovesVirtualIpWhenGuardIsKilled() throws Exception {
        Path exitMarker = directory.resolve("gone");
        // Only the guard keeps stdout open. Its child outlives it for a moment.
        GuardedMaster master = start("(while kill -0 $$; do sleep 0.05; done; sleep 0.3; touch '" + exitMarker
                + "') >/dev/null 2>&1 & echo started $!; read command; kill -9 $$");
        master.awaitPid(Duration.ofSeconds(30));

        master.reload(); // Any command lets the script continue.

        assertThat(master.exited().get(30, TimeUnit.SECONDS)).isEqualTo("the guard exited without reporting a reason");

        assertThat(exitMarker).exists();
        assertThat(removals).hasValue(1);
    }

    @Test
    void doesNotRemoveVirtualIpIfGuardReportedExit() throws Exception {
        GuardedMaster master = start("echo exited signal 9");

        assertThat(master.exited().get(30, TimeUnit.SECONDS)).startsWith("mfsmaster exited (signal 9)");
        assertThat(removals).hasValue(0);
    }

    @Test
    void detectsMfsmasterStartupEvenIfLogDiskIsFull() throws Exception {
        try (GuardedMaster master =
                start("echo loading >&2; echo daemon initialized properly >&2; read kill", Path.of("/dev/full"))) {
            assertThat(master.awaitInitialized(Duration.ofSeconds(30))).isTrue();
        }
    }

    @Test
    void truncatesHugeLineOfMfsmasterAndReadsTheNext() throws Exception {
        try (GuardedMaster master = start(
                "{ head -c 4000000 /dev/zero | tr '\\0' x; echo; echo daemon initialized properly; } >&2; read kill")) {
            assertThat(master.awaitInitialized(Duration.ofSeconds(30))).isTrue();

            assertThat(Files.readAllLines(directory.resolve("log")).getFirst().length())
                    .isEqualTo(MasterOutput.MAX_LINE_BYTES);
        }
    }

    @Test
    void killsMfsmasterThatIsExitingAfterFailedSave() throws Exception {
        String printErrors =
                "echo 'metadata not stored !!! (child exited) - exiting' >&2; echo 'internal terminate request' >&2";
        GuardedMaster master =
                start(printErrors + "; read command; sleep 0.1; echo exited signal 9; [ \"$command\" = kill ]");

        assertThat(master.exited().get(30, TimeUnit.SECONDS))
                .isEqualTo("mfsmaster exited (signal 9): metadata not stored !!! (child exited) - exiting");
    }

    @Test
    void suspendsMasterAndRemovesVirtualIpWithoutKillingIfGuardIsLate() throws Exception {
        try (GuardedMaster master = start(START_MASTER + "read suspend; " + EXIT_AT_NEXT_COMMAND)) {
            long pid = master.awaitPid(Duration.ofSeconds(30));

            master.suspend().get(30, TimeUnit.SECONDS);

            Await.until("the removal of the virtual IP", () -> removals.get() == 1);
            Await.until("mfsmaster to be stopped", () -> ProcessState.of(pid) == ProcessState.STOPPED);
            assertGuardIsRunning(master);
        }
    }

    /** The guard may have added the address again since its report. */
    @Test
    void removesVirtualIpWithoutKillingIfGuardIsLateAfterItsOwnSuspension() throws Exception {
        try (GuardedMaster master =
                start(START_MASTER + "read go; echo suspended lease 1; read suspend; " + EXIT_AT_NEXT_COMMAND)) {
            var reported = new CompletableFuture<Void>();
            master.onGuardSuspended(() -> reported.complete(null));
            master.reload(); // Any command lets the script continue.
            reported.get(30, TimeUnit.SECONDS);

            master.suspend().get(30, TimeUnit.SECONDS);

            Await.until("the removal of the virtual IP", () -> removals.get() == 1);
            assertGuardIsRunning(master);
        }
    }

    @Test
    void doesNotKillGuardThatAcknowledgesSuspend() throws Exception {
        try (GuardedMaster master =
                start(START_MASTER + "read suspend; echo suspended command; " + EXIT_AT_NEXT_COMMAND)) {
            master.suspend().get(30, TimeUnit.SECONDS);

            assertGuardIsRunning(master);
        }
    }

    private static void assertGuardIsRunning(GuardedMaster master) throws Exception {
        master.reload();
        assertThat(master.exited().get(30, TimeUnit.SECONDS)).startsWith("mfsmaster exited (code 3)");
    }

    /** The script stands for a guard whose death does not kill its child, as while it is blocked in the kernel. */
    @Test
    void closeKillsMasterDirectlyIfGuardDoesNotRespond() throws Exception {
        GuardedMaster master = start(START_MASTER + "exec sleep 1000");
        long pid = master.awaitPid(Duration.ofSeconds(30));
        Optional<ProcessHandle> child = ProcessHandle.of(pid);
        try {
            master.close();

            assertThat(ProcessExit.await(pid, Duration.ofSeconds(10))).isTrue();
            assertThat(master.exited().get(30, TimeUnit.SECONDS))
                    .isEqualTo("the guard exited without reporting a reason");
        } finally {
            child.ifPresent(ProcessHandle::destroyForcibly);
        }
    }

    @Test
    void reportsMissingAddressUntilItIsRestored() throws Exception {
        try (GuardedMaster master = start("echo address-missing; read go; echo address-restored; read kill")) {
            awaitProblem(master, true);
            master.reload(); // Any command lets the script continue.
            awaitProblem(master, false);
        }
    }

    private static void awaitProblem(GuardedMaster master, boolean expected) {
        Await.until(
                expected ? "a problem" : "no problem", () -> master.problem().isPresent() == expected);
    }

    private GuardedMaster start(String script) throws Exception {
        return start(script, directory.resolve("log"));
    }

    private GuardedMaster start(String script, Path log) throws Exception {
        return GuardedMaster.attach(
                new ProcessBuilder("sh", "-c", script).start(),
                Interposer.inactive("unused"),
                log,
                removals::incrementAndGet);
    }
}
