package org.mfsha.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeKind;
import org.mfsha.node.status.AppendOutcome;
import org.mfsha.node.status.ChunkCounts;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverNotes;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;
import org.mfsha.node.status.UnavailablePeer;

final class StatusTextTest {
    private static final PeerCounts CONNECTED = new PeerCounts(3, 0, 0, List.of());
    private static final ChunkCounts COMPLETE = new ChunkCounts(5_000, 0, 0, 0);

    private static Status cluster(boolean standbyIsUp, FileSystemStatus fileSystem) {
        List<NodeStatus> nodes = List.of(
                StatusExamples.node("m1", NodeKind.CANDIDATE, Role.LEADER, false, true),
                StatusExamples.node("m2", NodeKind.CANDIDATE, Role.STANDBY, standbyIsUp, standbyIsUp),
                StatusExamples.node("w1", NodeKind.WITNESS, Role.WITNESS, false, true));
        Status status = StatusExamples.of("w1", Optional.of("m1"), "", 2, nodes, List.of());
        return new RiskRule(StatusExamples.describing(status, fileSystem), false, false).withRedundancy();
    }

    private static Status with(PeerCounts mounts, ChunkCounts chunks) {
        return cluster(true, new FileSystemStatus(Optional.of(CONNECTED), Optional.of(mounts), Optional.of(chunks)));
    }

    private static PeerCounts absent(int count) {
        var mount = new UnavailablePeer("", "10.0.0.7", "/mnt/mfs", UnavailablePeer.State.ABSENT, Instant.EPOCH);
        return PeerCounts.of(1, Collections.nCopies(count, mount), _ -> "web1.example.org");
    }

    private static TakeoverRecord takeover(long epoch, String leader, String previous) {
        return TakeoverRecords.of(epoch, leader, Optional.of(previous), "lease-lost", true);
    }

    @Test
    void promisesToSurviveAnyHostOnlyIfNoChunkIsMissingOrSingle() {
        assertThat(StatusText.render(with(CONNECTED, COMPLETE))).contains("can lose any one host");
        assertThat(StatusText.render(with(CONNECTED, new ChunkCounts(5_000, 1, 0, 1_200))))
                .contains("NO; 1 chunk is missing\n")
                .contains("5,000 in total, 1 MISSING, 1,200 with one copy by design\n");
        assertThat(StatusText.render(with(CONNECTED, new ChunkCounts(5_000, 0, 0, 1_200))))
                .contains("yes; failover is ready, but 1,200 chunks have one copy\n");
    }

    @Test
    void endangeredChunksAreNotRedundantBeforeTheirProblemHasArrived() {
        assertThat(StatusText.render(with(CONNECTED, new ChunkCounts(5_000, 0, 12, 0))))
                .contains("NO; 12 chunks have only one of their copies");
    }

    @Test
    void unknownChunksAreNotRedundant() {
        assertThat(StatusText.render(cluster(true, FileSystemStatus.UNKNOWN)))
                .contains("NO; the state of the chunks is unknown");
    }

    @Test
    void redundancyNamesTheDeadHostFirstAndUsesWords() {
        assertThat(StatusText.render(cluster(false, FileSystemStatus.UNKNOWN)))
                .contains("now: m2 unreachable, no spare vote, no hot standby\n");
    }

    @Test
    void absentMountComesWithTheNextStep() {
        assertThat(StatusText.render(with(absent(1), COMPLETE))).contains("`pgrep -a mfsmount`");
        assertThat(StatusText.render(with(CONNECTED, COMPLETE))).doesNotContain("pgrep");
    }

    @Test
    void staysShortWithTenThousandAbsentMounts() {
        Status status = with(absent(10_000), COMPLETE).withLastTakeover(Optional.of(takeover(2, "m1", "m2")));
        String text = StatusText.render(status);

        assertThat(text)
                .contains("10,000 absent", "web1.example.org:/mnt/mfs (10.0.0.7): absent since 1970", "9,997 more");
        assertThat(text.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 100);
        assertThat(RecordJson.pretty(status)).hasSizeLessThan(30_000);
    }

    @Test
    void mountThatMissedATakeoverIsAWarningOnlyInTheHistory() {
        var appends = new AppendOutcome(false, 0, List.of(), List.of(3L), Optional.of("web1:/mnt/mfs"));
        var recovery = RecoveryRecord.of(StatusExamples.recovered(Optional.empty(), Optional.of(appends)));
        TakeoverRecord last = takeover(2, "m1", "m2").withRecovery(Optional.of(recovery));
        String warning = "web1:/mnt/mfs did not reconnect";

        assertThat(StatusText.render(with(absent(1), COMPLETE).withLastTakeover(Optional.of(last))))
                .contains("1 absent")
                .doesNotContain(warning);
        assertThat(StatusText.renderHistory(List.of(last), false)).contains(warning);
    }

    @Test
    void historyExplainsEpochsWithoutATakeover() {
        var history = List.of(
                takeover(3, "m1", "m2"), takeover(7, "m2", "m1"), takeover(8, "m1", "m2"), takeover(10, "m2", "m3"));

        assertThat(StatusText.renderHistory(history, false))
                .hasLineCount(6)
                .contains("\nepochs 4 to 6: no takeover is known", "\nepoch 9: m3 was elected");
    }

    @Test
    void takeoverWithoutASynchronousStandbyIsMarkedAlthoughNoLossIsKnown() {
        var unprotected = TakeoverRecords.of(2, "m1", Optional.of("m2"), "lease-lost", false);

        assertThat(TakeoverNotes.of(unprotected).mayHaveLoss()).isTrue();
        assertThat(TakeoverNotes.of(takeover(2, "m1", "m2")).mayHaveLoss()).isFalse();
    }

    @Test
    void wrappingAlignsLinesAndKeepsCommandsWhole() {
        String start = "    -> " + "word ".repeat(16) + "run";

        assertThat(LineWrapper.wrap(start + " `mfsha apply`, then wait\n"))
                .isEqualTo(start + "\n       `mfsha apply`, then wait\n");
    }
}
