package org.mfsha.moosefs.recovery.commands;

import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.wire.Packet;

/** Tests when {@code RecoveryPolicy} erases a chunk that was logged, but that no chunkserver has created. */
final class UncreatedChunkTest {
    private static final Packet WRITE = ClientPackets.write(1, FILE);
    private static final int CHUNK_LOST = 8;
    private static final int CHUNKSERVER_ABSENT = 43;
    private static final Packet ERASE = new Packet(
            466,
            ByteBuffer.allocate(21)
                    .put(packet(466, FILE, 0, 1, 0).payload())
                    .put((byte) 1)
                    .array());

    private Scenario scenario;
    private Mount mount;

    private static Packet packet(int type, int... fields) {
        var payload = ByteBuffer.allocate(4 + 4 * fields.length).putInt(1);
        Arrays.stream(fields).forEach(payload::putInt);
        return new Packet(type, payload.array());
    }

    private static Packet copies(long chunk, int count) {
        return new Packet(
                441,
                ByteBuffer.allocate(16 + 7 * count).putInt(1).putLong(chunk).array());
    }

    /** Starts with the locks expired, as the proxy's own unlocking has its own tests. */
    private void inherit(int chunks, boolean empty, boolean changelogComplete, Set<Long> openers) {
        List<OpenWrite> writes = LongStream.range(0, chunks)
                .mapToObj(index -> new OpenWrite(
                        CHUNK + index, FILE, index, false, empty, 0, Duration.ZERO, Duration.ZERO, 0, Optional.empty()))
                .toList();
        var recent = List.of(new RecentWrite(CHUNK, FILE, 0));
        scenario = new Scenario(
                new InheritedState(writes, recent, openers, (_, _) -> true, UnansweredChanges.NONE, Map.of()),
                changelogComplete,
                Duration.ZERO);
        scenario.registration(Scenario.FINISHED);
        scenario.advance(100_000);
        mount = scenario.new Mount(1);
        mount.toClient.clear(); // Cache invalidations.
    }

    /** @param otherCopies the number of valid copies of a further chunk of the file; 0 if it has no such chunk */
    private void refuseWrite(int status, int major, int missing, int otherCopies, long chunk) {
        int[] chunksByCopies = new int[12];
        chunksByCopies[otherCopies] = 1;
        chunksByCopies[0] = missing;
        chunksByCopies[11] = 5; // Holes.
        mount.assertForwarded(WRITE);
        mount.masterSends(status(434, 1, status));
        mount.assertMasterReceived(packet(10));
        mount.masterSends(packet(11, major << 16));
        mount.assertMasterReceived(packet(440, FILE));
        mount.masterSends(packet(441, chunksByCopies));
        mount.assertMasterReceived(packet(440, FILE, 0));
        mount.masterSends(copies(chunk, 0));
    }

    private void assertErased(boolean erased) {
        mount.assertMasterReceived(erased ? new Packet[] {ERASE} : new Packet[0]);
    }

    @Test
    void erasesChunkWithMooseFs3AndRetriesTheWrite() {
        inherit(1, true, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, 3, 1, 0, CHUNK);
        mount.assertMasterReceived(packet(466, FILE, 0, 0));
        mount.masterSends(packet(467, 0, 1, 0));

        scenario.advance(160);
        mount.assertMasterReceived(WRITE);
    }

    @ParameterizedTest
    @CsvSource({
        "true,4,1,0,0,true",
        "false,4,1,0,0,false",
        "true,5,1,0,0,false",
        "true,4,2,0,0,false",
        "true,4,1,1,0,false",
        "true,4,1,2,0,false",
        "true,4,1,10,0,false",
        "true,4,1,0,9,false"
    })
    void erasesAnEmptyChunkOnlyIfItsFileHasNoData(
            boolean empty, int major, int missing, int otherCopies, int otherId, boolean erased) {
        inherit(1, empty, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, major, missing, otherCopies, CHUNK + otherId);
        assertErased(erased);
    }

    @ParameterizedTest
    @CsvSource({"true,false,true", "false,false,false", "true,true,false"})
    void absentChunkserverRequiresThatNoSessionCanHaveWritten(boolean complete, boolean otherOpener, boolean erased) {
        inherit(1, true, complete, otherOpener ? Set.of(1L, 2L) : Set.of(1L));
        refuseWrite(CHUNKSERVER_ABSENT, 4, 1, 0, CHUNK);
        assertErased(erased);
    }

    @ParameterizedTest
    @CsvSource({"0,0,true", "2,0,false", "0,60000,true"})
    void everyMissingChunkMustBeEmptyHoweverLongTheQueriesTake(int copiesOfSecond, int delayMillis, boolean erased) {
        inherit(2, true, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, 4, 2, 0, CHUNK);
        mount.assertMasterReceived(packet(440, FILE, 1));
        scenario.advance(delayMillis);
        mount.masterSends(copies(CHUNK + 1, copiesOfSecond));
        assertErased(erased);
    }

    @Test
    void delaysTheEndOfAWriteToTheFileUntilTheRepairHasBeenExecuted() {
        inherit(1, true, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, 4, 1, 0, CHUNK);
        assertErased(true);
        Mount other = scenario.new Mount(2);
        Packet end = ClientPackets.writeEnd(1, FILE, CHUNK + 1);

        other.assertDelayed(end);
        other.assertForwarded(ClientPackets.writeEnd(2, FILE + 1, CHUNK + 2));
        scenario.advance(60_000);
        other.assertMasterReceived();

        mount.masterSends(packet(467, 0, 1, 0));
        scenario.advance(10);
        other.assertMasterReceived(end);
    }

    @Test
    void delaysNoEndOfAWriteOnceTheConnectionOfTheRepairHasClosed() {
        inherit(1, true, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, 4, 1, 0, CHUNK);

        scenario.policy.close(mount.client, scenario.now);

        scenario.new Mount(2).assertForwarded(ClientPackets.writeEnd(1, FILE, CHUNK + 1));
    }

    @Test
    void endOfAWriteDuringTheQueriesDoesNotWaitAndPreventsTheRepair() {
        inherit(2, true, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, 4, 2, 0, CHUNK);
        mount.assertMasterReceived(packet(440, FILE, 1));

        scenario.new Mount(2).assertForwarded(ClientPackets.writeEnd(1, FILE, CHUNK + 2));
        mount.masterSends(copies(CHUNK + 1, 0));

        assertErased(false);
    }

    @Test
    void keepsChunkWhoseWriteHasEnded() {
        inherit(1, true, true, Set.of(1L));
        mount.assertForwarded(ClientPackets.writeEnd(2, FILE, CHUNK));
        mount.assertDelivered(status(436, 2, 0));
        refuseWrite(CHUNK_LOST, 4, 1, 0, CHUNK);
        assertErased(false);
    }

    @Test
    void absentChunkserverMayHaveAChunkWhoseWriteTheMountHasYetToEnd() {
        inherit(2, true, true, Set.of(1L));
        refuseWrite(CHUNKSERVER_ABSENT, 4, 2, 0, CHUNK);
        mount.assertMasterReceived(packet(440, FILE, 1));
        mount.masterSends(copies(CHUNK + 1, 0));
        assertErased(false);
    }

    @Test
    void deliversErrorIfExportForbidsTheRepair() {
        inherit(1, true, true, Set.of(1L));
        refuseWrite(CHUNK_LOST, 4, 1, 0, CHUNK);
        assertErased(true);
        mount.masterSends(status(466, 1, 4));

        scenario.advance(160);
        mount.assertMasterReceived(WRITE);
        mount.assertDelivered(status(434, 1, CHUNK_LOST));
    }
}
