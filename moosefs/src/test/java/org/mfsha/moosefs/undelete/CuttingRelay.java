package org.mfsha.moosefs.undelete;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;

/** Relays one connection to mfsmaster, and ends it when mfsmaster has answered a number of requests. */
final class CuttingRelay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private final Thread thread;

    CuttingRelay(InetSocketAddress master, int requests) throws IOException {
        thread = Thread.ofVirtual().start(() -> relay(master, requests));
    }

    InetSocketAddress address() {
        return new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
    }

    private void relay(InetSocketAddress address, int requests) {
        try (Socket client = listener.accept();
                Socket master = new Socket(address.getAddress(), address.getPort())) {
            client.setTcpNoDelay(true);
            for (int i = 0; i < requests; i++) {
                int type = copy(client, master);
                while (copy(master, client) != type + 1) {
                    // A keep-alive or a notification.
                }
            }
        } catch (IOException _) {
            // The client has ended the connection first.
        }
    }

    private static int copy(Socket from, Socket to) throws IOException {
        var in = new DataInputStream(from.getInputStream());
        int type = in.readInt();
        byte[] payload = in.readNBytes(in.readInt());
        var packet = ByteBuffer.allocate(8 + payload.length).putInt(type).putInt(payload.length);
        to.getOutputStream().write(packet.put(payload).array());
        return type;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        thread.interrupt();
    }
}
