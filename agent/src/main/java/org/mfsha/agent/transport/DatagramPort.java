package org.mfsha.agent.transport;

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
import org.mfsha.agent.security.DatagramSecurity;

/**
 * The UDP socket at one of this node's addresses, with the thread that receives there. It is reopened when it breaks or its address is not
 * there yet, with waits of 50 ms to 1 s, until {@link #close}. Thread-safe.
 */
final class DatagramPort implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(DatagramPort.class.getName());
    private static final int MAX_DATAGRAM_BYTES =
            DatagramTransport.MAX_PAYLOAD_BYTES + DatagramSecurity.MAX_OVERHEAD_BYTES;

    private final InetSocketAddress local;
    private final Runnable onOpen;
    private final Receiver receiver;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("mfsha-datagrams").daemon().unstarted(this::run);
    private volatile Optional<DatagramChannel> channel = Optional.empty();
    private volatile Optional<Selector> selector = Optional.empty();
    private volatile Optional<String> closedBecause = Optional.of("not opened yet");

    /** Takes what arrives, and does not wait. */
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

    /** Whether the kernel has taken the datagram; never blocks. */
    boolean send(byte[] datagram, InetSocketAddress to) {
        Optional<DatagramChannel> open = channel;
        try {
            // 0 bytes means that the kernel's buffer is full.
            return open.isPresent() && open.get().send(ByteBuffer.wrap(datagram), to) > 0;
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, () -> "cannot send to " + to + ": " + e);
            return false;
        }
    }

    /** Why there is no socket now; empty while there is one. */
    Optional<String> closedBecause() {
        return closedBecause;
    }

    /** Closes the socket and waits up to one second for the thread. */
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
                    Selector waiting = Selector.open()) {
                opened.configureBlocking(false);
                // Confirmations come to the same port, at sockets of their own (HeldAnswers).
                opened.setOption(StandardSocketOptions.SO_REUSEPORT, true);
                opened.bind(local);
                opened.register(waiting, SelectionKey.OP_READ);
                selector = Optional.of(waiting);
                channel = Optional.of(opened);
                closedBecause = Optional.empty();
                backoff.succeeded();
                onOpen.run();
                receive(opened, waiting);
            } catch (IOException | ClosedSelectorException | UnsupportedOperationException e) { // The last: no IPv6.
                if (backoff.isFirstFailure()) {
                    LOG.log(System.Logger.Level.WARNING, "UDP socket " + local + ": " + e + "; trying again");
                }
                closedBecause = Optional.of(String.valueOf(e.getMessage()));
            }
            channel = Optional.empty();
            backoff.await();
        }
        closedBecause = Optional.of("closed");
    }

    private void receive(DatagramChannel opened, Selector waiting) throws IOException {
        // One byte more than the longest datagram: a truncated one must not look complete.
        byte[] bytes = new byte[MAX_DATAGRAM_BYTES + 1];
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        while (closed.getCount() > 0) {
            waiting.select(_ -> {});
            while (closed.getCount() > 0 && opened.receive(buffer.clear()) instanceof InetSocketAddress source) {
                receiver.accept(new Link(local, source), bytes, buffer.position());
            }
        }
    }
}
