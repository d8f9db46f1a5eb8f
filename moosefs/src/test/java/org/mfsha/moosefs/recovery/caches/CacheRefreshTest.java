package org.mfsha.moosefs.recovery.caches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.flock;
import static org.mfsha.moosefs.recovery.ClientPackets.invalidation;
import static org.mfsha.moosefs.recovery.ClientPackets.lengthReply;
import static org.mfsha.moosefs.recovery.ClientPackets.posixLock;
import static org.mfsha.moosefs.recovery.ClientPackets.rangeInvalidation;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.READ;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;

/** Tests the invalidations that a reconnected mount gets, and the requests that wait for them. */
final class CacheRefreshTest {
    private static final long CHUNK_BYTES = 1L << 26;
    private static final int QUERY = -2;

    /** After a short outage, an interrupted call can hold a page for this long before its request arrives. */
    private static final int RESEND_MILLIS = 700;

    private static final MooseVersion WITH_RANGES = new MooseVersion(4, 40, 0);
    private static final MooseVersion WITHOUT_RANGES = new MooseVersion(4, 39, 9);

    private Scenario scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);

    /** Returns a late mount, for which the proxy is asking the master for the length of its only file. */
    private Mount returnLate(MooseVersion version) {
        scenario.startHandover();
        Mount mount = scenario.new Mount(new ClientSession(1, ClientPackets.RECONNECT, version, 0));
        mount.assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
        return mount;
    }

    private Mount returnToFileOf(long length, MooseVersion version) {
        Mount mount = returnLate(version);
        mount.masterSends(lengthReply(QUERY, length));
        return mount;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mountThatRegistersAfterAReloadGetsNoInvalidationWhileItMayBeStarting(boolean sendsRequest) {
        scenario.startHandover();
        scenario.policy.reloading(scenario.now);
        Mount mount = scenario.new Mount(new ClientSession(3, ClientPackets.NEW_SESSION, WITH_RANGES, 0));
        mount.assertMasterReceived(Messages.openFilesQuery(QUERY, 3));
        byte[] list = ByteBuffer.allocate(8).putInt(QUERY).putInt(FILE).array();
        mount.masterSends(new Packet(Packet.LIST_OPEN_FILES + 1, list));
        scenario.advance(1_500);
        mount.assertMasterReceived();

        if (sendsRequest) {
            mount.assertForwarded(writeEnd(1, FILE, CHUNK));
        }
        scenario.advance(sendsRequest ? 10 : 500);

        mount.assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
        mount.masterSends(lengthReply(QUERY, 1));
        mount.assertClientReceived(rangeInvalidation(FILE, 0));
    }

    /** Returns a late mount that has the inodes from 100 on open. */
    private Mount returnToManyFiles(int count) {
        scenario = new Scenario(
                LongStream.range(100, 100 + count).boxed().collect(Collectors.toMap(inode -> inode, _ -> Set.of(1L))));
        scenario.startHandover();
        return scenario.new Mount(1);
    }

    private Mount returnPromptlyAfterWritesTo(int chunks) {
        var recent = IntStream.range(0, chunks)
                .mapToObj(index -> new RecentWrite(CHUNK + index, FILE, index))
                .toList();
        var inherited =
                new InheritedState(List.of(), recent, Set.of(1L), (_, _) -> true, UnansweredChanges.NONE, Map.of());
        scenario = new Scenario(inherited, true, Duration.ZERO);
        return scenario.new Mount(1);
    }

    @Test
    void invalidatesRangesUpToFourChunksBeyondTheEnd() {
        returnToFileOf(28 * CHUNK_BYTES, WITH_RANGES).assertClientReceived(rangeInvalidation(FILE, 0));
        scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
        returnToFileOf(28 * CHUNK_BYTES + 1, WITH_RANGES)
                .assertClientReceived(rangeInvalidation(FILE, 0), rangeInvalidation(FILE, 32));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void invalidatesSingleChunksForAMountThatAcceptsNoRange(int chunks) {
        Mount mount = returnToFileOf(chunks * CHUNK_BYTES, WITHOUT_RANGES);

        mount.assertClientReceived(IntStream.range(0, chunks + 4)
                .mapToObj(index -> invalidation(FILE, index))
                .toArray(Packet[]::new));
    }

    @Test
    void sendsNothingElseUntilTheHandover() {
        Mount mount = returnToFileOf(1, WITH_RANGES);
        mount.assertClientReceived(rangeInvalidation(FILE, 0));

        scenario.advance(5_000);

        assertThat(mount.handedOver).isTrue();
        mount.assertClientReceived();
        mount.assertMasterReceived();
    }

    @Test
    void limitsTheQueriesInFlightAndKeepsNoCopyOfTheOpenFiles() {
        Mount mount = returnToManyFiles(10_000);

        assertThat(mount.toMaster).hasSize(CacheRefresh.MAX_QUERIES);
        assertThat(mount.retainedBytes()).isLessThan(10_000);
    }

    @Test
    void invalidatesEachOfManyFilesOnce() {
        Mount mount = returnToManyFiles(1_000);

        while (!mount.handedOver) {
            while (!mount.toMaster.isEmpty()) {
                mount.masterSends(lengthReply(Messages.id(mount.toMaster.removeFirst()), 1));
            }
            scenario.advance(10);
        }

        mount.assertClientReceived(IntStream.range(100, 1_100)
                .mapToObj(inode -> rangeInvalidation(inode, 0))
                .toArray(Packet[]::new));
    }

    @Test
    void invalidatesAHugeFileInPortionsAndOnlyUpToTheLimit() {
        Mount mount = returnToFileOf(1L << 56, WITHOUT_RANGES);
        assertThat(mount.toClient).hasSize(CacheRefresh.MAX_INVALIDATIONS_PER_TICK);

        scenario.advance(10);
        assertThat(mount.toClient).hasSize(2 * CacheRefresh.MAX_INVALIDATIONS_PER_TICK);

        scenario.advance(10_000);
        assertThat(mount.toClient).hasSize((int) CacheRefresh.MAX_INVALIDATIONS_PER_FILE);
        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void sendsRecentChunksInPortionsAndDelaysALockUntilTheLastOne() {
        Mount mount = returnPromptlyAfterWritesTo(1_000);
        assertThat(mount.toClient).hasSize(CacheRefresh.MAX_INVALIDATIONS_PER_TICK);
        mount.assertDelayed(flock(1, 4));

        scenario.advance(RESEND_MILLIS + 580);
        assertThat(mount.toClient).hasSize(1_000);
        mount.assertMasterReceived();

        scenario.advance(20);
        mount.assertMasterReceived(flock(1, 4));
    }

    static Stream<Packet> locks() {
        return Stream.of(flock(1, 1), flock(1, 4), posixLock(1, 1, 1));
    }

    @ParameterizedTest
    @MethodSource("locks")
    void delaysLocksUntilTheMountHasHadTimeToApplyTheInvalidation(Packet request) {
        Mount mount = returnLate(WITH_RANGES);
        mount.assertDelayed(request);
        scenario.advance(RESEND_MILLIS + 500);

        mount.masterSends(lengthReply(QUERY, 1));

        scenario.advance(100);
        mount.assertMasterReceived();
        scenario.advance(10);
        mount.assertMasterReceived(request);
    }

    static Stream<Packet> otherRequests() {
        return Stream.of(
                flock(1, 0), posixLock(1, 1, 0), write(1, FILE), writeEnd(1, FILE, CHUNK), truncate(1, FILE, 0, 0));
    }

    @ParameterizedTest
    @MethodSource("otherRequests")
    void delaysNoUnlockAndNoChangeOfData(Packet request) {
        scenario.advance(20_000);
        Mount mount = returnLate(WITH_RANGES);

        mount.clientSends(request);

        assertThat(mount.toMaster).map(Messages::id).containsExactly(1);
    }

    @Test
    void delaysTheLockOfAPromptMountForAtMostTwoSecondsWhileAReadBlocksItsInvalidation() {
        Mount mount = returnPromptlyAfterWritesTo(1);
        mount.assertForwarded(read(1, FILE));
        mount.assertDelayed(flock(2, 4));

        scenario.advance(1_990);
        mount.assertMasterReceived();
        scenario.advance(10);
        mount.assertMasterReceived(flock(2, 4));
    }

    @Test
    void delaysALockUntilAllOpenFilesAreInvalidated() {
        Mount mount = returnToManyFiles(100);
        scenario.advance(RESEND_MILLIS);
        mount.clientSends(flock(1, 4));

        while (mount.toMaster.getFirst().type() == Messages.GETATTR) {
            mount.masterSends(lengthReply(Messages.id(mount.toMaster.removeFirst()), 1));
            scenario.advance(mount.toMaster.isEmpty() ? 200 : 10);
        }

        assertThat(mount.toClient).hasSize(100);
        mount.assertMasterReceived(flock(1, 4));
    }

    @Test
    void startsAgainIfTheConnectionEnds() {
        scenario.policy.close(returnToFileOf(1, WITH_RANGES).client, scenario.now);
        scenario.advance(20_000);

        scenario.new Mount(1).assertMasterReceived(Messages.attributesQuery(QUERY, FILE));
    }

    @Test
    void handsOverWithoutAnInvalidationIfTheFileIsGone() {
        Mount mount = returnLate(WITH_RANGES);

        mount.masterSends(status(Messages.GETATTR, QUERY, 3)); // ENOENT
        scenario.advance(5_000);

        mount.assertClientReceived();
        assertThat(mount.handedOver).isTrue();
    }

    @Test
    void givesAHoleAnUnreachableLocationIfTheMountGetsInvalidations() {
        Mount mount = returnLate(WITH_RANGES);
        Packet hole = chunkLocationReply(READ, 1, 0, 0);
        mount.assertForwarded(read(1, FILE));

        mount.masterSends(hole);

        var loopbackPortZero = ByteBuffer.allocate(39).put(hole.payload()).put(new byte[] {127, 0, 0, 1});
        mount.assertClientReceived(new Packet(hole.type(), loopbackPortZero.array()));
        mount.assertForwarded(read(1, FILE));
        mount.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 2));
    }

    @Test
    void leavesAHoleUnchangedIfTheMountGetsNoInvalidation() {
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(read(1, FILE));

        mount.assertDelivered(chunkLocationReply(READ, 1, 0, 0));
    }

    @Test
    void tickOnlyOffersTheInvalidationsOfAConnection() {
        var late = new Scenario(Map.of(1L, Set.of(1L)));
        late.startHandover();
        List<Packet> sent = new ArrayList<>();
        List<LongConsumer> offered = new ArrayList<>();
        var endpoint = new Client.Endpoint() {
            @Override
            public void toMaster(Packet packet) {}

            @Override
            public void toClient(Packet packet) {
                sent.add(packet);
            }

            @Override
            public void handOver() {}

            @Override
            public void offer(LongConsumer work, long now) {
                offered.add(work);
            }
        };
        var session = new ClientSession(1, ClientPackets.RECONNECT, new MooseVersion(4, 59, 2), 0);
        Client client = late.policy.open(endpoint, session, late.now);
        late.policy.onReply(client, ClientPackets.lengthReply(Client.UNLOCK_ID - 1, 1L << 50), late.now);
        sent.clear();

        late.advance(100);

        assertThat(sent).isEmpty();
        offered.getLast().accept(late.now);
        assertThat(sent).hasSize(CacheRefresh.MAX_INVALIDATIONS_PER_TICK);
    }
}
