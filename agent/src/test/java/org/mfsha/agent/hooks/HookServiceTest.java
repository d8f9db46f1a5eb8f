package org.mfsha.agent.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.node.testing.Await;

@Timeout(60)
final class HookServiceTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    @TempDir
    private Path root;

    private Scripts scripts;
    private HookService service;
    private final HealthyHookContext context = new HealthyHookContext();

    @BeforeEach
    void setUp() {
        scripts = new Scripts(root);
        service = new HookService(root, TIMEOUT, Map.of(), context);
    }

    @AfterEach
    void tearDown() {
        service.close();
    }

    /**
     * Waits until the hooks have written exactly these lines. Lines are never partial, because each is written by one
     * command.
     */
    private void awaitLines(String... lines) {
        Await.asserted(
                "the hooks' output", () -> assertThat(scripts.lines("output")).containsExactly(lines));
    }

    @Test
    void runsHooksOnLeadershipAndRedundancyChanges() throws Exception {
        scripts.add("leader/10-log", "echo $1 >>$here/output");
        scripts.add("redundancy/10-log", "echo $1 >>$here/output");
        service.start();
        awaitLines("stop");

        service.observe(Views.leading(LeaderStage.SERVING));
        awaitLines("stop", "start", "restored");

        service.observe(Views.following());
        awaitLines("stop", "start", "restored", "stop");
    }

    @Test
    void slowHookDoesNotBlockCallerAndOnlyLatestStateIsDelivered() throws Exception {
        scripts.add("leader/10-slow", "echo $1 >>$here/output; while [ ! -e $here/go ]; do sleep 0.05; done");
        service.start();
        awaitLines("stop");

        for (int change = 0; change < 1_000; change++) {
            service.observe(Views.leading(LeaderStage.SERVING));
            service.observe(Views.following());
        }
        service.observe(Views.leading(LeaderStage.SERVING));
        assertThat(scripts.lines("output")).containsExactly("stop");
        Files.createFile(root.resolve("go"));

        awaitLines("stop", "start");
        service.close();
        assertThat(scripts.lines("output")).containsExactly("stop", "start", "stop");
    }

    @Test
    void killsStartHookWhenLeaseExpires() throws Exception {
        scripts.add(
                "leader/10-address",
                "[ $1 = stop ] || echo started >$here/started; [ $1 = stop ] || sleep 50; echo $1 >>$here/output");
        service.start();
        awaitLines("stop");
        service.observe(Views.leading(LeaderStage.SERVING));
        Await.until("the hook to start", () -> !scripts.lines("started").isEmpty());
        service.observe(Views.leading(LeaderStage.SUSPENDED));
        service.observe(Views.following());

        awaitLines("stop", "stop");
        assertThat(context.starts).hasValue(0);
    }

    @Test
    void rerunsKilledStartHookWhenLeaseIsRenewed() throws Exception {
        scripts.add(
                "leader/10-address",
                "echo $1 >>$here/output; [ $1 = stop ] || while [ ! -e $here/go ]; do sleep 0.05; done");
        service.start();
        awaitLines("stop");
        service.observe(Views.leading(LeaderStage.SERVING));
        awaitLines("stop", "start");

        service.observe(Views.leading(LeaderStage.SUSPENDED));
        service.observe(Views.leading(LeaderStage.SERVING));
        awaitLines("stop", "start", "start");
        Files.createFile(root.resolve("go"));
        Await.until("the start hooks to finish", () -> context.starts.get() > 0);
        assertThat(service.problems()).isEmpty();
    }

    @Test
    void notifiesContextWhenStartHooksHaveFinished() throws Exception {
        scripts.add("leader/10-log", "echo $1 >>$here/output");
        service.start();
        awaitLines("stop");
        assertThat(context.starts).hasValue(0);
        service.observe(Views.leading(LeaderStage.SERVING));

        Await.until("the start hooks to finish", () -> context.starts.get() > 0);
        awaitLines("stop", "start");
    }

    @Test
    void vetoHooksRunAfterCurrentlyRunningHook() throws Exception {
        scripts.add("leader/10-slow", "while [ ! -e $here/go ]; do sleep 0.05; done; echo finished >>$here/output");
        scripts.add("before-switchover/10-no", "cat $here/output; exit 1");
        service.start();
        var veto = new FutureTask<>(() -> service.veto(HookType.BEFORE_SWITCHOVER, 4, ""));
        Thread.ofVirtual().start(veto);
        Files.createFile(root.resolve("go"));

        assertThat(veto.get()).contains("rejected by hook before-switchover/10-no: finished");
    }

    @Test
    void switchoverAndMaintenanceHaveSeparateVetoHooks() throws Exception {
        scripts.add("before-maintenance/10-no", "echo \"$1 $MFSHA_REASON\"; exit 1");

        assertThat(service.veto(HookType.BEFORE_MAINTENANCE, 4, ""))
                .contains("rejected by hook before-maintenance/10-no: check maintenance");
        assertThat(service.veto(HookType.BEFORE_SWITCHOVER, 4, "")).isEmpty();
    }

    @Test
    void vetoCheckDoesNotWaitForRunningHookIfThereAreNoVetoHooks() throws Exception {
        scripts.add("leader/10-slow", "echo started >$here/output; while [ ! -e $here/go ]; do sleep 0.05; done");
        service.start();
        awaitLines("started");

        assertThat(service.veto(HookType.BEFORE_SWITCHOVER, 4, "")).isEmpty();
        Files.createFile(root.resolve("go"));
    }

    @Test
    void runsStopHooksBeforeCloseReturns() throws Exception {
        scripts.add("leader/10-log", "sleep 0.3; echo $1 $MFSHA_REASON >>$here/output");
        service.start();
        awaitLines("stop agent-started");
        service.observe(Views.leading(LeaderStage.SERVING));
        awaitLines("stop agent-started", "start lease-lost");

        service.close();
        assertThat(scripts.lines("output"))
                .containsExactly("stop agent-started", "start lease-lost", "stop agent-stopped");
        service.observe(Views.leading(LeaderStage.SERVING)); // Must not throw in the core thread after close.
    }

    @Tag("root")
    @Test
    void hooksRunAtNormalPriorityRegardlessOfAgentPriority() throws Exception {
        scripts.add("leader/10-log", "nice >>$here/output");
        // A thread inherits the priority of the thread that starts it.
        Thread.ofPlatform()
                .start(() -> {
                    assertThat(ProcessProtection.lowerThreadPriority()).isEmpty();
                    service.start();
                })
                .join();

        awaitLines("0");
    }
}
