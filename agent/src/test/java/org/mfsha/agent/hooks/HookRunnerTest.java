package org.mfsha.agent.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

@Timeout(60)
final class HookRunnerTest {
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);
    private static final HookEvent START = new HookEvent(HookType.LEADER_START, 4, "lease-lost", "m1");
    private static final HookEvent STOP = new HookEvent(HookType.LEADER_STOP, 4, "switchover", "");
    private static final HookEvent VETO_CHECK = new HookEvent(HookType.BEFORE_SWITCHOVER, 4, "switchover", "", "m1");

    private static final CompletableFuture<Void> SERVING = new CompletableFuture<>();

    @TempDir
    private Path root;

    private Scripts scripts;
    private HookRunner runner;

    @BeforeEach
    void setUp() {
        scripts = new Scripts(root);
        runner = new HookRunner(new HookFiles(root), Map.of(HookVariable.MFSHA_NODE, "m2"), Duration.ofSeconds(50));
    }

    @Test
    void runsStopHooksInReverseOrder() throws Exception {
        scripts.add("leader/10-disk", "echo disk $1 >>$here/output");
        scripts.add("leader/20-web", "echo web $1 >>$here/output");
        runner.runAll(START, 0, SERVING);
        runner.runAll(STOP, 0, SERVING);

        assertThat(scripts.lines("output")).containsExactly("disk start", "web start", "web stop", "disk stop");
    }

    @Test
    void passesEventInEnvironmentVariables() throws Exception {
        scripts.add("leader/10-all", "env | grep ^MFSHA_ >$here/output");
        runner.runAll(START, 0, SERVING);

        assertThat(scripts.lines("output"))
                .containsExactlyInAnyOrder(
                        "MFSHA_NODE=m2",
                        "MFSHA_EVENT=leader start",
                        "MFSHA_EPOCH=4",
                        "MFSHA_REASON=lease-lost",
                        "MFSHA_PREVIOUS_LEADER=m1",
                        "MFSHA_TARGET=");
    }

    @Test
    void hookRunsWithDefaultUmask() throws Exception {
        scripts.add("leader/10-mask", "umask >$here/output");
        int before = ProcessProtection.umask(0027);
        try {
            runner.runAll(START, 0, SERVING);
        } finally {
            ProcessProtection.umask(before);
        }

        assertThat(scripts.lines("output")).containsExactly("0022");
    }

    @Test
    void failedHookIsReportedAndRetriedWithBackoffWithoutAffectingOthers() throws Exception {
        scripts.add("leader/10-bad", "echo run >>$here/bad; [ -e $here/fixed ] || { echo no disk; exit 1; }");
        scripts.add("leader/20-good", "echo run >>$here/good");
        runner.runAll(START, 0, SERVING);
        assertThat(scripts.lines("good")).hasSize(1);
        assertThat(runner.problems())
                .singleElement()
                .returns(ProblemId.HOOK_FAILED, Problem::id)
                .extracting(Problem::message)
                .asString()
                .startsWith("hook leader/10-bad start failed at ")
                .contains("journalctl")
                .as("hook output must not be exposed over HTTP")
                .doesNotContain("no disk");

        runner.retry(MINUTE - 1, _ -> true, SERVING);
        assertThat(scripts.lines("bad")).hasSize(1);
        runner.retry(MINUTE, _ -> true, SERVING);
        runner.retry(2 * MINUTE, _ -> true, SERVING);
        assertThat(scripts.lines("bad"))
                .as("the backoff increases after each failure")
                .hasSize(2);

        Files.createFile(root.resolve("fixed"));
        runner.retry(3 * MINUTE, _ -> true, SERVING);
        runner.retry(100 * MINUTE, _ -> true, SERVING);
        assertThat(scripts.lines("bad")).hasSize(3);
        assertThat(scripts.lines("good"))
                .as("a successful hook is not run again")
                .hasSize(1);
        assertThat(runner.problems()).isEmpty();
    }

    @Test
    void newerEventCancelsRetryOfFailedHook() throws Exception {
        scripts.add("leader/10-odd", "echo $1 >>$here/output; [ $1 = stop ]");
        runner.runAll(START, 0, SERVING);
        runner.runAll(STOP, 1, SERVING);
        runner.retry(100 * MINUTE, _ -> true, SERVING);

        assertThat(scripts.lines("output")).containsExactly("start", "stop");
        assertThat(runner.problems()).isEmpty();
    }

    @Test
    void doesNotRetryHookForOutdatedEvent() throws Exception {
        scripts.add("leader/10-bad", "echo run >>$here/bad; exit 1");
        runner.runAll(START, 0, SERVING);
        runner.retry(100 * MINUTE, _ -> false, SERVING);

        assertThat(scripts.lines("bad")).hasSize(1);
        assertThat(runner.problems()).isEmpty();
    }

    @Test
    void clearsProblemWhenFailedHookIsDeleted() throws Exception {
        Path hook = scripts.add("leader/10-bad", "exit 1");
        runner.runAll(START, 0, SERVING);
        Files.delete(hook);

        assertThat(runner.problems()).isEmpty();
    }

    @Test
    void returnsFirstVetoAndSkipsRemainingHooks() throws Exception {
        scripts.add("before-switchover/10-fine", "echo fine");
        scripts.add("before-switchover/20-backup", "echo \"no $1: a backup runs, so not to $MFSHA_TARGET\"; exit 1");
        scripts.add("before-switchover/30-late", "touch $here/asked");

        assertThat(runner.veto(VETO_CHECK))
                .contains("rejected by hook before-switchover/20-backup: no check: a backup runs, so not to m1");
        assertThat(root.resolve("asked")).doesNotExist();
        assertThat(runner.problems()).as("a veto is not a hook failure").isEmpty();
    }

    @Test
    void nonExecutableHookCountsAsVeto() throws Exception {
        Path hook = scripts.add("before-switchover/10-fine", "true");
        assertThat(runner.veto(VETO_CHECK)).isEmpty();

        assertThat(hook.toFile().setExecutable(false, false)).isTrue();
        assertThat(runner.veto(VETO_CHECK))
                .hasValueSatisfying(reason -> assertThat(reason).contains("10-fine is not executable"));
    }
}
