package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;

/** Checks what else a real mfsmaster changes and sends when it gets the messages that the proxy makes up. */
@Tag("moosefs")
final class SyntheticMessagesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The inode of the first file in a new file system. */
    private static final int FILE = 2;

    /** LOOKUP_KEEPCACHE, and the offset of the flags in the reply to a lookup. */
    private static final int KEEP_CACHE = 0x400;

    private static final int LOOKUP_FLAGS_OFFSET = 44;

    /** Made before the sessions connect, because mfsmaster closes a connection after 10 s of silence. */
    private static final Packet UNLOCK = unlockThroughBystander();

    private RealMaster master;

    /** Has {@link #FILE} open. */
    private PacketChannel opener;

    private PacketChannel other;

    @BeforeEach
    void start(@TempDir Path home) throws Exception {
        master = RealMaster.startFresh(home);
        opener = newSession();
        other = newSession();
        assertThat(Messages.status(call(opener, ClientPackets.create(1, "file"))))
                .isEqualTo(Messages.OK);
    }

    @AfterEach
    void stop() throws IOException {
        opener.close();
        other.close();
        master.close();
    }

    @Test
    void unlockDoesNotDeclareThePageCacheOfItsConnectionCurrent() throws IOException {
        assertThat(mayKeepCache(other)).isFalse();

        call(other, UNLOCK);

        assertThat(mayKeepCache(other)).isFalse();
        call(other, shortestEndWithIndex(0));
        assertThat(mayKeepCache(other)).as("after a write of its own").isTrue();
    }

    @Test
    void endOfAReplacedChunkAnnouncesNeitherALengthNorAChunkOfTheFile() throws IOException {
        call(other, Messages.withoutNotification(shortestEndWithIndex(100)));

        opener.send(ClientPackets.read(1, FILE));
        List<Packet> received = receiveUpTo(opener, Messages.READ_CHUNK + 1);

        assertThat(ByteBuffer.wrap(received.getLast().payload()).getLong(5))
                .as("the length")
                .isEqualTo(100);
        assertThat(received)
                .noneMatch(message -> message.type() == Messages.LENGTH_HAS_CHANGED)
                .filteredOn(message -> message.type() == Messages.CHUNK_HAS_CHANGED)
                .allMatch(notification -> Messages.u32(notification, 8) > Integer.MAX_VALUE);
    }

    private static Packet unlockThroughBystander() {
        var scenario = new Scenario(Map.of((long) FILE, Set.of(1L)), Scenario.openWrite(CHUNK, FILE, false));
        Mount bystander = scenario.reconnect(2);
        scenario.now += Duration.ofSeconds(82).toNanos();
        scenario.registration(Scenario.FINISHED);
        return bystander.toMaster.getFirst();
    }

    /** MooseFS 3 accepts no offset and size. */
    private static Packet shortestEndWithIndex(long length) {
        ByteBuffer payload = ByteBuffer.allocate(29).putInt(1).putLong(CHUNK).putInt(FILE);
        return new Packet(
                Messages.WRITE_CHUNK_END, payload.putInt(0).putLong(length).array());
    }

    private static boolean mayKeepCache(PacketChannel mount) throws IOException {
        Packet reply = call(mount, ClientPackets.lookup(1, "file"));
        return (ByteBuffer.wrap(reply.payload()).getShort(LOOKUP_FLAGS_OFFSET) & KEEP_CACHE) != 0;
    }

    private static Packet call(PacketChannel mount, Packet request) throws IOException {
        mount.send(request);
        return receiveUpTo(mount, request.type() + 1).getLast();
    }

    private static List<Packet> receiveUpTo(PacketChannel mount, int type) throws IOException {
        List<Packet> received = new ArrayList<>();
        while (received.isEmpty() || received.getLast().type() != type) {
            received.add(mount.receive(TIMEOUT).orElseThrow());
        }
        return received;
    }

    private PacketChannel newSession() throws IOException {
        PacketChannel mount = PacketChannel.connect(master.clients(), TIMEOUT, 1_000);
        ByteBuffer register = ByteBuffer.allocate(81)
                .put(ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII))
                .put((byte) ClientPackets.NEW_SESSION)
                .putInt(new MooseVersion(4, 57, 5).toWire());
        byte[] root = {'/', 0};
        call(
                mount,
                new Packet(
                        Messages.REGISTER,
                        register.putInt(2).put(root).putInt(2).put(root).array()));
        return mount;
    }
}
