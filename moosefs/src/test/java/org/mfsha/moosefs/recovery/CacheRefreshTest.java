package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.checkReply;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.flock;
import static org.mfsha.moosefs.recovery.ClientPackets.lengthChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.lengthReply;
import static org.mfsha.moosefs.recovery.ClientPackets.posixLock;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.RecentChanges;
import org.mfsha.moosefs.wire.Packet;

/** Tests the complete invalidation of a late mount's files, and the requests that wait for invalidations. */
final class CacheRefreshTest {
    private static final long CHUNK_BYTES = 1L << 26;
    private static final int QUERY = -2;

    private Scenario scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);

    private Mount returnToFileOf(long length) {
        scenario.startHandover();
        Mount mount = scenario.new Mount(1);
        mount.assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
        mount.masterSends(lengthReply(QUERY, length));
        return mount;
    }

    /** Returns the mount when it has applied the invalidation of its only chunk, and may still resend requests. */
    private Mount returnAndInvalidate() {
        Mount mount = returnToFileOf(1);
        mount.assertMasterReceived(query(0));
        mount.masterSends(checkReply(QUERY, CHUNK));
        mount.assertClientReceived(chunkChanged(FILE, 0, 0, 0));
        scenario.advance(110);
        mount.assertMasterReceived();
        return mount;
    }

    private static void answerLengthQuery(Mount mount, int id, long length) {
        mount.assertMasterReceived(Messages.attributesQuery(id, FILE));
        mount.masterSends(lengthReply(id, length));
        mount.assertClientReceived(lengthChanged(FILE, length));
    }

    private static Packet query(int index) {
        return Messages.chunkQuery(QUERY - index, new Slot(FILE, index));
    }

    @Test
    void invalidatesEachChunkAndHoleBeforeTheHandover() {
        Mount mount = returnToFileOf(CHUNK_BYTES + 1);
        mount.assertMasterReceived(query(0), query(1));
        scenario.advance(5_000);
        answerLengthQuery(mount, QUERY - 2, CHUNK_BYTES + 1);
        scenario.advance(110);

        mount.masterSends(checkReply(QUERY, CHUNK));
        mount.masterSends(status(440, QUERY - 1, Messages.NOCHUNK));

        mount.assertClientReceived(chunkChanged(FILE, 0, 0, 0), Messages.invalidation(new Slot(FILE, 1), 0));
        scenario.advance(100);
        assertThat(mount.handedOver).isFalse();
        scenario.advance(10);
        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void invalidatesAnEmptyFileSoThatTheKernelAsksForItsLength() {
        returnToFileOf(0).assertMasterReceived(query(0));
    }

    @Test
    void limitsTheQueriesInFlight() {
        assertThat(returnToFileOf(1_000 * CHUNK_BYTES).toMaster).hasSize(CacheRefresh.MAX_QUERIES);
    }

    @Test
    void invalidatesAHugeFileWithOneMessage() {
        long length = CacheRefresh.MAX_CHUNKS * CHUNK_BYTES + 1;
        Mount mount = returnToFileOf(length);

        mount.masterSends(checkReply(QUERY, CHUNK));

        mount.assertMasterReceived(query(0));
        mount.assertClientReceived(chunkChanged(FILE, 0, length, 1));
    }

    static Stream<Packet> locks() {
        return Stream.of(flock(1, 1), flock(1, 4), posixLock(1, 1, 1));
    }

    static Stream<Packet> writes() {
        return Stream.of(write(1, FILE), writeEnd(1, FILE, CHUNK));
    }

    @ParameterizedTest
    @MethodSource("locks")
    void delaysLocksUntilTheMountHasHadTimeToApplyTheInvalidation(Packet request) {
        Mount mount = returnToFileOf(1);
        mount.assertMasterReceived(query(0));
        mount.clientSends(request);
        answerLengthQuery(mount, QUERY - 1, 1);
        scenario.advance(110);

        mount.masterSends(checkReply(QUERY, CHUNK));

        assertForwardedWhenApplied(mount);
    }

    @ParameterizedTest
    @MethodSource("writes")
    void delaysWritesUntilTheMountHasHadTimeToApplyTheInvalidation(Packet request) {
        Mount mount = returnToFileOf(1);
        mount.assertMasterReceived(query(0));
        mount.assertDelayed(request);

        mount.masterSends(checkReply(QUERY, CHUNK));

        assertForwardedWhenApplied(mount);
    }

    private void assertForwardedWhenApplied(Mount mount) {
        scenario.advance(100);
        mount.assertMasterReceived();
        scenario.advance(10);
        assertThat(mount.toMaster).map(Messages::id).containsExactly(1);
    }

    @Test
    void delaysNoUnlockAndNoOtherFile() {
        Mount mount = returnToFileOf(1);
        mount.assertMasterReceived(query(0));

        mount.assertForwarded(flock(1, 0));
        mount.assertForwarded(posixLock(2, 1, 0));
        mount.assertForwarded(write(3, FILE + 1));
    }

    @Test
    void delaysTheLockOfAPromptMountForAtMostTwoSecondsWhileAReadBlocksItsInvalidation() {
        var recent = List.of(new RecentWrite(CHUNK, FILE, 0));
        var inherited = new InheritedState(
                List.of(), recent, Set.of(1L), (_, _) -> true, Map.of(), RecentChanges.NONE, Map.of());
        scenario = new Scenario(inherited, true, Duration.ZERO);
        Mount mount = scenario.new Mount(1);
        mount.assertForwarded(read(1, FILE));
        mount.assertDelayed(flock(2, 4));

        scenario.advance(1_990);
        mount.assertMasterReceived();
        scenario.advance(10);
        mount.assertMasterReceived(flock(2, 4));
    }

    @Test
    void invalidatesTheFileOfAWaitingLockNext() {
        scenario = new Scenario(
                LongStream.range(2, 1_000).boxed().collect(Collectors.toMap(inode -> inode, _ -> Set.of(1L))));
        scenario.startHandover();
        Mount mount = scenario.new Mount(1);
        mount.toMaster.clear();
        mount.assertDelayed(flock(1, 4));

        mount.masterSends(lengthReply(QUERY, 1));
        answerLengthQuery(mount, QUERY, 1);

        mount.assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
        mount.masterSends(lengthReply(QUERY, 1));
        mount.assertMasterReceived(query(0));
    }

    @Test
    void startsAgainIfTheConnectionEnds() {
        scenario.policy.close(returnToFileOf(1).client, scenario.now);
        scenario.advance(20_000);

        scenario.new Mount(1).assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
    }

    @Test
    void sendsTheCurrentLengthAfterTheResendTimeAndBeforeTheHandover() {
        Mount mount = returnAndInvalidate();
        scenario.advance(5_000);

        answerLengthQuery(mount, QUERY, 7);

        scenario.advance(100);
        assertThat(mount.handedOver).isFalse();
        scenario.advance(10);
        assertThat(mount.handedOver).isTrue();
    }

    @ParameterizedTest
    @MethodSource("locks")
    void sendsTheLengthBeforeALockAndOnlyOnce(Packet request) {
        Mount mount = returnAndInvalidate();

        mount.clientSends(request);

        answerLengthQuery(mount, QUERY, 7);
        assertForwardedWhenApplied(mount);
        scenario.advance(5_000);
        mount.assertMasterReceived(request);
    }

    @ParameterizedTest
    @MethodSource("writes")
    void asksForNoLengthOfAFileThatTheMountWrites(Packet request) {
        Mount mount = returnAndInvalidate();

        mount.clientSends(request);
        mount.clientSends(flock(2, 4));
        scenario.advance(5_000);

        assertThat(mount.toMaster).map(Messages::id).containsExactly(1, 2);
        mount.assertClientReceived();
    }

    @Test
    void sendsNoLengthIfAWriteStartsDuringTheQuery() {
        Mount mount = returnAndInvalidate();
        scenario.advance(5_000);
        mount.assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
        mount.assertDelayed(write(1, FILE));

        mount.masterSends(lengthReply(QUERY, 1));
        scenario.advance(10);

        mount.assertClientReceived();
        mount.assertMasterReceived(write(1, FILE));
    }

    @Test
    void handsOverWithoutALengthIfTheFileIsGone() {
        Mount mount = returnAndInvalidate();
        scenario.advance(5_000);

        mount.masterSends(status(mount.toMaster.removeFirst().type(), QUERY, 3)); // ENOENT
        scenario.advance(10);

        mount.assertClientReceived();
        assertThat(mount.handedOver).isTrue();
    }
}
