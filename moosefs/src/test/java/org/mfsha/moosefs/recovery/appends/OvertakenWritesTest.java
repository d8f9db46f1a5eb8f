package org.mfsha.moosefs.recovery.appends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.wire.Packet;

/**
 * Tests the appends that stop waiting for an absent mount. Session 1 has eight files open, each with a locked chunk
 * whose id is that of the inode. Session 1 is absent, and session 2 appends.
 */
final class OvertakenWritesTest {
    private static final int FILES = 8;
    private static final int FIRST = 11;
    private static final int EIO = 22;

    private final Scenario scenario = lockedFiles(Set.of(1L));
    private final Mount appender = scenario.reconnect(2);

    private static Scenario lockedFiles(Set<Long> openers) {
        return new Scenario(
                inodes().boxed().collect(Collectors.toMap(inode -> inode, _ -> openers)),
                inodes().mapToObj(inode -> Scenario.openWrite(inode, inode, false))
                        .toArray(OpenWrite[]::new));
    }

    private static LongStream inodes() {
        return LongStream.range(FIRST, FIRST + FILES);
    }

    private void append(int files) {
        IntStream.range(FIRST, FIRST + files).forEach(inode -> appender.assertDelayed(reserve(inode, inode)));
    }

    private void overtakeFirstFile() {
        scenario.registration(Scenario.FINISHED);
        append(FILES);
        scenario.advance(2_990);
        appender.assertMasterReceived();
        scenario.advance(10);
        appender.assertMasterReceived(reserve(FIRST, FIRST));
        appender.assertDelivered(status(464, FIRST, 0));
    }

    private static void assertFails(Mount mount, Packet request) {
        mount.assertDelayed(request);
        mount.assertClientReceived(status(request.type(), Messages.id(request), EIO));
    }

    @Test
    void admitsOnlyTheAppendsThatWouldBlockTheMountAndReportsThem() {
        overtakeFirstFile();

        appender.assertForwarded(reserve(FIRST, FIRST));
        scenario.advance(11_000);
        appender.assertMasterReceived();
        assertThat(scenario.policy.appendRisks(scenario.now).inodes()).containsExactly((long) FIRST);
    }

    @Test
    void admitsTheOtherAppendsWhenTheAbsentMountHasTimedOutAndFailsItsOlderWrites() {
        append(1);
        scenario.advance(14_990);
        appender.assertMasterReceived();

        scenario.advance(10);

        appender.assertMasterReceived(reserve(FIRST, FIRST));
        assertThat(scenario.policy.appendRisks(scenario.now).inodes()).containsExactly((long) FIRST);
        assertFails(scenario.reconnect(1), writeEnd(1, FIRST, FIRST));
    }

    @Test
    void keepsWaitingWhileAConnectedMountMayStillBeWriting() {
        Scenario shared = lockedFiles(Set.of(1L, 2L));
        shared.registration(Scenario.FINISHED);
        Mount owner = shared.reconnect(2);
        IntStream.range(FIRST, FIRST + FILES).forEach(inode -> owner.assertDelayed(reserve(inode, inode)));

        shared.advance(70_000);

        owner.assertMasterReceived();
        owner.assertForwarded(writeEnd(1, FIRST, FIRST));
    }

    @Test
    void keepsWaitingForAMountThatHasReconnected() {
        scenario.reconnect(1);
        append(FILES);

        scenario.advance(70_000);

        appender.assertMasterReceived();
    }

    static Stream<Packet> olderWrites() {
        return Stream.of(write(1, FIRST), write(1, FIRST, 2), writeEnd(1, FIRST, FIRST));
    }

    @ParameterizedTest
    @MethodSource("olderWrites")
    void failsOlderWriteOfTheReturningMountOnlyInTheOvertakenFile(Packet request) {
        overtakeFirstFile();
        Mount late = scenario.reconnect(1);

        assertFails(late, request);
        late.assertForwarded(writeEnd(2, FIRST + 1, FIRST + 1));
    }

    @Test
    void failsTheEndOfAStalledWriteOfTheReturningMount() {
        overtakeFirstFile();
        Mount late = scenario.reconnect(1);
        scenario.advance(30_000);

        assertFails(late, writeEnd(1, FIRST, FIRST));
    }

    @Test
    void failsTheRetryOfAMountThatIgnoresTheErrorForTheEndOfItsWrite() {
        overtakeFirstFile();
        Mount late = scenario.reconnect(1);
        assertFails(late, writeEnd(1, FIRST, FIRST, 0, 0));

        scenario.advance(10_000);

        assertFails(late, write(1, FIRST));
    }

    @Test
    void admitsNewAppendOfTheReturningMountOnlyWhenItsWriteWillSucceed() {
        overtakeFirstFile();
        Mount late = scenario.reconnect(1);
        late.assertDelayed(reserve(1, FIRST));

        scenario.advance(2_000);

        late.assertMasterReceived(reserve(1, FIRST));
        late.clientSends(write(2, FIRST));
        late.assertMasterReceived(write(2, FIRST, 2));
        late.assertDelivered(chunkLocationReply(WRITE, 2, FIRST, 2));
        late.assertForwarded(writeEnd(2, FIRST, FIRST));
    }

    /** Taking a lock over shortens the wait for its owner, whose write must fail nevertheless. */
    @Test
    void doesNotRecoverUntilTheOvertakenOwnerHasCertainlyAbortedItsWrite() {
        overtakeFirstFile();
        inodes().forEach(inode -> {
            appender.clientSends(write(1, (int) inode));
            appender.masterSends(chunkLocationReply(WRITE, 1, inode, 2));
            appender.clientSends(writeEnd(1, (int) inode, inode));
            appender.masterSends(status(436, 1, 0));
        });

        scenario.advance(77_000);
        assertThat(scenario.policy.pendingWork(scenario.now))
                .containsExactly("the writes of an absent mount to time out");
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();
        scenario.advance(1_000);
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void failsOlderWriteOfAMountThatReturnsAfterItsTimeout() {
        var single = new Scenario(Map.of((long) FIRST, Set.of(1L, 2L)));
        single.reconnect(2).assertDelayed(reserve(1, FIRST));
        single.advance(15_000);

        assertFails(single.reconnect(1), write(1, FIRST));
    }
}
