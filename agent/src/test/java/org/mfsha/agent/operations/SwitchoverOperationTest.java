package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.hooks.HealthyHookContext;
import org.mfsha.agent.hooks.HookService;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.Replies;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Wire;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.TakeoverRecords;

/** Tests refused and failed switchovers, including vetoes by hooks. Successful switchovers are tested in the lab. */
final class SwitchoverOperationTest {
    private static final Problem SLOW = ProblemId.SLOW_DISK.problem("m3", "its disk is slow", "");

    @TempDir
    private Path root;

    private HookService hooks;
    private SwitchoverOperation switchover;
    private TakeoverHistory history;
    private final HealthTable health = new HealthTable();
    private int replayPolls = 3;

    @BeforeEach
    void setUp() throws IOException {
        Path directory = Files.createDirectory(
                root.resolve("before-switchover"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
        Path hook = Files.writeString(
                directory.resolve("10-no"), "#!/bin/sh\nsleep 1.2\necho \"not to $MFSHA_TARGET now\"\nexit 1\n");
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwxr-xr-x"));
        hooks = new HookService(root, Duration.ofSeconds(20), Map.of(), new HealthyHookContext());
        history = TakeoverHistory.open(root);
        switchover = new SwitchoverOperation(
                Views.SELF,
                // The queue has no consumer, so a request that reaches the core fails with a message that no test
                // expects.
                new CoreClient(new EventQueue(), new CurrentView(Views.leading(LeaderStage.SERVING))),
                Optional.of(hooks),
                history,
                (_, _, _) -> --replayPolls < 0,
                health,
                new Protection(
                        new CurrentView(Views.leading(LeaderStage.SERVING)),
                        () -> RiskExamples.rule("self leader, m2 standby hot, w1 witness"),
                        () -> Duration.ZERO));
    }

    @AfterEach
    void tearDown() {
        hooks.close();
    }

    @Test
    void reportsOutputOfVetoingHook() {
        assertThatThrownBy(() -> switchOverTo("m2", false))
                .isInstanceOf(OperationException.class)
                .hasMessage("switchover refused: rejected by hook before-switchover/10-no: not to m2 now");
    }

    @Test
    void sendsKeepalivesToForwardingNodeWhileHookRuns() throws IOException {
        var router = new OperationRouter(
                Views.SELF,
                (_, _, _) -> {
                    throw new IOException("the request must not be forwarded");
                },
                new OperationTable());
        router.add(Api.SWITCHOVER, switchover);
        var requester =
                new InMemoryRequester(new RequestHandlers().addStreaming(Requests.OPERATION, router::executeForwarded));
        var request = new Requests.ControlLine(
                Wire.request(Api.SWITCHOVER, new Api.Switchover(Optional.of("m2"), false, false), Caller.LOCAL));

        try (Replies<Requests.ControlLine> replies = requester.open(Views.SELF, Requests.OPERATION, request)) {
            assertThat(replies.awaitKeepAlive()).isTrue();
            assertThat(replies.next().json()).contains("not to m2 now");
        }
    }

    @Test
    void refusesADegradedTargetUnlessForced() {
        PeerStatuses.report(health, "m3", SLOW);
        assertThatThrownBy(() -> switchOverTo("m3", false)).hasMessageContaining("m3 is degraded: its disk is slow");
        assertThatThrownBy(() -> switchOverTo("m3", true)).hasMessageContaining("before-switchover/10-no");
    }

    @Test
    void warningOfMfsmasterPreventsSwitchoverOnlyIfTheLeaderHasNone() {
        reportConfigWarning("m3");
        assertThat(health.disadvantagesOf("m3", Views.SELF.name())).hasSize(1);

        reportConfigWarning(Views.SELF.name());
        reportConfigWarning("m3");

        assertThatThrownBy(() -> switchOverTo("m3", false)).hasMessageContaining("before-switchover/10-no");
    }

    private void reportConfigWarning(String node) {
        var warning = ProblemId.CONFIG_WARNING.problem(node, "a typo", "");
        PeerStatuses.report(health, node, warning);
    }

    @Test
    void failsIfNodeOtherThanTargetTakesOver() throws OperationException, InterruptedException {
        recordTakeover(5, "m4");

        assertThat(switchover.awaitService(4, Optional.of(new NodeId("m4"))).epoch())
                .isEqualTo(5);
        assertThatThrownBy(() -> switchover.awaitService(4, Optional.of(new NodeId("m2"))))
                .hasMessageContaining("m4 is the leader in epoch 5 instead");
    }

    @Test
    void failsIfTheOldLeaderServesAgain() {
        recordTakeover(6, Views.SELF.name());

        assertThatThrownBy(() -> switchover.awaitService(4, Optional.empty()))
                .hasMessageContaining("the switchover failed");
    }

    @Test
    void waitsForReplayAndReportsItOnce() throws OperationException, InterruptedException {
        List<String> progress = new ArrayList<>();

        switchover.awaitReplay(new NodeId("m2"), Duration.ofMinutes(1), progress::add);

        assertThat(replayPolls).isNegative();
        assertThat(progress).singleElement().asString().contains("waiting for m2 to replay");
    }

    @Test
    void refusesSuccessorThatIsStillReplayingAtTimeout() {
        assertThatThrownBy(() -> switchover.awaitReplay(new NodeId("m2"), Duration.ZERO, _ -> {}))
                .hasMessageContaining("refused: m2 is still replaying");
    }

    private void recordTakeover(long epoch, String leader) {
        history.add(TakeoverRecords.of(epoch, leader, Optional.empty(), "switchover", true));
    }

    private String switchOverTo(String target, boolean force) throws OperationException, InterruptedException {
        return switchover
                .run(new Api.Switchover(Optional.of(target), force, false), Caller.LOCAL)
                .message();
    }
}
