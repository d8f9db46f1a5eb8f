package org.mfsha.agent.hooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.ProcessExit;
import org.mfsha.node.testing.Await;

@Timeout(60)
final class HookRunTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    @TempDir
    private Path root;

    private Scripts scripts;

    @BeforeEach
    void setUp() {
        scripts = new Scripts(root);
    }

    private Optional<String> run(String text, Duration timeout) throws Exception {
        Path hook = scripts.add("leader/10-test", text);
        return HookRun.run(
                hook, "leader/10-test", "start", Map.of("MFSHA_EPOCH", "7"), timeout, new CompletableFuture<>());
    }

    @Test
    void passesArgumentAndOnlyDocumentedEnvironment() throws Exception {
        assertThat(run("echo \"$# $1\" >$here/arguments; env | grep -v -e ^PWD= -e ^_= >$here/environment", TIMEOUT))
                .isEmpty();

        assertThat(scripts.lines("arguments")).containsExactly("1 start");
        assertThat(scripts.lines("environment"))
                .containsExactlyInAnyOrder(
                        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "MFSHA_EPOCH=7");
    }

    @Test
    void reportsLastOutputLineOrExitStatusOfFailedHook() throws Exception {
        assertThat(run("echo trying; echo 'a backup is running' >&2; echo; exit 3", TIMEOUT))
                .contains("a backup is running");
        assertThat(run("exit 3", TIMEOUT)).contains("exited with status 3");
        assertThat(run("kill -9 $$", TIMEOUT)).contains("exited with status 137");
    }

    @Test
    void reportsMissingInterpreter() throws Exception {
        Path hook = scripts.add("leader/10-test", "");
        Files.writeString(hook, "#!/no/such/interpreter\n");

        assertThat(HookRun.run(hook, "it", "start", Map.of(), TIMEOUT, new CompletableFuture<>()))
                .hasValueSatisfying(failure -> assertThat(failure).contains("not found"));
    }

    @Test
    void killsHookAndItsChildrenAfterTimeout() throws Exception {
        String text =
                "trap 'echo terminated >$here/terminated' TERM; sh -c 'trap \"\" TERM; while :; do sleep 1; done' &\n"
                        + "echo $! >$here/child; while :; do sleep 0.1; done";

        assertThat(run(text, Duration.ofSeconds(5))).contains("timed out after 5 s");

        assertThat(scripts.lines("terminated")).containsExactly("terminated");
        assertThat(ProcessExit.await(child(), Duration.ofSeconds(20))).isTrue();
    }

    private long child() throws IOException {
        return Long.parseLong(scripts.lines("child").getFirst());
    }

    @Test
    void killsHookWhenRunningThreadIsInterrupted() throws Exception {
        var hook = new FutureTask<>(() -> run("echo $$ >$here/tmp; mv $here/tmp $here/child; exec sleep 50", TIMEOUT));
        Thread runner = Thread.ofPlatform().start(hook);
        Await.until("the hook to start", () -> Files.exists(root.resolve("child")));
        runner.interrupt();

        assertThat(ProcessExit.await(child(), Duration.ofSeconds(20))).isTrue();
        assertThatThrownBy(hook::get).hasCauseInstanceOf(InterruptedException.class);
    }

    @Test
    void doesNotWaitForBackgroundProcessOfHook() throws Exception {
        assertThat(run("echo started; sleep 50 & echo $! >$here/child", TIMEOUT))
                .isEmpty();

        assertThat(ProcessHandle.of(child())).isPresent();
        ProcessHandle.of(child()).ifPresent(ProcessHandle::destroyForcibly);
    }

    @Test
    void readsLargeOutputCompletely() throws Exception {
        assertThat(run("yes | head -c 3000000; head -c 1000000 /dev/zero; echo; echo enough; exit 1", TIMEOUT))
                .contains("enough");
    }

    @Test
    void hookDoesNotInheritOomScoreAdjustment() throws Exception {
        Path oomScoreFile = Path.of("/proc/self/oom_score_adj");
        String before = Files.readString(oomScoreFile);
        Files.writeString(
                oomScoreFile, "7"); // Any value other than the expected 0; a negative value would require root.
        try {
            assertThat(run("cat /proc/self/oom_score_adj >$here/oom", TIMEOUT)).isEmpty();
        } finally {
            Files.writeString(oomScoreFile, before);
        }
        assertThat(scripts.lines("oom")).containsExactly("0");
    }

    @Test
    void hookRunsInOwnSessionWithoutInheritedFilesOrBlockedSignals() throws Exception {
        assertThat(run(
                        "grep SigBlk /proc/self/status >$here/blocked\n"
                                + "for open in /proc/$$/fd/*; do readlink $open; done >$here/files; ps -o "
                                + "pgid=,sid= -p $$ >$here/session; echo $$ >>$here/session",
                        TIMEOUT))
                .isEmpty();

        assertThat(scripts.lines("blocked")).containsExactly("SigBlk:\t0000000000000000");
        // The last alternative matches files that the shell opened itself: the script and its output file.
        assertThat(scripts.lines("files")).allMatch(file -> file.matches("/dev/null|pipe:.*|" + root + "/.*"));
        List<String> session =
                List.of(String.join(" ", scripts.lines("session")).strip().split("\\s+"));
        assertThat(session).hasSize(3).allMatch(session.getFirst()::equals);
    }
}
