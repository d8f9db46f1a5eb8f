package org.mfsha.agent.cluster.copies;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32;

/** A chunkserver on the loopback address. Every chunk has version 1, and one block that starts with {@link #value}. */
final class FakeChunkserver implements AutoCloseable {
    private static final int BLOCK_BYTES = 1 << 16;

    volatile int value;
    volatile boolean isScanning;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();

    FakeChunkserver() throws IOException {
        Thread.ofVirtual().start(() -> {
            try {
                while (true) {
                    Socket socket = listener.accept();
                    connections.add(socket);
                    Thread.ofVirtual().start(() -> serve(socket));
                }
            } catch (IOException _) {
                // The test has ended.
            }
        });
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    String name() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Ends all connections, and returns with this value. */
    void reboot(int stored) throws IOException {
        value = stored;
        for (Socket socket : connections) {
            socket.close();
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            var in = new DataInputStream(socket.getInputStream());
            while (true) {
                reply(in.readInt(), ByteBuffer.wrap(in.readNBytes(in.readInt())), socket.getOutputStream());
            }
        } catch (IOException _) {
            // One side has closed the connection.
        }
    }

    private void reply(int type, ByteBuffer request, OutputStream out) throws IOException {
        byte[] block = ByteBuffer.allocate(BLOCK_BYTES).putInt(value).array();
        var checksum = new CRC32();
        checksum.update(block);
        int sum = (int) checksum.getValue();
        ByteBuffer reply = ByteBuffer.allocate(BLOCK_BYTES + 20).put(request.slice(0, Math.min(12, request.limit())));
        switch (type) {
            case 10 -> send(out, 11, reply);
            case 600 -> send(out, 601, reply.putShort((short) 30).position(24).putLong(isScanning ? 0 : 1));
            case 250 -> send(out, 251, reply.putShort((short) 1).put((byte) (request.getInt(8) == 1 ? 0 : 19)));
            case 302 -> send(out, 303, reply.putInt(sum).position(12 + 4096));
            case 200 -> {
                send(
                        out,
                        202,
                        reply.putInt(8, 0).putInt(BLOCK_BYTES).putInt(sum).put(block));
                send(out, 201, reply.position(9));
            }
            case 210, 212 -> {
                if (type == 212) {
                    value = request.getInt(24);
                }
                send(out, 211, reply.put((byte) 0));
            }
            default -> {}
        }
    }

    private static void send(OutputStream out, int type, ByteBuffer payload) throws IOException {
        ByteBuffer packet =
                ByteBuffer.allocate(8 + payload.position()).putInt(type).putInt(payload.position());
        out.write(packet.put(payload.slice(0, payload.position())).array());
    }

    @Override
    public void close() throws IOException {
        listener.close();
        reboot(0);
    }
}
