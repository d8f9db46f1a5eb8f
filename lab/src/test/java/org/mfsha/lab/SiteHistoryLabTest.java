package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.Packet;

/** Compares each state of a {@link SiteHistory} with the replies of mfsmaster and with the disks. */
@RequiresLab
@Tag("long")
@Timeout(400)
class SiteHistoryLabTest {
    private static final List<String> OLD = List.of(SiteHistory.DIRECTORY);

    /** The matrix has a row for each goal and a column for each number of copies (chunk_store_chunkcounters). */
    private static final int MATRIX_SIZE = 11;

    private static Cluster start(Layout layout, SmallSite site) throws Exception {
        Cluster cluster = Cluster.start(
                Cluster.spec().withHosts(layout.candidates(), layout.witnesses(), 0, 1),
                prepared -> site.prepare(prepared.lab()));
        try {
            site.complete(cluster.lab());
            return cluster;
        } catch (Exception e) {
            cluster.close();
            throw e;
        }
    }

    @Test
    void pairHasAllStatesBeforeAndAfterSwitchover() throws Exception {
        try (Cluster cluster = start(Layout.PAIR, new SmallSite(2, 1, true, false, 0, SiteHistory.ALL))) {
            Lab lab = cluster.lab();
            assertPairHasAllStates(lab);

            long epoch = cluster.leader().epoch();
            lab.switchover(Optional.empty());
            cluster.awaitLeaderAbove(epoch);
            RecoveryWait.awaitSteadyState(lab, Cluster.TIMEOUT);
            RecoveryWait.awaitAgent(lab, Cluster.TIMEOUT);
            assertPairHasAllStates(lab);
        }
    }

    private static void assertPairHasAllStates(Lab lab) throws Exception {
        assertDrained(lab);
        assertOnlyOneChunkIsLost(lab);
        assertThat(countChunks(lab, 1, 1)).isEqualTo(MixedGoals.FILES_PER_GOAL);
        assertThat(countChunks(lab, 3, 2)).isEqualTo(MixedGoals.FILES_PER_GOAL);
    }

    @Test
    void trioHasAllStatesAndFurtherLossIsDefect() throws Exception {
        try (Cluster cluster = start(Layout.TRIO, new SmallSite(2, 1, false, false, 0, SiteHistory.ALL))) {
            Lab lab = cluster.lab();
            assertDrained(lab);
            assertOnlyOneChunkIsLost(lab);
            assertThat(countChunks(lab, 3, 3)).isEqualTo(MixedGoals.FILES_PER_GOAL);

            Path mount = lab.mount("client1");
            MixedGoals.createImageDirectory(lab, mount.resolve("images"));
            assertThat(chunk(lab, Files.writeString(mount.resolve("images/new"), "data"))
                            .stored())
                    .hasSize(3);
            assertThat(chunk(lab, Files.writeString(mount.resolve("new"), "data"))
                            .stored())
                    .hasSize(2);

            // The same state is a defect in any other chunk than the recorded one.
            StoredChunk other = chunk(lab, mount.resolve("old/goal2/file0"));
            Files.writeString(lab.spec().directory().resolve("lost-chunk"), other.name());
            assertThat(StoredChunk.findDefects(lab, OLD, Duration.ZERO))
                    .singleElement()
                    .asString()
                    .contains(LostChunk.FILE, "has no valid copy");
        }
    }

    /** An entry of the list has {@code used:64 total:64 chunks:32} for regular and then for marked disks (csdb.c). */
    private static void assertDrained(Lab lab) throws Exception {
        Host host = lab.host(DrainedChunkserver.HOST);
        ByteBuffer list = request(lab, Packet.CSERV_LIST);
        int entryBytes = list.limit() % 73 == 0 ? 73 : 69; // Newer versions add a second address.
        int spaceOffset = entryBytes - 57;
        byte[] address = InetAddress.ofLiteral(host.address()).getAddress();
        ByteBuffer entry = Stream.iterate(0, at -> at < list.limit(), at -> at + entryBytes)
                .filter(at -> list.slice(at + 4, 4).equals(ByteBuffer.wrap(address)))
                .map(at -> list.slice(at, entryBytes))
                .findFirst()
                .orElseThrow();
        assertThat(entry.get(0) & 1)
                .as("the flag for a disconnected chunkserver")
                .isZero();
        assertThat(entry.getLong(spaceOffset + 8)).as("regular space").isZero();
        assertThat(entry.getLong(spaceOffset + 28)).as("marked space").isPositive();

        try (Stream<Path> files = Files.list(lab.mount("client1").resolve("old/drained"))) {
            List<StoredChunk> chunks =
                    StoredChunk.of(lab, files.map(Path::toString).toList());
            String endpoint = new ChunkserverInstance(host, 1).endpoint();
            assertThat(chunks)
                    .allSatisfy(chunk -> assertThat(chunk.listed()).hasSize(2).doesNotContain(endpoint))
                    .anySatisfy(chunk -> assertThat(chunk.stored()).containsKey(endpoint));
        }
    }

    private static void assertOnlyOneChunkIsLost(Lab lab) throws Exception {
        ChunkProgress progress = lab.queryMaster(Cluster.TIMEOUT, MasterProbe::chunkProgress);
        assertThat(progress.missingChunks()).isOne();
        assertThat(countChunks(lab, 2, 0)).isOne();
        assertThat(progress.expectedCopies() - progress.registeredCopies()).isEqualTo(SiteHistory.absentCopies(lab));
        StoredChunk lost = chunk(lab, lab.mount("client1").resolve(LostChunk.FILE));
        assertThat(LostChunk.of(lab)).contains(lost.name());
        assertThat(lost.listed()).isEmpty();
        assertThat(lost.stored()).isEmpty();
        assertThat(StoredChunk.findDefects(lab, OLD, Duration.ZERO)).isEmpty();
    }

    private static StoredChunk chunk(Lab lab, Path file) throws Exception {
        return StoredChunk.of(lab, List.of(file.toString())).getFirst();
    }

    /** The reply starts with a byte of flags, and then has the matrix of all copies (matoclserv_chunks_matrix). */
    private static int countChunks(Lab lab, int goal, int copies) throws Exception {
        return request(lab, Packet.CHUNKS_MATRIX).getInt(1 + Integer.BYTES * (goal * MATRIX_SIZE + copies));
    }

    /** Returns the raw reply, because {@link MasterProbe} does not decode the fields that these tests need. */
    private static ByteBuffer request(Lab lab, int type) throws IOException, InterruptedException {
        int timeoutMillis = (int) Cluster.TIMEOUT.toMillis();
        return lab.host("client1").namespace().call(() -> {
            try (var socket = new Socket()) {
                socket.connect(
                        new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients()), timeoutMillis);
                socket.setSoTimeout(timeoutMillis);
                socket.getOutputStream()
                        .write(ByteBuffer.allocate(8).putInt(type).array());
                var in = new DataInputStream(socket.getInputStream());
                int replyType = in.readInt();
                byte[] payload = in.readNBytes(in.readInt());
                assertThat(replyType).isEqualTo(type + 1);
                return ByteBuffer.wrap(payload);
            }
        });
    }
}
