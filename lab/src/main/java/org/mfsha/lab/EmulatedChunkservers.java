package org.mfsha.lab;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Emulates more chunkservers than fit into memory; a real one takes 140 MB. Each registers 1,000 chunks that belong
 * to no file, and reports a full disk, so that it gets no others. It has no port for clients. It reconnects on whole
 * seconds, as with {@code MASTER_RECONNECTION_DELAY = 1} (masterconn.c, 4.59.2). Thread-safe.
 */
public final class EmulatedChunkservers implements AutoCloseable {
    private static final int NOP = 0;
    private static final int REGISTER = 100;
    private static final int CURRENT_LOAD = 103;
    private static final int MASTER_ACK = 104;
    private static final byte BEGIN = 60;
    private static final byte CHUNKS = 61;
    private static final byte END = 62;
    private static final int CHUNK_COUNT = 1_000;
    private static final long DISK_BYTES = 1L << 30;
    private static final int TIMEOUT_MILLIS = 10_000;

    /** The number of the first address, which is above those of the {@link EmulatedMounts}. */
    private static final int FIRST_ADDRESS = 65_001;

    private final InetSocketAddress master;
    private final MooseVersion version;
    private final int count;
    private final Map<Integer, Long> registeredAt = new ConcurrentHashMap<>();
    private volatile String lastError = "none";
    private volatile boolean closed;

    private EmulatedChunkservers(Lab lab, int count) throws IOException, InterruptedException {
        this.master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().chunkservers());
        this.version = lab.hosts().getFirst().moosefs().version();
        this.count = count;
    }

    /** Starts up to 500 chunkservers in the network of the {@link EmulatedMounts}, which must exist. */
    public static EmulatedChunkservers start(Lab lab, int count) throws IOException, InterruptedException {
        var chunkservers = new EmulatedChunkservers(lab, count);
        for (int i = 0; i < count; i++) {
            int number = FIRST_ADDRESS + i;
            new LabNetwork(lab.spec().name())
                    .emulated()
                    .call(() -> Thread.ofPlatform().daemon().start(() -> chunkservers.run(number)));
        }
        return chunkservers;
    }

    /** Waits until all have registered since a time, and returns when the last did ({@link System#nanoTime}). */
    public long awaitRegistrations(long since, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        try {
            Await.until(
                    "the emulated chunkservers to register",
                    timeout,
                    () -> registeredAt.values().stream()
                                    .filter(at -> at - since > 0)
                                    .count()
                            == count);
        } catch (TimeoutException e) {
            throw new LabException(e.getMessage() + "; the last error was " + lastError, e);
        }
        return count == 0 ? since : Collections.max(registeredAt.values());
    }

    private void run(int number) {
        while (!closed) {
            try (var socket = new Socket()) {
                socket.bind(new InetSocketAddress(LabNetwork.emulatedAddress(number), 0));
                socket.connect(master, TIMEOUT_MILLIS);
                socket.setSoTimeout(TIMEOUT_MILLIS);
                serve(socket, number);
            } catch (IOException e) {
                lastError = e.toString();
            }
            LockSupport.parkUntil((System.currentTimeMillis() / 1_000 + 1) * 1_000);
        }
    }

    private void serve(Socket socket, int number) throws IOException {
        OutputStream out = socket.getOutputStream();
        var in = new DataInputStream(socket.getInputStream());
        send(out, begin(socket.getLocalAddress()));
        for (int acks = 0; !closed; ) {
            int type = in.readInt();
            in.skipNBytes(in.readInt());
            if (type == MASTER_ACK && ++acks == 1) {
                ByteBuffer chunks = packet(REGISTER, 1 + CHUNK_COUNT * (Long.BYTES + Integer.BYTES))
                        .put(CHUNKS);
                for (long id = (long) number * CHUNK_COUNT; chunks.hasRemaining(); id++) {
                    chunks.putLong(id).putInt(1);
                }
                send(out, chunks);
            } else if (type == MASTER_ACK && acks == 2) {
                send(out, packet(REGISTER, 1).put(END));
                // With MooseFS 4, the sixth byte states that no more chunks follow.
                send(out, packet(CURRENT_LOAD, version.major() >= 4 ? 6 : 5));
                registeredAt.put(number, System.nanoTime());
            } else {
                send(out, packet(NOP, 0));
            }
        }
    }

    /** Writes {@code rver:8 version:32 ip:32 port:16 timeout:16 csid:16 used:64 total:64 chunks:32}, and 20 zeros. */
    private ByteBuffer begin(InetAddress address) {
        ByteBuffer packet = packet(REGISTER, 55).put(BEGIN).putInt(version.toWire());
        packet.put(address.getAddress())
                .putShort((short) 9422)
                .putShort((short) 10)
                .putShort((short) 0);
        return packet.putLong(DISK_BYTES).putLong(DISK_BYTES).putInt(CHUNK_COUNT);
    }

    private static void send(OutputStream out, ByteBuffer packet) throws IOException {
        out.write(packet.array(), packet.arrayOffset(), packet.capacity());
    }

    private static ByteBuffer packet(int type, int length) {
        return ByteBuffer.allocate(2 * Integer.BYTES + length).putInt(type).putInt(length);
    }

    /** Closes the connections in the background. */
    @Override
    public void close() {
        closed = true;
    }
}
