package org.mfsha.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.Resignation;

/** Tests the limits of the values that the configuration and the peer protocol supply. */
final class ValuesTest {
    private static final NodeId A = new NodeId("a");
    private static final long[] SMALLEST_TIMING = {3, 1, 1, 1, 0, 1, 1, 1, 1, 1};

    private static Timing timing(long[] nanos) {
        return new Timing(
                nanos[0], nanos[1], nanos[2], nanos[3], nanos[4], nanos[5], nanos[6], nanos[7], nanos[8], nanos[9]);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void rejectsEachTimeBelowItsMinimum(int index) {
        long[] nanos = SMALLEST_TIMING.clone();
        assertThatCode(() -> timing(nanos)).doesNotThrowAnyException();

        nanos[index]--;

        assertThatIllegalArgumentException().isThrownBy(() -> timing(nanos));
    }

    @Test
    void votersStayPausedLongerThanTheLeaderEvenIfTheirClocksRunFast() {
        assertThat(Timing.lan().voterPauseNanos(16_000_000_000L)).isEqualTo(17_050_000_000L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"azAZ09.-_", "a-node-with-exactly-32-character"})
    void acceptsNodeName(String name) {
        assertThat(new NodeId(name)).hasToString(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "`", "{", "@", "[", "/", ":", "a b", "a-node-with-exactly-33-characters"})
    void rejectsNodeName(String name) {
        assertThatIllegalArgumentException().isThrownBy(() -> new NodeId(name));
    }

    @ParameterizedTest
    @CsvSource({"CANDIDATE, candidate, true, true", "WITNESS, witness, true, false", "REMOTE, remote, false, true"})
    void describesNodeKind(NodeKind kind, String label, boolean votes, boolean hasReplica) {
        assertThat(kind)
                .returns(label, NodeKind::label)
                .returns(votes, NodeKind::votes)
                .returns(hasReplica, NodeKind::hasReplica);
    }

    @Test
    void remoteStandbyIsAMemberButNotAPeer() {
        var remote = new NodeId("r");
        var members = new Membership(A, List.of(A), List.of(), List.of(remote));

        assertThat(members.isMember(remote)).isTrue();
        assertThat(members.isMember(new NodeId("other"))).isFalse();
        assertThat(List.of(A, remote)).noneMatch(members::isPeer);
        assertThat(new Membership(remote, List.of(A), List.of(), List.of(remote)).followers())
                .containsExactly(A);
    }

    @Test
    void rejectsMemberSetWithoutACandidate() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new MemberSet(List.of(new MemberSet.Member(A, NodeKind.WITNESS, "10.0.0.1"))));
    }

    @Test
    void rejectsEpochZeroAndOverlongPauses() {
        assertThatIllegalArgumentException().isThrownBy(() -> new EpochRecord(0, A, 1, EpochRecord.Reason.FIRST_START));
        assertThatCode(() -> new Pause(0, 2 * Pause.MAX_NANOS, "x".repeat(Pause.MAX_NOTE_LENGTH)))
                .doesNotThrowAnyException();
        assertThatIllegalArgumentException().isThrownBy(() -> new Pause(0, 2 * Pause.MAX_NANOS + 1, ""));
        assertThatIllegalArgumentException().isThrownBy(() -> new Pause(0, 0, "x".repeat(Pause.MAX_NOTE_LENGTH + 1)));
    }

    @ParameterizedTest
    @CsvSource({"1, 9, false", "2, 4, false", "2, 5, false", "2, 6, true", "3, 1, true"})
    void ordersInSyncSetsByEpochAndThenBySerial(long epoch, long serial, boolean newer) {
        var other = new InSyncSet(2, 5, Position.NONE, List.of());

        assertThat(new InSyncSet(epoch, serial, Position.NONE, List.of()).isNewerThan(other))
                .isEqualTo(newer);
    }

    @ParameterizedTest
    @CsvSource({"true, 199, false", "true, 200, true", "false, 200, false"})
    void resignationIsLosslessOnlyIfPlannedAndFullyReplicated(boolean planned, long version, boolean lossless) {
        var resignation = new Resignation(1, A, new Position(1, 200), Optional.empty(), planned);

        assertThat(resignation.isLosslessFor(new Position(1, version))).isEqualTo(lossless);
    }
}
