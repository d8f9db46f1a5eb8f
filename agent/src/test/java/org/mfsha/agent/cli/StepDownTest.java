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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.control.ControlServer;
import org.mfsha.agent.control.Verb;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.status.NodeStatus;
import org.mfsha.agent.status.PauseStatus;
import org.mfsha.agent.status.RecordJson;
import org.mfsha.agent.status.Status;
import org.mfsha.agent.status.StatusExamples;
import org.mfsha.core.election.PauseView;

/** The command, with a daemon's answers in a real daemon's place. The answering node is w1. */
final class StepDownTest {
    private static final String FOLLOWS = "standby";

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
        return stepDown(Map.of("status", _ -> RecordJson.toMap(status), "leave", _ -> ""));
    }

    private int stepDown(Map<String, Verb> verbs) throws Exception {
        try (ControlServer _ = new ControlServer(directory.resolve("control.sock"), verbs, Duration.ofSeconds(5))) {
            return run("step-down", "-c", config.toString());
        }
    }

    private static Status status(String role, boolean hot, Optional<String> leader, String... reachable) {
        List<NodeStatus> nodes = List.of("m1", "m2", "w1").stream()
                .map(name -> node(
                        name, role, hot, name.equals("w1") || List.of(reachable).contains(name)))
                .toList();
        return StatusExamples.of("w1", leader, "nobody is hot", 2, nodes, List.of());
    }

    private static NodeStatus node(String name, String role, boolean hot, boolean reachable) {
        Optional<Long> none = Optional.empty();
        return new NodeStatus(
                name,
                "candidate",
                role,
                reachable,
                hot,
                Optional.empty(),
                2,
                Optional.empty(),
                none,
                Optional.empty(),
                none,
                none,
                List.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLLOWS, "maintenance"})
    void aNodeThatFollowsMayBeMissed(String role) throws Exception {
        assertThat(stepDown(status(role, true, Optional.of("m1"), "m1", "m2")))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).endsWith("w1 may be missed now" + System.lineSeparator());
    }

    @Test
    void itWaitsForItsTurnAndSaysWhy() throws Exception {
        Status follows = status(FOLLOWS, true, Optional.of("m1"), "m1", "m2");
        Iterator<String> answers = List.of("m2 is away", "m2 is away", "").iterator();
        assertThat(stepDown(Map.of("status", _ -> RecordJson.toMap(follows), "leave", _ -> answers.next())))
                .as(err.toString())
                .isZero();
        assertThat(out.toString().lines()).endsWith("waiting: m2 is away", "w1 may be missed now");
        assertThat(answers.hasNext()).isFalse();
    }

    @Test
    void anOlderAgentThatCannotAskForItsTurnIsReplacedAllTheSame() throws Exception {
        Status follows = status(FOLLOWS, true, Optional.of("m1"), "m1", "m2");
        assertThat(stepDown(Map.of("status", _ -> RecordJson.toMap(follows))))
                .as(err.toString())
                .isZero();
    }

    @Test
    void whatTheLeaderRefusesIsNotWaitedFor() throws Exception {
        Verb refusal = _ -> {
            throw new VerbException("the leader needs this node's vote");
        };
        assertThat(stepDown(Map.of("leave", refusal))).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("needs this node's vote");
    }

    @Test
    void aLeaderHandsOverFirst() throws Exception {
        AtomicReference<Status> now = new AtomicReference<>(status("leader", false, Optional.of("w1"), "m1", "m2"));
        Verb switchover = _ -> {
            now.set(status("rebuilding", false, Optional.of("m1"), "m1", "m2"));
            return "m1 leads epoch 3";
        };
        assertThat(stepDown(
                        Map.of("status", _ -> RecordJson.toMap(now.get()), "switchover", switchover, "leave", _ -> "")))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).contains("m1 leads epoch 3", "w1 may be missed now");
    }

    @Test
    void aLeaderThatNobodyCanFollowStays() throws Exception {
        Verb switchover = _ -> {
            throw new VerbException("no switchover: no standby is hot");
        };
        Status leads = status("leader", false, Optional.of("w1"), "m1", "m2");
        assertThat(stepDown(Map.of("status", _ -> RecordJson.toMap(leads), "switchover", switchover, "leave", _ -> "")))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("no standby is hot");
    }

    @Test
    void whoCouldLeadWhileNobodyDoesStays() throws Exception {
        assertThat(stepDown(status(FOLLOWS, true, Optional.empty(), "m1", "m2")))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(stepDown(status("suspended", false, Optional.empty(), "m1", "m2")))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(stepDown(status("rebuilding", false, Optional.empty(), "m1", "m2")))
                .isZero();
    }

    @Test
    void nobodyStepsDownInAPause() throws Exception {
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
        assertThat(err.toString()).contains("`mfsha resume` ends it");
    }

    @Test
    void anAgentThatWouldNotStartAgainIsNotGivenUp() throws Exception {
        Files.writeString(config, "LEASE_MILIS = 500\n", java.nio.file.StandardOpenOption.APPEND);
        assertThat(stepDown(status(FOLLOWS, true, Optional.of("m1"), "m1", "m2")))
                .isEqualTo(ExitStatus.CONFIGURATION);
        assertThat(err.toString()).contains("did you mean LEASE_MILLIS?");
    }
}
