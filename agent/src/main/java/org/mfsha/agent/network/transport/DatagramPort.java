package org.mfsha.agent.network.transport;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * The UDP socket at one of this node's addresses, and its receiving thread. If the socket fails or the address is not
 * assigned yet, the socket is reopened with a backoff of 50 ms to 1 s until {@link #close} is called. Thread-safe.
 */
final class DatagramPort implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(DatagramPort.class.getName());
    private static final int MAX_DATAGRAM_BYTES =
            DatagramTransport.MAX_PAYLOAD_BYTES + DatagramSecurity.MAX_OVERHEAD_BYTES;

    private final InetSocketAddress local;
    private final Runnable onOpen;
    private final Receiver receiver;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread = Workers.unstarted("mfsha-datagrams", this::run);
    private volatile Optional<DatagramChannel> channel = Optional.empty();
    private volatile Optional<Selector> selector = Optional.empty();
    private volatile Optional<String> socketError = Optional.of("not opened yet");

    /** Handles received datagrams. Must not block. */
    interface Receiver {
        void accept(Link link, byte[] datagram, int length);
    }

    DatagramPort(InetSocketAddress local, Runnable onOpen, Receiver receiver) {
        this.local = local;
        this.onOpen = onOpen;
        this.receiver = receiver;
    }

    void start() {
        thread.start();
    }

    /** Sends a datagram without blocking. Returns whether the kernel accepted it. */
    boolean send(byte[] datagram, InetSocketAddress to) {
        Optional<DatagramChannel> open = channel;
        try {
            // 0 bytes means that the kernel's buffer is full.
            return open.isPresent() && open.get().send(ByteBuffer.wrap(datagram), to) > 0;
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "could not send a datagram to " + to + ": " + e);
            return false;
        }
    }

    /** Returns the reason why the socket is not open; empty while it is open. */
    Optional<String> socketError() {
        return socketError;
    }

    /** Closes the socket and waits up to one second for the receiving thread to exit. */
    @Override
    public void close() {
        closed.countDown();
        selector.ifPresent(Selector::wakeup);
        try {
            thread.join(Duration.ofSeconds(1));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        var family =
                local.getAddress() instanceof Inet4Address ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
        Backoff backoff = new Backoff(closed);
        while (closed.getCount() > 0) {
            try (DatagramChannel opened = DatagramChannel.open(family);
                    Selector readSelector = Selector.open()) {
                opened.configureBlocking(false);
                // The interposer receives acknowledgements on the same port, with separate sockets.
                opened.setOption(StandardSocketOptions.SO_REUSEPORT, true);
                opened.bind(local);
                opened.register(readSelector, SelectionKey.OP_READ);
                selector = Optional.of(readSelector);
                channel = Optional.of(opened);
                socketError = Optional.empty();
                backoff.reset();
                onOpen.run();
                receive(opened, readSelector);
            } catch (IOException
                    | ClosedSelectorException
                    | UnsupportedOperationException e) { // The last one: no IPv6.
                if (backoff.isFirstFailure()) {
                    LOG.log(
                            System.Logger.Level.WARNING,
                            "could not listen on UDP address " + local + ": " + e + "; retrying");
                }
                socketError = Optional.of(Failures.message(e));
            }
            channel = Optional.empty();
            backoff.await();
        }
        socketError = Optional.of("closed");
    }

    private void receive(DatagramChannel opened, Selector readSelector) throws IOException {
        // One byte longer than the largest valid datagram, so that a truncated datagram cannot appear complete.
        byte[] bytes = new byte[MAX_DATAGRAM_BYTES + 1];
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        while (closed.getCount() > 0) {
            readSelector.select(_ -> {});
            while (closed.getCount() > 0 && opened.receive(buffer.clear()) instanceof InetSocketAddress source) {
                receiver.accept(new Link(local, source), bytes, buffer.position());
            }
        }
    }
}
