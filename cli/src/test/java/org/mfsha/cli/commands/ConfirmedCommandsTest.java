package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;

/** Tests the confirmations, refusals and resumption of the commands that replace data or settings. */
final class ConfirmedCommandsTest {
    @TempDir
    private Path directory;

    private final StringWriter output = new StringWriter();
    private final OperationTable operations = new OperationTable();
    private final List<Boolean> dryRuns = new CopyOnWriteArrayList<>();
    private Path config;
    private Path data;

    @BeforeEach
    void configure() throws Exception {
        KeyFile.create(directory.resolve("key"), new SecureRandom());
        data = Files.createDirectory(directory.resolve("data"));
        Files.writeString(data.resolve("state"), "kept");
        config = Files.writeString(directory.resolve("mfsha.cfg"), """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                KEY_FILE = %1$s/key
                DATA_PATH = %1$s/data
                CONTROL_SOCKET = %1$s/control.sock
                """.formatted(directory));
    }

    private int run(String command) {
        var writer = new PrintWriter(output, true);
        String[] arguments = Stream.concat(Stream.of(command.split(" ", -1)), Stream.of("-c", config.toString()))
                .toArray(String[]::new);
        return Cli.run(_ -> ExitStatus.OK, writer, writer, arguments);
    }

    private ControlServer serve(String leader) throws Exception {
        return serve(() -> leader);
    }

    private ControlServer serve(Supplier<String> leader) throws Exception {
        return serveStatus(() -> StatusExamples.of("w1", Optional.of(leader.get()), "", 2, List.of(), List.of()));
    }

    private ControlServer serveNodes(Supplier<String> nodes) throws Exception {
        return serveStatus(() -> RiskExamples.status("w1", nodes.get()));
    }

    private ControlServer serveStatus(Supplier<Status> status) throws Exception {
        operations.add(Api.STATUS, (_, _) -> status.get());
        return new ControlServer(directory.resolve("control.sock"), operations, Duration.ofMinutes(1));
    }

    private void assertRefused(String command, String reason) {
        assertThat(run(command)).isNotZero();
        assertThat(output.toString()).contains(reason);
        assertThat(config).exists();
        assertThat(data.resolve("state")).hasContent("kept");
    }

    private void assertArchived() throws Exception {
        assertThat(config).doesNotExist();
        try (Stream<Path> entries = Files.list(data)) {
            assertThat(entries).singleElement().satisfies(archive -> {
                assertThat(archive.resolve("state")).hasContent("kept");
                assertThat(directory.resolve("mfsha.cfg." + archive.getFileName()))
                        .exists();
            });
        }
    }

    @ParameterizedTest
    @CsvSource({
        "leave, no terminal",
        "leave --yes --master, a witness has no metadata",
        "leave --yes --force, require --master",
        "leave --yes --skip-entry 5, require --master",
        "leave --yes --master --metadata file, requires --force",
        "leave --yes --master --force --metadata file --skip-entry 5, has no effect with --metadata",
        "init --yes --import, a witness cannot import"
    })
    void refusedCommandChangesNothing(String command, String reason) {
        assertRefused(command, reason);
    }

    @Test
    void leaderCannotLeaveWithoutKeepingItsMetadataInService() throws Exception {
        try (var _ = serve("w1")) {
            assertRefused("leave --yes", "this node has the newest metadata");
        }
    }

    @Test
    void leaveIsRefusedIfNodeBecomesLeaderDuringConfirmation() throws Exception {
        var leaders = new ConcurrentLinkedQueue<>(List.of("m1", "w1"));
        try (var _ = serve(leaders::remove)) {
            assertRefused("leave --yes", "this node has the newest metadata");
        }
    }

    @Test
    void leaveThatEndsTheQuorumNeedsBothTheOptionAndTheConfirmation() throws Exception {
        try (var _ = serveNodes(() -> "m1 leader, m2 unreachable, w1 witness")) {
            assertRefused("leave --yes", "the quorum would be lost");
            assertRefused("leave --allow-outage", "no terminal");
            assertRefused("leave --allow-outage --yes --master", "a witness has no metadata");
            assertThat(run("leave --allow-outage --yes")).as("%s", output).isZero();
        }
    }

    @Test
    void leaveIsRefusedIfAnotherNodeFailsDuringConfirmation() throws Exception {
        var states = new ConcurrentLinkedQueue<>(
                List.of("m1 leader, m2 standby hot, w1 witness", "m1 leader, m2 unreachable, w1 witness"));
        try (var _ = serveNodes(states::remove)) {
            assertRefused("leave --yes", "the quorum would be lost");
        }
        assertThat(output.toString()).contains("WARNING: without this node, no node can take over");
    }

    @Test
    void maintenanceModeOfNodeThatHasToTakeOverNeedsTheOption() throws Exception {
        operations.add(Api.MAINTENANCE, (_, _) -> Outcome.of("done"));
        try (var _ = serveNodes(() -> "m1 unreachable, m2 standby hot, w1 witness")) {
            assertRefused("maintenance m2 on", "may have to take over");
            assertThat(output.toString()).doesNotContain("done");
            assertThat(run("maintenance m2 on --allow-outage")).isZero();
        }
    }

    @Test
    void rollbackSucceedsOnlyWhenRestoredMetadataHasSecondCopy() throws Exception {
        var states = new ConcurrentLinkedQueue<>(
                List.of(new Api.RollbackState(true, false, "loading"), new Api.RollbackState(false, true, "done")));
        operations.add(Api.ROLLBACK_STATE, (_, _) -> states.remove());
        var nodes = new ConcurrentLinkedQueue<>(List.of("m1 leader, m2 rebuilding", "m1 leader, m2 rebuilding sync"));
        try (var _ = serveNodes(nodes::remove)) {
            assertThat(run("rollback --version 5 --yes")).as("%s", output).isZero();
        }
        assertThat(nodes).isEmpty();
        assertThat(output.toString()).contains("waiting for a second copy");
    }

    @Test
    void rollbackThatFailsAfterItsRestoreWarnsAgainstARepetition() throws Exception {
        var states = new ConcurrentLinkedQueue<>(
                List.of(new Api.RollbackState(true, false, "loading"), new Api.RollbackState(false, true, "done")));
        operations.add(Api.ROLLBACK_STATE, (_, _) -> states.remove());
        operations.add(Api.STATUS, (_, _) -> {
            throw new OperationException("the agent is stopping");
        });
        try (var _ = new ControlServer(directory.resolve("control.sock"), operations, Duration.ofMinutes(1))) {
            assertThat(run("rollback --version 5 --yes")).isEqualTo(ExitStatus.FAILED);
        }

        assertThat(output.toString()).containsSubsequence("Do NOT repeat it", "the agent is stopping");
    }

    @Test
    void applyingStrictModeWithoutStandbyNeedsTheOption() throws Exception {
        Files.writeString(config, "SYNCHRONOUS = strict\n", StandardOpenOption.APPEND);
        operations.add(Api.APPLY, (request, _) -> reply(request.dryRun()));
        try (var _ = serveNodes(() -> "m1 leader, m2 unreachable, w1 witness")) {
            assertRefused("apply", "all clients wait");
            assertThat(dryRuns).containsExactly(true);

            assertThat(run("apply --allow-outage")).as("%s", output).isZero();
            assertThat(dryRuns).containsExactly(true, true, false);
        }
    }

    @Test
    void cancelUndoesDissolutionButNotMaintenanceMode() throws Exception {
        Status status = RiskExamples.status("m1", "m1 leader, m2 standby, m3 maintenance");
        List<Map<String, Object>> nodes =
                status.nodes().stream().map(RecordJson::toMap).toList();
        nodes.get(1).put("notReadyId", "dissolved");
        List<String> requests = new CopyOnWriteArrayList<>();
        operations.add(Api.MAINTENANCE, (request, _) -> {
            requests.add(request.node() + " " + request.enabled());
            return Outcome.of("done");
        });

        try (var _ = serveStatus(() -> RiskExamples.with(status, "nodes", nodes))) {
            assertThat(run("leave --cancel")).as("%s", output).isZero();
        }

        assertThat(requests).containsExactly("m2 false");
    }

    @Test
    void leaveMovesNoFileOfRunningAgent() throws Exception {
        String script = "import fcntl; f = open('lock', 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print('locked'); input()";
        Process agent = new ProcessBuilder("python3", "-uc", script)
                .directory(data.toFile())
                .start();
        try (var _ = serve("m1")) {
            assertThat(agent.inputReader().readLine()).isEqualTo("locked");
            assertRefused("leave --yes", "stop the agent");
            assertThat(output.toString()).contains("m1 is still the leader");
        } finally {
            agent.destroyForcibly();
        }
    }

    @Test
    void leaveArchivesDataAndConfiguration() throws Exception {
        assertThat(run("leave --yes")).as("%s", output).isZero();
        assertArchived();
    }

    @Test
    void leaveResumesAfterItsCommitPoint() throws Exception {
        Files.move(config, directory.resolve("mfsha.cfg.leaving"));

        assertThat(run("leave --master")).as("%s", output).isNotZero();
        assertThat(run("leave")).as("%s", output).isZero();
        assertArchived();
    }

    @ParameterizedTest
    @CsvSource({"reinit, reinit --yes", "apply --dry-run, apply"})
    void previewPrecedesTheChange(String withoutChange, String withChange) throws Exception {
        operations.add(Api.REINIT, (request, _) -> reply(request.dryRun()));
        operations.add(Api.REINIT_PROGRESS, (_, _) -> new Api.ReinitProgress(true, "in use"));
        operations.add(Api.APPLY, (request, _) -> reply(request.dryRun()));
        try (var _ = serve("m1")) {
            run(withoutChange);
            assertThat(output.toString()).contains("preview");
            assertThat(dryRuns).containsExactly(true);

            assertThat(run(withChange)).isZero();
            assertThat(dryRuns).containsExactly(true, true, false);
        }
    }

    private Outcome reply(boolean dryRun) {
        dryRuns.add(dryRun);
        return Outcome.of(dryRun ? "preview" : "done");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rollbackAwaitsTheRunningOneInsteadOfStartingAnother(boolean succeeds) throws Exception {
        var loading = new Api.RollbackState(true, false, "loading");
        var states = new ConcurrentLinkedQueue<>(
                List.of(loading, loading, new Api.RollbackState(false, succeeds, "outcome")));
        operations.add(Api.ROLLBACK_STATE, (_, _) -> states.remove());
        try (var _ = serve("w1")) {
            assertThat(run("rollback --version 5 --yes")).isEqualTo(succeeds ? ExitStatus.OK : ExitStatus.FAILED);
        }
        assertThat(output.toString()).containsOnlyOnce("loading").contains("already in progress", "outcome");
    }
}
