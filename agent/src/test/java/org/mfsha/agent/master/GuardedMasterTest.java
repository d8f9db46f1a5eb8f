package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A shell plays the guard, and a process it leaves behind plays mfsmaster. */
@Timeout(60)
class GuardedMasterTest {
    @TempDir
    private Path directory;

    private final AtomicInteger removals = new AtomicInteger();

    @Test
    void aGuardThatWasKilledIsNotTheEndOfMfsmasterUntilThatIsGoneAndTheAddressToo() throws Exception {
        Path gone = directory.resolve("gone");
        // Only the guard holds stdout; it is killed when it has told of its child.
        GuardedMaster master =
                start("(sleep 5; touch '" + gone + "') >/dev/null & echo started 2; sleep 3; kill -9 $$");

        assertThat(master.ended().get(30, TimeUnit.SECONDS)).isEqualTo("the guard ended without a word");

        assertThat(gone).exists();
        assertThat(removals).hasValue(1);
    }

    @Test
    void aGuardThatSaidWhatHappenedHasRemovedTheAddressItself() throws Exception {
        GuardedMaster master = start("echo exited signal 9");

        assertThat(master.ended().get(30, TimeUnit.SECONDS)).startsWith("mfsmaster ended (signal 9)");
        assertThat(removals).hasValue(0);
    }

    @Test
    void aFullDiskUnderTheLogDoesNotKeepTheAgentFromHearingThatMfsmasterServes() throws Exception {
        try (GuardedMaster master =
                start("echo loading >&2; echo daemon initialized properly >&2; read kill", Path.of("/dev/full"))) {
            assertThat(master.awaitInitialized(Duration.ofSeconds(30))).isTrue();
        }
    }

    @Test
    void aMasterThatLeavesBecauseItCannotSaveIsNotWaitedFor() throws Exception {
        String words =
                "echo 'metadata not stored !!! (child exited) - exiting' >&2; echo 'internal terminate request' >&2";
        GuardedMaster master =
                start(words + "; read command; sleep 0.1; echo exited signal 9; [ \"$command\" = kill ]");

        assertThat(master.ended().get(30, TimeUnit.SECONDS))
                .isEqualTo("mfsmaster ended (signal 9): metadata not stored !!! (child exited) - exiting");
    }

    @Test
    void aGuardThatDoesNotSuspendAtOnceIsKilled() throws Exception {
        GuardedMaster master = start("echo started 2; read suspend; exec sleep 1000");
        master.suspend().get(30, TimeUnit.SECONDS);

        assertThat(master.ended().get(30, TimeUnit.SECONDS)).isEqualTo("the guard ended without a word");
    }

    @Test
    void aGuardThatSuspendsStays() throws Exception {
        String script = "read suspend; echo suspended command; read more; echo exited code 3";
        List<String> command = List.of("sh", "-c", script);
        try (GuardedMaster master = GuardedMaster.start(
                command, directory.resolve("log"), removals::incrementAndGet, Duration.ofSeconds(30))) {
            master.suspend().get(30, TimeUnit.SECONDS);
            master.reload();

            assertThat(master.ended().get(30, TimeUnit.SECONDS)).startsWith("mfsmaster ended (code 3)");
        }
    }

    @Test
    void aHostWithoutAnAddressIsAProblemUntilItHasOneAgain() throws Exception {
        try (GuardedMaster master = start("echo held; read go; echo healed; read kill")) {
            awaitProblem(master, true);
            master.reload(); // Any line will do.
            awaitProblem(master, false);
        }
    }

    private static void awaitProblem(GuardedMaster master, boolean wanted) throws InterruptedException {
        while (master.problem().isPresent() != wanted) { // The class has a time limit.
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    private GuardedMaster start(String script) throws Exception {
        return start(script, directory.resolve("log"));
    }

    private GuardedMaster start(String script, Path log) throws Exception {
        return GuardedMaster.start(List.of("sh", "-c", script), log, removals::incrementAndGet);
    }
}
