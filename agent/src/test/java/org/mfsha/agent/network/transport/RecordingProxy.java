package org.mfsha.agent.network.transport;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;

/** Forwards a single TCP connection and records the bytes that the client sends. */
public final class RecordingProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
    private final Thread worker;
    private final Duration stall;

    RecordingProxy(InetSocketAddress target) throws IOException {
        this(target, Duration.ZERO);
    }

    /** @param stall delays the last message of the handshake, as if the server's thread did not run for that long */
    public RecordingProxy(InetSocketAddress target, Duration stall) throws IOException {
        this.stall = stall;
        this.worker = Thread.ofVirtual().start(() -> forward(target));
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
    }

    byte[] sentByClient() throws InterruptedException {
        worker.join(10_000);
        return recorded.toByteArray();
    }

    private void forward(InetSocketAddress target) {
        try (Socket client = listener.accept();
                Socket server = new Socket(target.getAddress(), target.getPort())) {
            Thread replyThread = Thread.ofVirtual().start(() -> copyReplies(server, client));
            InputStream in = client.getInputStream();
            OutputStream out = server.getOutputStream();
            byte[] buffer = new byte[4096];
            int reads = 0;
            for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
                if (++reads == 2) {
                    Thread.sleep(stall);
                }
                recorded.write(buffer, 0, count);
                out.write(buffer, 0, count);
            }
            server.shutdownOutput();
            replyThread.join(10_000);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void copyReplies(Socket server, Socket client) {
        try {
            server.getInputStream().transferTo(client.getOutputStream());
            client.shutdownOutput();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
