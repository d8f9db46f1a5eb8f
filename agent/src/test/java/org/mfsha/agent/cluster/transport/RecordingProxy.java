package org.mfsha.agent.cluster.transport;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Forwards a single TCP connection and records the bytes that the client sends. */
final class RecordingProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
    private final Thread worker;

    RecordingProxy(InetSocketAddress target) throws IOException {
        this.worker = Thread.ofVirtual().start(() -> forward(target));
    }

    InetSocketAddress address() {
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
            for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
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
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
