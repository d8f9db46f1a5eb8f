package org.mfsha.agent.serving.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.agent.cluster.transport.Await;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.Registration.Progress;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.clients.RecentChanges;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;

/**
 * Tests the I/O of the recovery proxy on ordinary loopback sockets. The test acts as both the clients and the master,
 * including misbehaving ones.
 */
@Timeout(60)
final class ProxyLoopTest implements ProxySockets {
    private static final int TIMEOUT_MILLIS = 20_000;
    private static final Progress RECOVERED = new Progress(1, 1, false, 0, 0, Optional.empty(), true, true, true, true);

    private final Set<SocketAddress> closedVisibly = ConcurrentHashMap.newKeySet();
    private final List<Socket> sockets = new ArrayList<>();
    private volatile Progress registration = Progress.NONE;
    private volatile int maxDescriptors = 65_536;
    private volatile boolean upstreamFails;
    private volatile boolean prepared = true;
    private volatile CountDownLatch moved = new CountDownLatch(0);
    private ServerSocketChannel listener;
    private ServerSocket master;
    private ProxyLoop loop;
    private FutureTask<Boolean> running;

    private record Pair(Socket client, Socket master) {}

    @BeforeEach
    void start() throws IOException {
        listener = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 4_096);
        listener.configureBlocking(false);
        master = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        master.setSoTimeout(TIMEOUT_MILLIS);
        var inherited = new InheritedState(
                List.of(), List.of(), Set.of(), (_, _) -> false, Map.of(), RecentChanges.NONE, Map.of());
        loop = new ProxyLoop(
                this,
                () -> prepared,
                () -> moved,
                new RecoveryPolicy(
                        new PreviousMaster(
                                inherited,
                                new PreviousMounts(Map.of(), Map.of()),
                                ChunkResolution.NONE,
                                Set.of(),
                                Set.of(Evidence.CHANGELOG_COMPLETE),
                                Duration.ZERO),
                        BootClock.nanos()),
                new Pacing(_ -> {}, 0),
                () -> registration,
                List.of());
        running = inBackground(loop::run);
    }

    @AfterEach
    void close() throws IOException {
        loop.stop();
        master.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void relaysMessageLargerThanBuffersAndDefersRetryUntilMessageIsComplete() throws Exception {
        Pair pair = session();
        byte[] read = message(432, 13);
        assertRelays(pair.client, pair.master, read);
        byte[] large = message(700, 3_000_000);
        pair.client.getOutputStream().write(large, 0, 1_000);
        assertThat(pair.master.getInputStream().readNBytes(12)).hasSize(12);
        pair.master
                .getOutputStream()
                .write(ByteBuffer.allocate(13)
                        .putInt(433)
                        .putInt(5)
                        .put(read, 8, 4)
                        .put((byte) 45)
                        .array());
        do {
            loop.awaitRelayed(deadline());
        } while (loop.counters().delayedTotal() == 0 || loop.counters().delayedRequests() > 0);

        var sending = inBackground(() -> pair.client.getOutputStream().write(large, 1_000, large.length - 1_000));

        assertThat(ByteBuffer.wrap(pair.master.getInputStream().readNBytes(large.length - 12)))
                .isEqualTo(ByteBuffer.wrap(large, 12, large.length - 12));
        assertThat(pair.master.getInputStream().readNBytes(read.length)).isEqualTo(read);
        sending.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Test
    void sendsKeepAliveToAClientWhoseRequestItKeepsRetrying() throws Exception {
        Pair pair = session();
        byte[] read = message(432, 13);
        byte[] tryAgain = ByteBuffer.allocate(13)
                .putInt(433)
                .putInt(5)
                .put(read, 8, 4)
                .put((byte) 45)
                .array();
        var _ = inBackground(() -> {
            while (pair.master.getInputStream().readNBytes(read.length).length > 0) {
                pair.master.getOutputStream().write(tryAgain);
            }
        });

        pair.client.getOutputStream().write(read);

        assertThat(pair.client.getInputStream().readNBytes(12))
                .isEqualTo(ByteBuffer.allocate(12).putInt(4, 4).array());
    }

    @Test
    void stopsReadingForAClientThatDoesNotReadAndServesTheOthers() throws Exception {
        Pair slow = session();
        Pair other = session();
        byte[] listing = message(429, 40_000_000); // Larger than the kernel's socket buffers.

        var sending = inBackground(() -> slow.master.getOutputStream().write(listing));

        assertThatThrownBy(() -> sending.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        assertRelays(other.client, other.master, message(408, 4));
        assertThat(ByteBuffer.wrap(slow.client.getInputStream().readNBytes(listing.length)))
                .isEqualTo(ByteBuffer.wrap(listing));
    }

    @Test
    void closesConnectionThatNeverReadsSoThatItsUnreadReplyBlocksNoOtherClient() throws Exception {
        Pair deaf = session();
        Pair other = session();
        byte[] read = message(432, 13);
        assertRelays(deaf.client, deaf.master, read);
        byte[] truncation = ByteBuffer.allocate(8 + 25)
                .putInt(464)
                .putInt(25)
                .put(read, 8, 8)
                .putLong(25, (Integer.toUnsignedLong(ByteBuffer.wrap(read).getInt(16)) << 26) + 1)
                .array();
        registration = new Progress(1, 1, false, 0, 0, Optional.empty(), true, true, false, false);

        var _ = inBackground(() -> deaf.master.getOutputStream().write(message(429, 40_000_000)));

        assertRelays(other.client, other.master, truncation);
        assertThat(closedVisibly).containsExactly(deaf.client.getLocalSocketAddress());
    }

    @Test
    void resetsOnlyTheConnectionThatSentAnOversizedMessage() throws Exception {
        Pair offender = session();
        Pair other = session();

        offender.client
                .getOutputStream()
                .write(ByteBuffer.allocate(8).putInt(406).putInt(50_000_001).array());

        assertIsReset(offender.client);
        assertIsReset(offender.master);
        assertThat(closedVisibly).containsExactly(offender.client.getLocalSocketAddress());
        assertRelays(other.client, other.master, message(408, 4));
    }

    @Test
    void closesTheOldestConnectionWithoutASessionWhenAnAddressHasTooMany() throws Exception {
        Pair registered = session();
        Pair oldest = unregistered();

        for (int i = 0; i < ProxyLoop.MAX_UNREGISTERED_PER_ADDRESS; i++) {
            unregistered();
        }

        assertIsReset(oldest.client);
        assertThat(closedVisibly).containsExactly(oldest.client.getLocalSocketAddress());
        assertRelays(registered.client, registered.master, message(408, 4));
    }

    @Test
    void closesConnectionsWithoutASessionAndThenTheLargestWhenMemoryIsExhausted() throws Exception {
        int requestBytes = 20_000;
        int requestsPerSession = 90;
        Pair anonymous = unregistered();
        Pair largest = sessionWithUnansweredRequests(100, requestBytes);
        List<Pair> others = new ArrayList<>();

        while (others.size() < ProxyLoop.MAX_RETAINED_BYTES / requestBytes / requestsPerSession) {
            others.add(sessionWithUnansweredRequests(requestsPerSession, requestBytes));
        }

        assertIsReset(anonymous.client);
        assertIsReset(largest.client);
        for (Pair other : others) {
            assertRelays(other.client, other.master, message(408, 4));
        }
    }

    private Pair sessionWithUnansweredRequests(int count, int length) throws IOException {
        Pair pair = session();
        for (int id = 1; id <= count; id++) {
            assertRelays(
                    pair.client,
                    pair.master,
                    ByteBuffer.wrap(message(408, length)).putInt(8, id).array());
        }
        return pair;
    }

    @Test
    void handsOverClientAfterLastReplyAndThenExits() throws Exception {
        Pair pair = session();
        assertRelays(pair.client, pair.master, message(418, 20));

        registration = RECOVERED;
        while (!loop.counters().handingOver()) {
            loop.awaitRelayed(deadline());
        }
        assertThat(listener.isOpen()).isFalse();
        assertThat(loop.counters().proxiedClientsTotal()).isOne();
        assertRelays(pair.master, pair.client, message(419, 44));

        assertThat(pair.client.getInputStream().read()).isEqualTo(-1);
        assertThat(closedVisibly).containsExactly(pair.client.getLocalSocketAddress());
        pair.client.getOutputStream().write(message(420, 20));
        assertRelays(pair.client, pair.master, message(701, 12));
        pair.client.close();
        assertThat(pair.master.getInputStream().read()).isEqualTo(-1);
        pair.master.close();
        assertThat(running.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
    }

    @Test
    void doesNotAdvanceTheRecoveryWhileClientsCannotReachTheMaster() throws Exception {
        session();
        loop.suspended(true);
        loop.awaitRelayed(deadline());

        registration = RECOVERED;
        loop.awaitRelayed(deadline());
        assertThat(loop.counters().handingOver()).isFalse();

        loop.suspended(false);
        Await.until("the handover", () -> loop.counters().handingOver());
    }

    @Test
    void doesNotMakeCloseVisibleToClientsWhenMasterDiesOrProxyStops() throws Exception {
        Pair first = session();
        Pair second = session();

        first.master.close();
        assertThat(first.client.getInputStream().read()).isEqualTo(-1);
        loop.stop();
        assertIsReset(second.client);

        assertThat(closedVisibly).isEmpty();
    }

    @Test
    void fallsBackToDirectConnectionsWhenThePathBreaksDuringTheRecovery() throws Exception {
        Pair pair = session();

        upstreamFails = true;
        pair.master.setSoLinger(true, 0);
        pair.master.close();

        assertThatThrownBy(() -> running.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS))
                .hasMessageContaining("blocked");
        assertThat(listener.isOpen()).isFalse();
        assertThat(closedVisibly).containsExactly(pair.client.getLocalSocketAddress());
    }

    @Test
    void keepsServingClientsUntilTheMasterHasMovedToTheClientPort() throws Exception {
        moved = new CountDownLatch(1);
        Pair pair = session();
        prepared = false;
        registration = RECOVERED;
        loop.awaitRelayed(deadline());
        assertThat(listener.isOpen()).isTrue();
        prepared = true;
        Await.until("the listener to close", () -> !listener.isOpen());
        loop.awaitRelayed(deadline());
        assertRelays(pair.client, pair.master, message(418, 20));
        assertRelays(pair.master, pair.client, message(419, 44));

        moved.countDown();

        assertThat(pair.client.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void silentConnectionsDoNotReachTheMaster() throws Exception {
        for (int i = 0; i < 300; i++) {
            connect();
        }

        Pair pair = session();

        assertRelays(pair.client, pair.master, message(408, 4));
    }

    @Test
    void fallsBackToDirectConnectionsWhenConnectingToMasterFails() throws Exception {
        upstreamFails = true;
        Socket client = connect();
        client.getOutputStream().write(0);

        assertThatThrownBy(() -> running.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS))
                .hasMessageContaining("blocked");
        assertThat(closedVisibly).containsExactly(client.getLocalSocketAddress());
    }

    @Test
    void fallsBackToDirectConnectionsWhenItHasTooFewDescriptorsForTheClients() throws Exception {
        close();
        running.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        maxDescriptors = 8; // Enough for one connection.
        start();
        Pair admitted = session();

        Await.until("the proxy to give up", () -> isRefused() || running.isDone());

        assertThatThrownBy(() -> running.get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS))
                .hasMessageContaining("LimitNOFILE");
        assertThat(closedVisibly).contains(admitted.client.getLocalSocketAddress());
    }

    /** Makes one attempt as a mount does, and returns whether the port is closed. */
    private boolean isRefused() throws IOException {
        try (Socket client = connect()) {
            client.getOutputStream().write(new byte[8]);
            assertThat(client.getInputStream().read()).isEqualTo(-1);
            return false;
        } catch (SocketException _) {
            return !listener.isOpen();
        }
    }

    private Socket connect() throws IOException {
        var client =
                new Socket(InetAddress.getLoopbackAddress(), listener.socket().getLocalPort());
        sockets.add(client);
        client.setSoTimeout(TIMEOUT_MILLIS);
        return client;
    }

    private Pair unregistered() throws IOException {
        Socket client = connect();
        client.getOutputStream().write(new byte[8]); // NOP
        var pair = new Pair(client, master.accept());
        sockets.add(pair.master);
        pair.master.setSoTimeout(TIMEOUT_MILLIS);
        pair.master.getInputStream().skipNBytes(8);
        return pair;
    }

    private Pair session() throws IOException {
        Pair pair = unregistered();
        assertRelays(
                pair.client,
                pair.master,
                ByteBuffer.allocate(81)
                        .putInt(400)
                        .putInt(73)
                        .put(72, (byte) 2)
                        .putInt(73, 0x043b04)
                        .array());
        byte[] reply = message(401, 45);
        reply[8 + 16] = 0; // The flags of a writable session.
        assertRelays(pair.master, pair.client, reply);
        return pair;
    }

    /** Returns a message with id 1 and random content. */
    private static byte[] message(int type, int length) {
        var message = ByteBuffer.allocate(8 + length);
        new Random(type).nextBytes(message.array());
        return message.putInt(type).putInt(length).putInt(1).array();
    }

    private static void assertRelays(Socket from, Socket to, byte[] message) throws IOException {
        from.getOutputStream().write(message);
        assertThat(to.getInputStream().readNBytes(message.length)).isEqualTo(message);
    }

    private static void assertIsReset(Socket socket) {
        assertThatThrownBy(() -> socket.getInputStream().read()).isInstanceOf(SocketException.class);
    }

    private static long deadline() {
        return BootClock.nanos() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
    }

    private interface IoTask {
        void run() throws IOException, InterruptedException;
    }

    private static FutureTask<Boolean> inBackground(IoTask action) {
        var task = new FutureTask<>(() -> {
            action.run();
            return true;
        });
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    @Override
    public ServerSocketChannel listener() {
        return listener;
    }

    @Override
    public Optional<SocketChannel> accept() throws IOException {
        SocketChannel channel = listener.accept();
        if (channel != null) {
            channel.configureBlocking(false);
        }
        return Optional.ofNullable(channel);
    }

    @Override
    public SocketChannel connectAs(InetAddress client) throws IOException {
        if (upstreamFails) {
            throw new IOException("Permission denied");
        }
        SocketChannel channel = SocketChannel.open();
        channel.configureBlocking(false);
        channel.connect(master.getLocalSocketAddress());
        return channel;
    }

    @Override
    public void makeCloseVisible(SocketChannel channel) throws IOException {
        closedVisibly.add(channel.getRemoteAddress());
    }

    @Override
    public void restoreRules() {}

    @Override
    public void probe(InetAddress client) throws IOException {
        if (upstreamFails) {
            throw new IOException("blocked");
        }
    }

    @Override
    public int masterBacklog() {
        return 0;
    }

    @Override
    public int maxDescriptors() {
        return maxDescriptors;
    }
}
