package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.History;
import org.mfsha.agent.cluster.ViewBoard;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.hooks.CalmSurroundings;
import org.mfsha.agent.hooks.HookDuty;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;

/** Hooks that forbid a switchover. What the core does without an objection is tested in the lab. */
final class SwitchoverTest {
    private static final Degradation SLOW = new Degradation("m3", Degradation.Cause.SLOW_DISK, "its disk is slow");

    @TempDir
    private Path root;

    private HookDuty hooks;
    private Switchover switchover;
    private History history;

    @BeforeEach
    void begin() throws IOException {
        Path directory = Files.createDirectory(
                root.resolve("before-switchover"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
        Path hook = Files.writeString(
                directory.resolve("10-no"), "#!/bin/sh\nsleep 1.2\necho \"not to $MFSHA_TARGET now\"\nexit 1\n");
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwxr-xr-x"));
        hooks = new HookDuty(root, Duration.ofSeconds(20), Map.of(), new CalmSurroundings());
        history = History.open(root);
        switchover = new Switchover(
                Views.SELF,
                // Nobody reads the queue, so whoever asks the core gets another answer than those here.
                new CoreClient(new EventQueue(), new ViewBoard(Views.leading(LeaderStage.SERVING))),
                Optional.of(hooks),
                history,
                node -> node.equals("m3") ? List.of(SLOW) : List.of());
    }

    @AfterEach
    void end() {
        hooks.close();
    }

    @Test
    void theAdministratorIsToldWhatTheHookSaid() {
        assertThatThrownBy(() -> switchover.run(Map.of("target", "m2")))
                .isInstanceOf(VerbException.class)
                .hasMessage("no switchover: before-switchover/10-no says: not to m2 now");
    }

    @Test
    void aNodeThatPassesTheWishOnHearsSomethingMeanwhile() {
        var answer = new ByteArrayOutputStream();
        var relay = new Relay(
                Views.SELF,
                (_, _, _) -> {
                    throw new IOException("nobody else is asked");
                },
                Map.of("switchover", switchover));
        var wish = new ByteArrayInputStream("{\"target\":\"m2\"}".getBytes(StandardCharsets.US_ASCII));

        assertThatThrownBy(() -> relay.answer("switchover", wish, answer))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("not to m2 now");
        assertThat(answer.toString(StandardCharsets.US_ASCII)).matches(" +"); // One a second.
    }

    @Test
    void refusesADegradedTargetUnlessForced() {
        assertThatThrownBy(() -> switchover.run(Map.of("target", "m3")))
                .hasMessageContaining("m3 is degraded: its disk is slow");
        assertThatThrownBy(() -> switchover.run(Map.of("target", "m3", "force", true)))
                .hasMessageContaining("before-switchover/10-no");
    }

    @Test
    void failsIfAnotherNodeThanTheTargetServes() throws VerbException {
        served(5, "m4");

        assertThat(switchover.awaitService(4, Optional.of(new NodeId("m4"))).epoch())
                .isEqualTo(5);
        assertThatThrownBy(() -> switchover.awaitService(4, Optional.of(new NodeId("m2"))))
                .hasMessageContaining("m4 leads epoch 5 instead");
    }

    @Test
    void failsIfTheOldLeaderServesAgain() {
        served(6, Views.SELF.name());

        assertThatThrownBy(() -> switchover.awaitService(4, Optional.empty()))
                .hasMessageContaining("the switchover failed");
    }

    private void served(long epoch, String leader) {
        history.add(new TakeoverRecord(
                epoch,
                leader,
                Optional.empty(),
                "switchover",
                Instant.EPOCH,
                Optional.of(Instant.EPOCH),
                List.of(),
                List.of(),
                0,
                true,
                Optional.empty()));
    }
}
