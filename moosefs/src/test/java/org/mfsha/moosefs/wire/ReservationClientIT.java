package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;

/** Reads and restores the append reservations of a real mfsmaster. */
@Tag("moosefs")
final class ReservationClientIT implements ReservationClient.Access {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int FIRST_FILE = 2;

    private RealMaster master;

    @BeforeEach
    void start(@TempDir Path home) throws Exception {
        master = RealMaster.startFresh(home);
    }

    @AfterEach
    void stop() throws IOException {
        master.close();
    }

    @Test
    void restoresTheReservationOfADisconnectedSessionOnlyOnce() throws Exception {
        long session = createFiles("a", 2_500);
        AppendReservations before = client().read();
        assertThat(before.files()).containsExactly(new Reserved(FIRST_FILE, 0, 32));
        assertThat(before.sessions()).containsExactly(session);
        master.stop();
        master.start();

        client().restore(before);

        assertThat(client().read()).isEqualTo(before);
        assertThatThrownBy(() -> client().restore(before)).hasMessageContaining("no longer ends at offset 0");
    }

    @Test
    void omitsASessionWhoseOpenFilesExceedTheLimit() throws Exception {
        createFiles("a", AppendReservations.MAX_FILES / 2 + 1);
        long smaller = createFiles("b", AppendReservations.MAX_FILES / 2);

        assertThat(client().read().sessions()).containsExactly(smaller);
    }

    @Test
    void claimsNoSessionIfTheMasterHangs() throws Exception {
        createFiles("a", 1);
        master.signal("STOP");
        try {
            assertThat(new ReservationClient(this, Duration.ofMillis(100)).read())
                    .isEqualTo(AppendReservations.UNKNOWN);
        } finally {
            master.signal("CONT");
        }
    }

    private ReservationClient client() {
        return new ReservationClient(this, TIMEOUT);
    }

    /** Returns a new session that has created and opened files, and has reserved 32 bytes in the very first file. */
    private long createFiles(String prefix, int count) throws IOException {
        try (PacketChannel mount = PacketChannel.connect(master.clients(), TIMEOUT, 1_000)) {
            ByteBuffer register = ByteBuffer.allocate(81)
                    .put(ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII))
                    .put((byte) 2) // NEWSESSION
                    .putInt(new MooseVersion(4, 57, 5).toWire());
            byte[] root = {'/', 0};
            mount.send(new Packet(
                    400, register.putInt(2).put(root).putInt(2).put(root).array()));
            long session = ByteBuffer.wrap(mount.expect(401, TIMEOUT).payload()).getInt(4);
            mount.sendAll(
                    IntStream.range(0, count).mapToObj(i -> create(prefix + i)).toList());
            for (int i = 0; i < count; i++) {
                assertThat(mount.expect(483, TIMEOUT).payload().length).isGreaterThan(5);
                if (i % 100 == 0) {
                    mount.send(Packet.empty(Packet.NOP)); // mfsmaster closes a connection after 10 s of silence.
                }
            }
            mount.send(ReservationClient.reserve(FIRST_FILE, 32));
            mount.expect(465, TIMEOUT);
            return session;
        }
    }

    private static Packet create(String name) {
        ByteBuffer payload = ByteBuffer.allocate(25 + name.length()).putInt(1).putInt(1);
        payload.put((byte) name.length()).put(name.getBytes(StandardCharsets.US_ASCII));
        return new Packet(482, payload.putInt(0).putInt(0).putInt(1).putInt(0).array());
    }

    @Override
    public PacketChannel.Connection connectAs(Inet4Address source, Duration timeout) throws IOException {
        var socket = new Socket(master.clients().getAddress(), master.clients().getPort(), source, 0);
        socket.setTcpNoDelay(true);
        return new TcpConnection(socket);
    }

    @Override
    public void muteClients() {
        // No client is connected.
    }
}
