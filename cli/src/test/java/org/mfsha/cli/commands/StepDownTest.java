package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.PermitDecision;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TestJson;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.ElectionSettingsFile;
import org.mfsha.node.storage.VoterStateFile;

/** Tests {@code mfsha step-down} on node w1 against a control server that returns stubbed replies. */
final class StepDownTest {
    private static final String HEALTHY = "m1 leader, m2 standby hot sync, w1 witness";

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
                DATA_PATH = %s
                """.formatted(key, directory.resolve("control.sock"), directory));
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

    private int stepDown(OperationTable operations, String... options) throws Exception {
        try (ControlServer _ =
                new ControlServer(directory.resolve("control.sock"), operations, Duration.ofMinutes(1))) {
            return run(Stream.concat(Stream.of("step-down", "-c", config.toString()), Stream.of(options))
                    .toArray(String[]::new));
        }
    }

    /** Returns the status of w1; see {@link RiskExamples#status}. */
    private static Status status(String nodes) {
        return RiskExamples.status("w1", nodes);
    }

    @Test
    void succeedsOnNodeThatClusterDoesNotNeed() throws Exception {
        assertThat(stepDown(status(HEALTHY + ", w2 witness, w3 witness")))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).endsWith("w1 can now be restarted safely" + System.lineSeparator());
    }

    @Test
    void refusesToSwitchOverIfTheOperatorIsLoggedInAtTheVirtualIp() throws Exception {
        Files.writeString(config, Files.readString(config) + "VIRTUAL_IP = 127.0.0.104/8\n");
        Status leader = RiskExamples.status("m1", HEALTHY);
        try (var sshd = new ServerSocket(0);
                var _ = new Socket("127.0.0.104", sshd.getLocalPort(), InetAddress.ofLiteral("127.0.0.1"), 0);
                var _ = sshd.accept()) {
            assertThat(stepDown(permitting(() -> leader), "--agent-only")).isEqualTo(ExitStatus.FAILED);
        }
        assertThat(err.toString()).contains("you are logged in at the virtual IP 127.0.0.104");
    }

    @Test
    void waitsForRestartPermitAndPrintsReason() throws Exception {
        PermitDecision deferred = PermitDecision.deferred("m2 is restarting");
        Iterator<PermitDecision> replies =
                List.of(deferred, deferred, PermitDecision.GRANTED).iterator();
        var operations = new OperationTable()
                .add(Api.STATUS, (_, _) -> status(HEALTHY))
                .add(Api.RESTART_PERMIT, (_, _) -> replies.next());

        assertThat(stepDown(operations, "--agent-only")).as(err.toString()).isZero();

        assertThat(out.toString().lines())
                .endsWith(
                        "waiting for a restart permit: m2 is restarting",
                        "w1 can now be restarted. Until its agent runs again, no node can take over from the leader"
                                + " (too few nodes could vote)");
        assertThat(replies.hasNext()).isFalse();
    }

    @Test
    void failsImmediatelyWhenLeaderRefusesPermitUnlessOutageIsAllowed() throws Exception {
        Operation<Api.Restart, PermitDecision> permit = (request, _) -> {
            if (!request.allowOutage().orElseThrow()) {
                throw new OperationException("the quorum would be lost");
            }
            return PermitDecision.GRANTED;
        };
        var operations = new OperationTable()
                .add(Api.STATUS, (_, _) -> status("m1 leader, m2 unreachable, w1 witness"))
                .add(Api.RESTART_PERMIT, permit);

        assertThat(stepDown(operations)).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("the quorum would be lost");

        assertThat(stepDown(operations, "--allow-outage")).isZero();
        assertThat(out.toString()).contains("Until its agent runs again, the quorum would be lost");
    }

    @Test
    void leaderSwitchesOverFirst() throws Exception {
        var current = new AtomicReference<>(status("m1 standby hot, m2 standby hot, w1 leader"));
        Operation<Api.Switchover, Outcome> switchover = (_, _) -> {
            current.set(status("m1 leader, m2 standby hot, w1 rebuilding"));
            return Outcome.of("m1 is the leader in epoch 3");
        };

        assertThat(stepDown(permitting(current::get).add(Api.SWITCHOVER, switchover)))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).contains("m1 is the leader in epoch 3", "w1 can now be restarted");
    }

    @Test
    void failsOnLeaderWithoutHotStandbyUnlessOutageIsAllowed() throws Exception {
        OperationTable operations = permitting(() -> status("m1 rebuilding, m2 rebuilding, w1 leader"));

        assertThat(stepDown(operations)).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("no hot standby is available", "--allow-outage");
        assertThat(stepDown(operations, "--allow-outage")).isZero();
    }

    @Test
    void failsOnOnlyStandbyInStrictMode() throws Exception {
        Files.writeString(config, "SYNCHRONOUS = strict\n", java.nio.file.StandardOpenOption.APPEND);

        assertThat(stepDown(status("m1 leader, m2 rebuilding, w1 standby hot sync")))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("all clients wait");
    }

    @Test
    void toleratesStatusThatIsOlderThanTheLeadersPermit() throws Exception {
        Iterator<Status> statuses = List.of(status("m1 leader, m2 unreachable, w1 witness"), status(HEALTHY))
                .iterator();

        assertThat(stepDown(permitting(statuses::next))).as(err.toString()).isZero();
    }

    @Test
    void allowedOutageSkipsNoOtherCheck() throws Exception {
        Operation<Api.Switchover, Outcome> switchover = (request, _) -> {
            throw new OperationException("m1 is degraded; force: " + request.force());
        };
        Status leading = status("m1 standby hot, m2 standby hot, w1 leader");
        assertThat(stepDown(permitting(() -> leading).add(Api.SWITCHOVER, switchover), "--allow-outage"))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("force: false");

        var pause = new PauseStatus("w1", PauseView.Phase.PAUSED, Instant.EPOCH, 60_000, "", Optional.empty());
        assertThat(stepDown(permitting(() -> StatusExamples.paused(leading, pause)), "--allow-outage"))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("run `mfsha resume` to end the pause");
    }

    @Test
    void failsIfInvalidConfigurationWouldPreventRestart() throws Exception {
        Files.writeString(config, "LEASE_MILIS = 500\n", java.nio.file.StandardOpenOption.APPEND);
        assertThat(stepDown(status(HEALTHY))).isEqualTo(ExitStatus.CONFIGURATION);
        assertThat(err.toString()).contains("did you mean LEASE_MILLIS?");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mfsha.key",
                "voter-state",
                "session",
                "joined",
                "election-settings",
                "settings-version",
                "moosefs-config-version"
            })
    void failsIfDamagedFileWouldPreventRestart(String name) throws Exception {
        Path file = Files.writeString(directory.resolve(name), "damaged\n");

        assertThat(stepDown(status(HEALTHY))).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("the next start of its agent would fail", file.toString());
    }

    @Test
    void failsIfEditedVotersWouldPreventRestart() throws Exception {
        VoterState blank = VoterState.INITIAL;
        VoterStateFile.in(directory).save(new VoterState(1, blank.accepted(), blank.memberSet(), blank.pause()));
        ElectionSettingsFile.in(directory).save(new ElectionSettings(List.of("m1", "m3", "w1"), 500));

        assertThat(stepDown(status(HEALTHY))).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("Revert the edit of mfsha.cfg");
    }

    @Test
    void unattendedRestartWaitsUntilClusterCanLoseHost() throws Exception {
        Iterator<Boolean> answers = List.of(false, true).iterator();
        Supplier<Status> status = () -> RiskExamples.with(
                status(HEALTHY), "redundancy", Map.of("canLoseHost", answers.next(), "reason", "m2 is loading"));

        assertThat(stepDown(permitting(status), "--agent-only", "--if-redundant"))
                .as(err.toString())
                .isZero();

        assertThat(out.toString()).contains("waiting until the cluster can lose a host: m2 is loading");
        assertThat(answers.hasNext()).isFalse();
    }

    /** Another host may take longer to reboot than its permit lasts. */
    @Test
    void unattendedRestartWaitsWhileLeaderRefusesPermit() throws Exception {
        Iterator<Boolean> refusals = List.of(true, false).iterator();
        Status redundant = RiskExamples.with(status(HEALTHY), "redundancy", Map.of("canLoseHost", true, "reason", ""));
        var operations = new OperationTable()
                .add(Api.STATUS, (_, _) -> redundant)
                .add(Api.RESTART_PERMIT, (_, _) -> {
                    if (refusals.next()) {
                        throw new OperationException("the quorum would be lost");
                    }
                    return PermitDecision.GRANTED;
                });

        assertThat(stepDown(operations, "--agent-only", "--if-redundant"))
                .as(err.toString())
                .isZero();

        assertThat(out.toString()).contains("waiting for a restart permit: the quorum would be lost");
    }

    @Test
    void onlyLeaderDelaysItsRequestForPermit() throws Exception {
        assertThat(stepDown(permitting(() -> status(HEALTHY)), "--agent-only", "--leader-delay", "3600"))
                .isZero();

        long start = System.nanoTime();
        var asked = new AtomicLong();
        var operations = new OperationTable()
                .add(Api.STATUS, (_, _) -> status("m1 standby hot, m2 standby hot, w1 leader"))
                .add(Api.RESTART_PERMIT, (_, _) -> {
                    asked.set(System.nanoTime());
                    throw new OperationException("refused");
                });

        assertThat(stepDown(operations, "--leader-delay", "2")).isEqualTo(ExitStatus.FAILED);
        assertThat(Duration.ofNanos(asked.get() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
    }

    @Test
    void jsonIsTheOnlyOutputAndListsTheRisks() throws Exception {
        var current = new AtomicReference<>(status("m1 standby hot, m2 standby hot, w1 leader"));
        Operation<Api.Switchover, Outcome> switchover = (_, _) -> {
            current.set(status(HEALTHY));
            return Outcome.of("m1 is the leader in epoch 3");
        };
        out.getBuffer().setLength(0);

        assertThat(stepDown(permitting(current::get).add(Api.SWITCHOVER, switchover), "--json"))
                .as(err.toString())
                .isZero();

        Map<String, Object> result = TestJson.parseObject(out.toString());
        assertThat(result).containsEntry("node", "w1").containsEntry("switchedOver", true);
        assertThat(result.get("risks")).asString().contains("kind=failover");
        assertThat(err.toString()).contains("m1 is the leader in epoch 3");
    }
}
