package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.OperationType;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.FailoverPreview;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TestJson;
import org.mfsha.node.status.Verification;
import org.mfsha.node.status.VerificationRun;
import org.mfsha.node.testing.Await;

final class CliTest {
    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final List<Config> started = new ArrayList<>();
    private Path config;
    private Path key;

    @BeforeEach
    void configure() throws Exception {
        key = directory.resolve("mfsha.key");
        config = Files.writeString(
                directory.resolve("mfsha.cfg"), """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                KEY_FILE = %s
                CONTROL_SOCKET = %s
                """.formatted(key, directory.resolve("control.sock")));
    }

    private int run(String... arguments) {
        ToIntFunction<Config> daemon = parsed -> {
            started.add(parsed);
            return ExitStatus.OK;
        };
        return Cli.run(daemon, new PrintWriter(out, true), new PrintWriter(err, true), arguments);
    }

    private <Q extends Record, R> ControlServer serve(OperationType<Q, R> type, Operation<Q, R> operation)
            throws Exception {
        return serve(new OperationTable().add(type, operation));
    }

    private ControlServer serveHistory(List<Verification> verifications) throws Exception {
        return serve(new OperationTable()
                .add(Api.HISTORY, (_, _) -> List.of())
                .add(Api.VERIFICATIONS, (_, _) -> verifications));
    }

    private ControlServer serve(OperationTable operations) throws Exception {
        return new ControlServer(directory.resolve("control.sock"), operations, Duration.ofMinutes(1));
    }

    private static Status status(Optional<String> leader) {
        return StatusExamples.of("w1", leader, "no hot standby", 2, List.of(), List.of());
    }

    @Test
    void helpListsCommandsAndExitStatuses() {
        assertThat(run("--help")).isZero();
        assertThat(out.toString())
                .contains("run", "status", "switchover", "pause", "resume", "history", "verify", "keygen")
                .contains(
                        "init",
                        "invite",
                        "join",
                        "doctor",
                        "apply",
                        "maintenance",
                        "failover",
                        "promote",
                        "demote",
                        "external-check")
                .contains("Exit status:", "the cluster has no leader")
                .doesNotContain("warm-up");
    }

    @Test
    void initRefusesAUserInPlaceOfTheNameOfANode() {
        assertThat(run("init", "admin@m2", "--dry-run", "-c", config.toString()))
                .isNotZero();
        assertThat(err.toString()).contains("--ssh-user admin");
    }

    @Test
    void everyCommandHasHelp() {
        for (String command : List.of(
                "run",
                "status",
                "switchover",
                "maintenance",
                "failover",
                "reload",
                "pause",
                "resume",
                "history",
                "verify",
                "keygen")) {
            assertThat(run(command, "--help")).isZero();
            assertThat(out.toString()).contains("mfsha " + command);
        }
    }

    @Test
    void showsUsageWithoutCommand() {
        assertThat(run()).isEqualTo(ExitStatus.USAGE);
        assertThat(err.toString()).contains("status");
    }

    @Test
    void misspelledCommandIsUsageError() {
        assertThat(run("statsu")).isEqualTo(ExitStatus.USAGE);
        assertThat(err.toString()).contains("status");
    }

    @Test
    void runStartsAgentWithParsedConfiguration() {
        run("keygen", key.toString());
        assertThat(run("run", "-c", config.toString())).as(err.toString()).isZero();
        assertThat(started)
                .singleElement()
                .satisfies(parsed -> assertThat(parsed.cluster().self().name()).isEqualTo("w1"));
    }

    @Test
    void runReportsAllConfigurationErrors() throws Exception {
        Files.writeString(config, "NODE_NAM = m1\nLEASE_MILLIS = soon\n");
        assertThat(run("run", "-c", config.toString())).isEqualTo(ExitStatus.CONFIGURATION);
        assertThat(err.toString())
                .contains(config + ":1: unknown key NODE_NAM; did you mean NODE_NAME?")
                .contains(config + ":2: LEASE_MILLIS = soon");
        assertThat(started).isEmpty();
    }

    @Test
    void statusShowsTheLeader() throws Exception {
        try (ControlServer _ = serve(Api.STATUS, (_, _) -> status(Optional.of("m1")))) {
            assertThat(run("status", "-c", config.toString())).isZero();
        }
        assertThat(out.toString()).startsWith("Leader:     m1, epoch 2");
    }

    /** After a power failure, a host can be up before its bond or bridge. */
    @Test
    void statusWaitsForAnAgentThatCannotStartYet() throws Exception {
        Files.writeString(config, """
                NODE_NAME = m1
                CANDIDATES = m1@127.0.0.1, m2@127.0.0.3
                WITNESSES = w1@127.0.0.4
                VIRTUAL_IP = 127.0.0.100/8
                INTERFACE = bond99
                CONTROL_SOCKET = %s
                """.formatted(directory.resolve("control.sock")));
        CompletableFuture<Integer> exit =
                CompletableFuture.supplyAsync(() -> run("status", "--wait", "-c", config.toString()));
        Await.until("a message", () -> !err.toString().isEmpty());
        assertThat(err.toString()).isEqualToIgnoringNewLines("waiting for a leader");

        try (ControlServer _ = serve(new OperationTable()
                .add(Api.STATUS, (_, _) -> status(Optional.of("m2")))
                .add(Api.FORMER_MOUNTS, (_, _) -> new Api.Mounts(List.of())))) {
            assertThat(exit.get()).isZero();
        }
    }

    @Test
    void statusReturnsNoLeaderExitStatusWithoutLeader() throws Exception {
        try (ControlServer _ = serve(Api.STATUS, (_, _) -> status(Optional.empty()))) {
            assertThat(run("status", "--json", "-c", config.toString())).isEqualTo(ExitStatus.NO_LEADER);
        }
        assertThat(out.toString()).contains("\"noLeaderReason\" : \"no hot standby\"");
    }

    @Test
    void statusReportsMissingControlSocketWhenAgentIsNotRunning() {
        assertThat(run("status", "-c", config.toString())).isEqualTo(ExitStatus.UNREACHABLE);
        assertThat(err.toString())
                .contains("mfsha status: could not find the control socket " + directory.resolve("control.sock"));
    }

    @Test
    void switchoverSendsTargetAndPrintsRefusal() throws Exception {
        Operation<Api.Switchover, Outcome> operation = (request, _) -> {
            throw new OperationException(request.target().orElseThrow() + " is not a hot standby");
        };
        try (ControlServer _ = serve(Api.SWITCHOVER, operation)) {
            assertThat(run("switchover", "m2", "-c", config.toString())).isEqualTo(ExitStatus.FAILED);
        }
        assertThat(err.toString()).isEqualTo("mfsha switchover: m2 is not a hot standby" + System.lineSeparator());
    }

    @Test
    void switchoverPrintsProgressAndDryRunPrintsClientImpact() throws Exception {
        Operation<Api.Switchover, Outcome> operation = (request, caller) -> {
            caller.progress("switching over");
            return Outcome.of(request.dryRun() ? "m1 would switch over" : "m2 is the leader");
        };
        try (ControlServer _ = serve(Api.SWITCHOVER, operation)) {
            assertThat(run("switchover", "-c", config.toString())).isZero();
            assertThat(out.toString().lines()).containsExactly("switching over ...", "m2 is the leader");
            assertThat(run("switchover", "--dry-run", "-c", config.toString())).isZero();
        }
        assertThat(out.toString())
                .contains("m1 would switch over", "Clients would be blocked", "Dry run: nothing was changed.");
    }

    @Test
    void pauseSendsDurationReasonAndUser() throws Exception {
        List<Api.Pause> requests = new ArrayList<>();
        Operation<Api.Pause, Outcome> operation = (request, _) -> {
            requests.add(request);
            return Outcome.of("paused");
        };
        try (ControlServer _ = serve(Api.PAUSE, operation)) {
            assertThat(run("pause", "-c", config.toString())).isZero();
            assertThat(run("pause", "--for", "1h30min", "--reason", "a new switch", "-c", config.toString()))
                    .isZero();
        }
        String user = requests.getFirst().user();
        assertThat(user).isNotEmpty();
        assertThat(requests)
                .containsExactly(new Api.Pause(3_600_000, user, ""), new Api.Pause(5_400_000, user, "a new switch"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "90", "1x", "h", "25h", "0s", "1h1d"})
    void invalidPauseDurationIsUsageError(String duration) {
        assertThat(run("pause", "--for=" + duration, "-c", config.toString())).isEqualTo(ExitStatus.USAGE);
        assertThat(err.toString()).contains("--for " + duration);
    }

    @Test
    void maintenanceSendsNodeStateAndReason() throws Exception {
        List<Api.SetMaintenance> requests = new ArrayList<>();
        Operation<Api.SetMaintenance, Outcome> operation = (request, _) -> {
            requests.add(request);
            return Outcome.of("done");
        };
        try (ControlServer _ = serve(new OperationTable()
                .add(Api.MAINTENANCE, operation)
                .add(Api.STATUS, (_, _) -> status(Optional.of("m1"))))) {
            assertThat(run("maintenance", "m2", "on", "--reason", "new memory", "-c", config.toString()))
                    .isZero();
        }
        assertThat(requests).containsExactly(new Api.SetMaintenance("m2", true, CurrentUser.name(), "new memory"));
        assertThat(run("maintenance", "m2", "perhaps", "-c", config.toString())).isEqualTo(ExitStatus.USAGE);
        assertThat(run("maintenance", "m2", "-c", config.toString())).isEqualTo(ExitStatus.USAGE);
    }

    @Test
    void failoverPrintsDataLossAndAcceptsExactlyThatLoss() throws Exception {
        String loss = "the changes of epoch 4 are on node m1, which cannot be reached";
        var preview = new FailoverPreview("m2", loss, Optional.of(Instant.parse("2026-01-01T00:00:00Z")), List.of());
        Operation<Api.Failover, Outcome> failover = (request, _) ->
                Outcome.of(request.acceptedLoss().equals(loss) ? "m2 is the leader in epoch 5" : "wrong loss");
        var operations = new OperationTable()
                .add(Api.FAILOVER_PREVIEW, (_, _) -> preview)
                .add(Api.FAILOVER, failover);
        try (ControlServer _ = serve(operations)) {
            assertThat(run("failover", "--yes", "-c", config.toString())).isZero();
        }
        assertThat(out.toString())
                .contains(
                        "m2 cannot become the leader without data loss: " + loss,
                        "written at 2026-01-01T00:00:00Z",
                        "will be LOST")
                .endsWith("m2 is the leader in epoch 5" + System.lineSeparator());
    }

    @Test
    void failoverIsCancelledWithoutConfirmation() throws Exception {
        var preview = new FailoverPreview("m2", "everything", Optional.empty(), List.of("10.0.0.7 /mnt/mfs"));
        try (ControlServer _ = serve(Api.FAILOVER_PREVIEW, (_, _) -> preview)) {
            assertThat(run("failover", "-c", config.toString())).isEqualTo(ExitStatus.FAILED);
        }
        assertThat(err.toString()).contains("failover cancelled", "--yes");
        assertThat(out.toString()).contains("unmount these clients", "10.0.0.7 /mnt/mfs");
    }

    @Test
    void resumePrintsRefusal() throws Exception {
        Operation<Api.Empty, Outcome> operation = (_, _) -> {
            throw new OperationException("m1 did not respond");
        };
        try (ControlServer _ = serve(Api.RESUME, operation)) {
            assertThat(run("resume", "-c", config.toString())).isEqualTo(ExitStatus.FAILED);
        }
        assertThat(err.toString()).isEqualTo("mfsha resume: m1 did not respond" + System.lineSeparator());
    }

    @Test
    void historyReportsWhenNoTakeoversAreRecorded() throws Exception {
        try (ControlServer _ = serveHistory(List.of())) {
            assertThat(run("history", "-c", config.toString())).isZero();
        }
        assertThat(out.toString()).isEqualTo("No takeovers recorded." + System.lineSeparator());
    }

    @Test
    void historyIncludesVerifications() throws Exception {
        Verification verification = outcome("different", "replica 000002 DIFFERS", "section NODE: inode 7");
        try (ControlServer _ = serveHistory(List.of(verification))) {
            assertThat(run("history", "-c", config.toString())).isZero();
        }
        assertThat(out.toString())
                .contains(
                        "Verifications of this node's replica:", "1970-01-01T00:00:01Z replica 000002 DIFFERS (2.0 s)");
    }

    @ParameterizedTest
    @CsvSource({"equal,0", "different,6", "not-compared,7", "failed,1"})
    void verifyExitStatusReflectsResult(String result, int status) throws Exception {
        try (ControlServer _ = serve(Api.VERIFY, (_, _) -> verification(result, "its text", "its difference"))) {
            assertThat(run("verify", "-c", config.toString())).isEqualTo(status);
        }
        assertThat(out.toString()).contains("its text (2.0 s)", "  its difference");
    }

    @Test
    void verifyPollsSameRunUntilItFinishes() throws Exception {
        List<Api.Verify> requests = new ArrayList<>();
        Operation<Api.Verify, VerificationRun> operation = (request, _) -> {
            requests.add(request);
            return requests.size() < 3
                    ? new VerificationRun("m2", 17, Optional.empty(), Optional.empty())
                    : verification("equal", "verified", "");
        };
        try (ControlServer _ = serve(Api.VERIFY, operation)) {
            assertThat(run("verify", "m2", "--json", "-c", config.toString())).isZero();
        }
        var poll = new Api.Verify(Optional.of("m2"), Optional.of(17L));
        assertThat(requests).containsExactly(new Api.Verify(Optional.of("m2"), Optional.empty()), poll, poll);
        assertThat(out.toString()).contains("\"result\" : \"equal\"");
    }

    private static VerificationRun verification(String result, String text, String difference) {
        return new VerificationRun("m2", 17, Optional.empty(), Optional.of(outcome(result, text, difference)));
    }

    private static Verification outcome(String label, String text, String difference) {
        var result = Verification.Result.valueOf(label.toUpperCase(Locale.ROOT).replace('-', '_'));
        return new Verification(Instant.ofEpochSecond(1), result, 5, text, List.of(difference), 2_000);
    }

    @Test
    void keygenNeverOverwrites() {
        assertThat(run("keygen", key.toString())).isZero();
        assertThat(run("keygen", key.toString())).isEqualTo(ExitStatus.CONFIGURATION);
        assertThat(err.toString()).contains("not overwritten");
    }

    @Test
    void versionIncludesJavaVersion() {
        assertThat(run("--version")).isZero();
        assertThat(out.toString()).startsWith("mfsha ").contains("Java ");
    }

    @Test
    void aotCacheTrainingRunSucceeds() {
        assertThat(run("warm-up")).as(err.toString()).isZero();
    }

    @Test
    void historyFetchesLostChangesInPagesAndPrintsTable() throws Exception {
        try (ControlServer _ = serve(Api.LOST, (request, _) -> lost(request.from()))) {
            assertThat(run("history", "--lost", "4", "-c", config.toString())).isZero();
        }
        assertThat(out.toString().lines())
                .containsExactly(
                        "3 changes were lost in the takeover of epoch 4, when m2 took over from m1:",
                        "",
                        "Version  Time                  Change",
                        "7        2026-11-22T20:31:41Z  removed \"/a\"",
                        "8        2026-11-22T20:31:41Z  removed \"/a\"",
                        "9        2026-11-22T20:31:41Z  removed \"/a\"");
    }

    @Test
    void historyJsonContainsAllLostChanges() throws Exception {
        try (ControlServer _ = serve(Api.LOST, (request, _) -> lost(request.from()))) {
            assertThat(run("history", "--lost", "4", "--json", "-c", config.toString()))
                    .isZero();
        }
        Map<String, Object> json = TestJson.parseObject(out.toString());
        assertThat(json).containsEntry("count", 3);
        assertThat((List<?>) json.get("changes")).hasSize(3);
    }

    @Test
    void historyFailsWhenAgentCannotListLostChanges() throws Exception {
        Operation<Api.LostChanges, LostChangeList> failingOperation = (_, _) -> {
            throw new OperationException("m1 has no record of a takeover in epoch 9");
        };
        try (ControlServer _ = serve(Api.LOST, failingOperation)) {
            assertThat(run("history", "--lost", "9", "-c", config.toString())).isEqualTo(ExitStatus.FAILED);
        }
        assertThat(err.toString()).contains("mfsha history: m1 has no record of a takeover in epoch 9");
    }

    @Test
    void historyRejectsEpochThatIsNotPositiveInteger() {
        assertThat(run("history", "--lost", "0", "-c", config.toString())).isEqualTo(ExitStatus.USAGE);
        assertThat(run("history", "--lost", "last", "-c", config.toString())).isEqualTo(ExitStatus.USAGE);
    }

    /** Returns a page of at most two lost changes, out of three in total. */
    private static LostChangeList lost(long from) {
        Optional<Instant> time = Optional.of(Instant.parse("2026-11-22T20:31:41Z"));
        List<LostChangeList.Change> changes = LongStream.range(7 + from, Math.min(10, 9 + from))
                .mapToObj(version -> new LostChangeList.Change(
                        version, time, "UNLINK", Optional.empty(), Optional.empty(), "removed \"/a\""))
                .toList();
        return new LostChangeList(4, "m2", Optional.of("m1"), 3, changes);
    }

    @Test
    void reloadPrintsFactsOfRefusalAsJson() throws Exception {
        Operation<Api.Empty, Outcome> refusal = (_, _) -> {
            throw new OperationException(Outcome.of("not now", new Api.Reloaded(false, List.of("HTTP_PORT"), false)));
        };
        try (ControlServer _ = serve(Api.RELOAD, refusal)) {
            assertThat(run("reload", "--json", "-c", config.toString())).isEqualTo(ExitStatus.FAILED);
        }

        assertThat(RecordJson.parse(Object.class, out.toString()))
                .isEqualTo(Map.of(
                        "message",
                        "not now",
                        "changed",
                        false,
                        "restartRequired",
                        List.of("HTTP_PORT"),
                        "portsChanged",
                        false));
    }
}
