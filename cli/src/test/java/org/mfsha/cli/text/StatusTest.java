package org.mfsha.cli.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.election.PauseView;
import org.mfsha.core.history.Position;
import org.mfsha.node.status.AppendOutcome;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.ResendOutcome;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;

final class StatusTest {
    private static final NodeStatus LEADER = new NodeStatus(
            "m1",
            "candidate",
            Role.LEADER,
            true,
            true,
            Optional.empty(),
            4,
            Optional.of(new Position(4, 1_234_567)),
            Optional.of(0L),
            Optional.of("4.57.5"),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    private static final NodeStatus STANDBY = new NodeStatus(
            "m2",
            "candidate",
            Role.REBUILDING,
            true,
            false,
            Optional.of("downloading a checkpoint, 40 %"),
            4,
            Optional.of(new Position(4, 1_230_000)),
            Optional.of(4567L),
            Optional.empty(),
            Optional.of(85L),
            Optional.of(-3L),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    private static final TakeoverRecord TAKEOVER = new TakeoverRecord(
            4,
            "m1",
            Optional.of("m2"),
            "lease lost",
            Instant.parse("2026-01-01T00:00:00.000Z"),
            Optional.of(Instant.parse("2026-01-01T00:00:00.081Z")),
            List.of(new TakeoverRecord.Phase("fence in time", 51_300), new TakeoverRecord.Phase("gate", 29_700)),
            List.of("CREATE /a/b"),
            1,
            false,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());

    private static Status status(Optional<String> leader) {
        return StatusExamples.of(
                        "m1",
                        leader,
                        "only 1 of 3 nodes are reachable",
                        4,
                        List.of(LEADER, STANDBY),
                        List.of(ProblemId.CONFIG_WARNING.problem(
                                Problem.CLUSTER, "mfsexports.cfg, line 3: unknown option", "")))
                .withLastTakeover(Optional.of(TAKEOVER));
    }

    private static Status roundTrip(Status status) {
        return RecordJson.read(Status.class, RecordJson.parse(Object.class, RecordJson.toLine(status)));
    }

    @Test
    void statusRoundTripsThroughJson() {
        Status status = status(Optional.of("m1"));
        assertThat(roundTrip(status)).isEqualTo(status);
    }

    @Test
    void statusWithoutLeaderRoundTripsThroughJson() {
        Status status = status(Optional.empty());
        assertThat(roundTrip(status)).isEqualTo(status);
    }

    @Test
    void rejectsJsonWithWrongStructure() {
        assertThatThrownBy(() -> RecordJson.read(Status.class, Map.of("node", 7)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> RecordJson.read(Status.class, List.of())).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void rendersLeaderNodesTakeoverAndProblems() {
        assertThat(StatusText.render(status(Optional.of("m1")))).isEqualTo("""
                Leader:     m1, epoch 4
                Virtual IP: 10.77.0.100/24 on m1
                In sync:    none; replication is asynchronous

                Chunkservers: unknown
                Mounts:       unknown
                Chunks:       unknown

                Node       Kind       Role        Ready  Position   Lag           Last seen  Clock offset
                m1 (here)  candidate  leader      yes    4:1234567  0 entries     -          -
                m2         candidate  rebuilding  NO     4:1230000  4567 entries  85 ms ago  -3 ms

                Last takeover: epoch 4, m1 from m2, lease lost, 2026-01-01T00:00:00Z
                  serving after 81.0 ms; 1 changes were LOST

                Problems:
                  - [config-warning] mfsexports.cfg, line 3: unknown option
                    see /usr/share/doc/mfsha/docs/guide/change-settings.md
                """);
    }

    @Test
    void leaderLineMentionsTheLeaseOnlyWhenItHasExpired() {
        String json = RecordJson.toLine(RecordJson.toMap(status(Optional.of("m1"))));
        Status expired = RecordJson.read(
                Status.class,
                RecordJson.parse(
                        Object.class,
                        json.replaceFirst("\"leaseRemainingMillis\":\\d+", "\"leaseRemainingMillis\":0")));

        assertThat(StatusText.render(expired))
                .startsWith("Leader:     m1, epoch 4, not serving until its lease is renewed\n");
    }

    @Test
    void jsonContainsIdSeverityAndMessageOfEachProblem() {
        assertThat(RecordJson.toLine(RecordJson.toMap(status(Optional.of("m1")))))
                .contains("\"problems\":[{\"id\":\"config-warning\",\"severity\":\"warning\",\"impact\":\"minor\","
                        + "\"subject\":")
                .contains("\"message\":\"mfsexports.cfg, line 3");
    }

    @Test
    void textMarksCriticalProblems() {
        List<Problem> problems = List.of(ProblemId.MASTER_HUNG.problem(Problem.CLUSTER, "no reply", ""));

        assertThat(StatusText.render(StatusExamples.of("m1", Optional.of("m1"), "", 1, List.of(), problems)))
                .contains("  - CRITICAL [master-hung] no reply\n");
    }

    @Test
    void colorsHighlightProblemsWithoutChangingTextOrLayout() {
        Status status = status(Optional.empty());
        String colored = StatusText.render(status, AnsiStyle.COLORED);

        assertThat(colored).contains("\u001b[1;31mNONE\u001b[0m", "\u001b[1;31mNO\u001b[0m");
        assertThat(colored.replaceAll("\u001b\\[[0-9;]*m", "")).isEqualTo(StatusText.render(status));
    }

    @Test
    void rendersTakeoverWithPhasesAndLostChanges() {
        assertThat(StatusText.render(TAKEOVER)).isEqualTo("""
                epoch 4, m1 from m2, lease lost, 2026-01-01T00:00:00Z
                        51.3 ms  fence in time
                        29.7 ms  gate
                        81.0 ms  total until mfsmaster was listening
                  1 changes were LOST:
                    CREATE /a/b
                """);
    }

    private static Status paused(PauseView.Phase phase) {
        return StatusExamples.paused(
                status(Optional.of("m1")),
                new PauseStatus(
                        "m1",
                        phase,
                        Instant.parse("2026-01-01T01:00:00Z"),
                        3_540_000,
                        "root@m2: a new switch",
                        Optional.of("mfsmaster is gone")));
    }

    @Test
    void rendersTakeoverThatLostNoAcknowledgedChange() {
        var lossless = TakeoverRecords.of(5, "m2", Optional.of("m1"), "lease-lost", true);
        assertThat(StatusText.render(lossless)).contains("no acknowledged change was lost");
        assertThat(renderWith(lossless, new AppendOutcome(false, 0, List.of(), List.of(), Optional.empty())))
                .contains("no acknowledged change was lost");
        assertThat(renderWith(
                        lossless,
                        new AppendOutcome(false, 2, List.of("inode 5 (10.0.0.7)"), List.of(7L), Optional.empty())))
                .contains("may be missing: inode 5 (10.0.0.7) and 1 more", "sessions [7] did not reconnect")
                .doesNotContain("no acknowledged change was lost");
        assertThat(StatusText.render(lossless.withLost(List.of("CREATE /a/b"), 1)))
                .contains("no acknowledged change was lost\n", "before any client received a reply:\n    CREATE /a/b");
    }

    @Test
    void historyNamesFailedResentRequestsAndAbsentSessions() {
        var resends = new ResendOutcome(3, List.of("exchange in inode 5 by session 3"), List.of(7L), Optional.empty());
        RecoveryStatus recovery = StatusExamples.recovered(Optional.empty(), Optional.empty(), Optional.of(resends));

        assertThat(StatusText.render(TAKEOVER.withRecovery(Optional.of(RecoveryRecord.of(recovery)))))
                .contains("may have taken effect: exchange in inode 5 by session 3", "and 2 more", "sessions [7]");
    }

    @Test
    void pauseRoundTripsThroughJson() {
        Status status = paused(PauseView.Phase.PAUSED);
        assertThat(roundTrip(status)).isEqualTo(status);
    }

    @Test
    void rendersPauseWithExpiryUserAndReason() {
        assertThat(StatusText.render(paused(PauseView.Phase.PAUSED))).startsWith("""
                Leader:     m1, epoch 4
                Virtual IP: 10.77.0.100/24 on m1
                In sync:    none; replication is asynchronous
                Paused:     until 2026-01-01T01:00:00Z (59 min left); failover is disabled, and m1 remains the leader \
                even without a quorum [root@m2: a new switch]
                """);
        assertThat(StatusText.render(paused(PauseView.Phase.VOTER_PAUSED)))
                .contains("the paused leader m1 is unreachable");
    }

    @Test
    void rendersReasonWhenThereIsNoLeader() {
        assertThat(StatusText.render(status(Optional.empty())))
                .startsWith("Leader:     NONE since epoch 4: only 1 of 3 nodes are reachable\n");
    }

    @Test
    void missingLeaderBeforeTheAdoptionIsNotShownAsOutage() {
        Map<String, Object> fields = RecordJson.toMap(STANDBY);
        fields.put("notReadyId", "awaiting-adoption");
        List<NodeStatus> nodes = List.of(RecordJson.read(NodeStatus.class, fields));

        assertThat(StatusText.render(StatusExamples.of("m1", Optional.empty(), "", 0, nodes, List.of())))
                .startsWith("Leader:     not elected yet; the unmanaged mfsmaster on m2 serves the clients");
        assertThat(StatusText.render(StatusExamples.of("m1", Optional.empty(), "loading", 0, List.of(), List.of())))
                .startsWith("Leader:     not elected yet: loading\n");
    }

    @Test
    void nodeWithLostDiskShowsMissingLeaderOfEstablishedClusterAsOutage() {
        assertThat(StatusText.render(StatusExamples.of("m1", Optional.empty(), "", 0, List.of(STANDBY), List.of())))
                .startsWith("Leader:     NONE");
    }

    @Test
    void problemCannotControlTheTerminal() {
        assertThat(ProblemId.HOOK_FAILED
                        .problem(Problem.CLUSTER, "a\u001b[2J", "")
                        .message())
                .isEqualTo("a?[2J");
    }

    @Test
    void showsProgressOfAnActiveRecovery() {
        Status status = StatusExamples.recovering(status(Optional.of("m1")), StatusExamples.registering(9_000));

        assertThat(StatusText.render(status)).contains("""
                Recovery:   registering chunks, 8,400,000 of 20,000,000 copies (42%), about 15 s remaining (paced to \
                serve clients first)
                            chunkservers: 3 of 4, proxied clients: 12, delayed requests: 5 now, 130 in total
                            waiting for chunkservers to register their chunks
                """);
        assertThat(RecordJson.toLine(status)).contains("\"recovery\":{\"active\":true,");
        assertThat(roundTrip(status).recovery()).contains(StatusExamples.registering(9_000));
    }

    @Test
    void showsACompletedRecoveryOnlyIfTheProxyFailed() {
        Status plain = status(Optional.of("m1"));
        Status succeeded = StatusExamples.recovering(plain, StatusExamples.recovered(Optional.empty()));
        Status failed = StatusExamples.recovering(plain, StatusExamples.recovered(Optional.of("no nft_ct")));

        assertThat(StatusText.render(succeeded)).isEqualTo(StatusText.render(plain));
        assertThat(StatusText.render(failed)).contains("""
                Recovery:   completed in 31 s; registration took 26 s, 19,999,999 of 20,000,000 copies (99%)
                            proxy failed: no nft_ct
                """);
    }

    @Test
    void historyShowsTheOutcomeOfTheRecovery() {
        assertThat(history(StatusExamples.recovered(Optional.of("no nft_ct")))).contains("""
                  recovery completed in 31 s; registration took 26 s, 19,999,999 of 20,000,000 copies (99%)
                  proxied clients: 14, delayed requests: 250, resolved creates: 2
                  proxy failed: no nft_ct
                """);
        assertThat(history(StatusExamples.registering(9_000)))
                .contains("recovery interrupted by the next takeover after 9000 ms; registration did not finish");
    }

    private static String history(RecoveryStatus last) {
        return StatusText.render(TAKEOVER.withRecovery(Optional.of(RecoveryRecord.of(last))));
    }

    private static String renderWith(TakeoverRecord takeover, AppendOutcome appends) {
        RecoveryStatus recovery = StatusExamples.recovered(Optional.empty(), Optional.of(appends));
        return StatusText.render(takeover.withRecovery(Optional.of(RecoveryRecord.of(recovery))));
    }
}
