package org.mfsha.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.rpc.Api.PermitDecision;
import org.mfsha.agent.cluster.rpc.ControlServer;
import org.mfsha.agent.cluster.rpc.Operation;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.rpc.OperationTable;
import org.mfsha.agent.cluster.status.NodeStatus;
import org.mfsha.agent.cluster.status.PauseStatus;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.Status;
import org.mfsha.agent.cluster.status.StatusExamples;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.PauseView;

/** Tests {@code mfsha step-down} on node w1 against a control server that returns stubbed replies. */
final class StepDownTest {
    private static final String STANDBY_ROLE = "standby";

    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private Path config;

    @BeforeEach
    void configure() throws Exception {
        Path key = directory.resolve("mfsha.key");
        config = Files.writeString(
                directory.resolve("mfsha.cfg"), """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                KEY_FILE = %s
                CONTROL_SOCKET = %s
                """.formatted(key, directory.resolve("control.sock")));
        assertThat(run("keygen", key.toString())).isZero();
    }

    private int run(String... arguments) {
        return Cli.run(_ -> ExitStatus.OK, new PrintWriter(out, true), new PrintWriter(err, true), arguments);
    }

    private int stepDown(Status status) throws Exception {
        return stepDown(permitting(() -> status));
    }

    private static OperationTable permitting(Supplier<Status> status) {
        return new OperationTable()
                .add(Api.STATUS, (_, _) -> status.get())
                .add(Api.RESTART_PERMIT, (_, _) -> PermitDecision.GRANTED);
    }

    private int stepDown(OperationTable operations) throws Exception {
        try (ControlServer _ =
                new ControlServer(directory.resolve("control.sock"), operations, Duration.ofMinutes(1))) {
            return run("step-down", "-c", config.toString());
        }
    }

    private static Status status(String role, boolean hot, Optional<String> leader, String... reachable) {
        List<NodeStatus> nodes = List.of("m1", "m2", "w1").stream()
                .map(name -> StatusExamples.node(
                        name,
                        NodeKind.CANDIDATE,
                        Role.parse(role),
                        hot,
                        name.equals("w1") || List.of(reachable).contains(name)))
                .toList();
        return StatusExamples.of("w1", leader, "no hot standby", 2, nodes, List.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {STANDBY_ROLE, "maintenance"})
    void succeedsOnFollower(String role) throws Exception {
        assertThat(stepDown(status(role, true, Optional.of("m1"), "m1", "m2")))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).endsWith("w1 can now be restarted safely" + System.lineSeparator());
    }

    @Test
    void waitsForRestartPermitAndPrintsReason() throws Exception {
        Status standbyStatus = status(STANDBY_ROLE, true, Optional.of("m1"), "m1", "m2");
        PermitDecision deferred = PermitDecision.deferred("m2 is restarting");
        Iterator<PermitDecision> replies =
                List.of(deferred, deferred, PermitDecision.GRANTED).iterator();
        var operations = new OperationTable()
                .add(Api.STATUS, (_, _) -> standbyStatus)
                .add(Api.RESTART_PERMIT, (_, _) -> replies.next());

        assertThat(stepDown(operations)).as(err.toString()).isZero();
        assertThat(out.toString().lines())
                .endsWith("waiting for a restart permit: m2 is restarting", "w1 can now be restarted safely");
        assertThat(replies.hasNext()).isFalse();
    }

    @Test
    void failsImmediatelyWhenLeaderRefusesPermit() throws Exception {
        Operation<Api.Empty, PermitDecision> refusal = (_, _) -> {
            throw new OperationException("the quorum depends on this node");
        };
        assertThat(stepDown(new OperationTable().add(Api.RESTART_PERMIT, refusal)))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("the quorum depends on this node");
    }

    @Test
    void leaderSwitchesOverFirst() throws Exception {
        AtomicReference<Status> current = new AtomicReference<>(status("leader", false, Optional.of("w1"), "m1", "m2"));
        Operation<Api.Switchover, String> switchover = (_, _) -> {
            current.set(status("rebuilding", false, Optional.of("m1"), "m1", "m2"));
            return "m1 is the leader in epoch 3";
        };
        assertThat(stepDown(permitting(current::get).add(Api.SWITCHOVER, switchover)))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).contains("m1 is the leader in epoch 3", "w1 can now be restarted safely");
    }

    @Test
    void failsOnLeaderWithoutHotStandby() throws Exception {
        Operation<Api.Switchover, String> switchover = (_, _) -> {
            throw new OperationException("switchover refused: no hot standby is available");
        };
        Status leaderStatus = status("leader", false, Optional.of("w1"), "m1", "m2");
        assertThat(stepDown(permitting(() -> leaderStatus).add(Api.SWITCHOVER, switchover)))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("no hot standby is available");
    }

    @Test
    void failsWithoutLeaderIfThisNodeCouldServe() throws Exception {
        assertThat(stepDown(status(STANDBY_ROLE, true, Optional.empty(), "m1", "m2")))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(stepDown(status("suspended", false, Optional.empty(), "m1", "m2")))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(stepDown(status("rebuilding", false, Optional.empty(), "m1", "m2")))
                .isZero();
    }

    @Test
    void failsDuringPause() throws Exception {
        Status running = status("leader", false, Optional.of("w1"), "m1", "m2");
        Status paused = StatusExamples.paused(
                running,
                new PauseStatus(
                        "w1",
                        PauseView.Phase.PAUSED,
                        Instant.parse("2026-11-26T01:04:05Z"),
                        60_000,
                        "",
                        Optional.empty()));
        assertThat(stepDown(paused)).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("run `mfsha resume` to end the pause");
    }

    @Test
    void failsIfInvalidConfigurationWouldPreventRestart() throws Exception {
        Files.writeString(config, "LEASE_MILIS = 500\n", java.nio.file.StandardOpenOption.APPEND);
        assertThat(stepDown(status(STANDBY_ROLE, true, Optional.of("m1"), "m1", "m2")))
                .isEqualTo(ExitStatus.CONFIGURATION);
        assertThat(err.toString()).contains("did you mean LEASE_MILLIS?");
    }
}
