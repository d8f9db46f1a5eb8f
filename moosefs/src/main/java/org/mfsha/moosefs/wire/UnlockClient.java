package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;

/**
 * Unlocks chunks in place of their writers. Any writable session can do that, because mfsmaster does not check who ends
 * a write (filesystem.c, fs_writeend; 3.0.117 and 4.59.2). Not thread-safe.
 *
 * <p>Each request has the type of a keep-alive. The interposer turns it into {@code WRITE_CHUNK_END} only if the given
 * session holds the lock when mfsmaster reads it ({@code native/interposer/locks.c}).
 */
public final class UnlockClient implements AutoCloseable {
    /** Identifies the session in mfsmaster's lists. No mount has this name, because it is not an absolute path. */
    static final String MOUNT_POINT = "mfsha: release of chunk locks";

    private static final int MAX_PAYLOAD_BYTES = 65_536;

    /** The inode and the length stay 0, so mfsmaster changes no file and notifies no mount. */
    private static final int UNLOCK_BYTES = 24;

    /** mfsmaster reads a batch in one call, which the interposer requires. */
    private static final int BATCH_REQUESTS = 200;

    private final PacketChannel channel;
    private final RootSession session;

    private UnlockClient(PacketChannel channel, RootSession session) {
        this.channel = channel;
        this.session = session;
    }

    /**
     * Creates a session. Closes the connection if that fails.
     *
     * @param connection one that the interposer has made for the agent, from an address that may write to the directory
     * @param passwordDigest the MD5 digest of that export's password, in hexadecimal digits
     * @param timeout for each reply
     */
    public static UnlockClient open(
            PacketChannel.Connection connection,
            MooseVersion master,
            String directory,
            Optional<String> passwordDigest,
            Duration timeout)
            throws IOException {
        var channel = new PacketChannel(connection, MAX_PAYLOAD_BYTES);
        return new UnlockClient(
                channel, RootSession.open(channel, master, MOUNT_POINT, directory, passwordDigest, timeout));
    }

    /**
     * Returns when mfsmaster has executed or ignored each unlock.
     *
     * @param holders by chunk, the session whose lock is to be released
     */
    public void unlock(Map<Long, Long> holders) throws IOException {
        for (List<Packet> unlocks : holders.entrySet().stream()
                .map(lock -> request(lock.getKey(), lock.getValue()))
                .gather(Gatherers.windowFixed(BATCH_REQUESTS))
                .toList()) {
            List<Packet> batch = new ArrayList<>(unlocks);
            batch.add(Packet.empty(Packet.INFO)); // An ignored unlock has no reply.
            channel.sendAll(batch);
            var _ = session.receive(Packet.INFO);
        }
    }

    private static Packet request(long chunk, long holder) {
        return new Packet(
                Packet.NOP,
                ByteBuffer.allocate(UNLOCK_BYTES)
                        .putInt((int) holder)
                        .putLong(chunk)
                        .array());
    }

    /** Ends the session, and closes the connection. */
    @Override
    public void close() throws IOException {
        session.close();
    }
}
