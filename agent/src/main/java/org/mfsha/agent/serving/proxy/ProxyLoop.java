package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.AppendRisks;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.Registration;

/**
 * Relays all connections of the recovery proxy on one thread, from the takeover until the last client has been handed
 * over to a direct connection.
 *
 * <p>If the proxy fails, it resets its connections and stops intercepting, so that the clients reconnect directly. All
 * methods except {@link #run} may be called by any thread.
 */
final class ProxyLoop {
    private static final Logger LOG = System.getLogger(ProxyLoop.class.getName());
    private static final Duration TICK = Duration.ofMillis(5);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_REPORTED = 5;
    private static final int READ_BYTES = 16 * 1024;

    /**
     * The maximum number of pending upstream connections. It is below mfsmaster's listen backlog of 100 (matoclserv.c),
     * because a dropped SYN would delay a client by a second.
     */
    private static final int MAX_CONNECTING = 64;

    /** The memory limit for all connections together. Running out of heap would terminate the agent. */
    static final long MAX_RETAINED_BYTES = 48L << 20;

    /**
     * Limits the unauthenticated connections from one address, so that half of that address's 512 upstream ports remain
     * available to authenticated sessions.
     */
    static final int MAX_UNREGISTERED_PER_ADDRESS = 256;

    /**
     * Bounds the final accept loop before the handover: large enough to drain the listener's backlog of real clients,
     * but finite in case a peer keeps connecting.
     */
    private static final int MAX_FINAL_ACCEPTS = 1_024;

    /** A snapshot of the proxy's activity; the fields are those of {@link org.mfsha.agent.cluster.status.RecoveryStatus}. */
    record Counters(
            boolean handingOver,
            int proxiedClients,
            long proxiedClientsTotal,
            int delayedRequests,
            long delayedTotal,
            int resolvedCreates) {
        static final Counters NONE = new Counters(false, 0, 0, 0, 0, 0);
    }

    private final Interceptor interceptor;
    private final RecoveryPolicy policy;
    private final Supplier<Registration.Progress> registration;
    private final SequencedSet<ProxyConnection> connections = new LinkedHashSet<>();
    private final Set<ProxyConnection> unflushed = new HashSet<>();
    private final ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    private final Set<Long> resumedSessions = new HashSet<>();
    private final List<InetAddress> awaitedClients;
    private final Semaphore ticks = new Semaphore(0);
    private volatile Counters counters = Counters.NONE;
    private volatile boolean awaitsResends = true;
    private volatile AppendRisks appendRisks = AppendRisks.NONE;
    private volatile boolean stopped;
    private volatile boolean suspended;
    private OptionalLong suspendedAt = OptionalLong.empty();
    private OptionalLong refusedAt = OptionalLong.empty();
    private boolean reachedMaster;
    private boolean acceptFailed;
    private boolean evicted;
    private boolean handingOver;
    private long connecting;
    private volatile Optional<String> waitingFor = Optional.empty();
    private long nextDescriptionAt;
    private long nextReportAt = BootClock.nanos() + REPORT_INTERVAL.toNanos();

    /**
     * Creates the loop; {@link #run} starts it.
     *
     * @param formerClients the address of each client connection of the previous master; empty if they are unknown
     */
    ProxyLoop(
            Interceptor interceptor,
            RecoveryPolicy policy,
            Supplier<Registration.Progress> registration,
            List<InetAddress> formerClients) {
        this.awaitedClients = new ArrayList<>(formerClients);
        this.interceptor = interceptor;
        this.policy = policy;
        this.registration = registration;
    }

    /**
     * Runs until all clients are handed over or {@link #stop} is called. Closes all connections and the listener in any case.
     *
     * @throws IOException if the proxy cannot work on this host
     */
    void run() throws IOException {
        try (Selector selector = Selector.open()) {
            try {
                relay(selector);
            } finally {
                interceptor.listener().close();
                // When the node stops serving, clients must not reconnect before the next leader resets them.
                connections.forEach(connection -> connection.close(!stopped));
                connections.clear();
                awaitsResends = false;
                publish();
            }
        }
    }

    /** Makes {@link #run} return within a few milliseconds. */
    void stop() {
        stopped = true;
    }

    /** Stops the policy's timeouts while clients cannot reach the master, and restarts them afterwards. */
    void suspended(boolean isSuspended) {
        suspended = isSuspended;
    }

    AppendRisks appendRisks() {
        return appendRisks;
    }

    Counters counters() {
        return counters;
    }

    /** Returns the latest value of {@link RecoveryPolicy#awaitsResends}, or false once the proxy has stopped. */
    boolean awaitsResends() {
        return awaitsResends;
    }

    /**
     * Waits until everything that mfsmaster has sent so far has been relayed, or until the deadline
     * ({@code CLOCK_BOOTTIME}).
     */
    void awaitRelayed(long deadlineNanos) throws InterruptedException {
        ticks.drainPermits();
        // The current tick may have polled the sockets already.
        boolean _ = ticks.tryAcquire(2, deadlineNanos - BootClock.nanos(), TimeUnit.NANOSECONDS);
    }

    private void relay(Selector selector) throws IOException {
        SelectionKey listening = interceptor.listener().register(selector, SelectionKey.OP_ACCEPT);
        long nextTick = BootClock.nanos();
        while (!stopped && !(handingOver && connections.isEmpty())) {
            selector.select(TICK.toMillis());
            long now = BootClock.nanos();
            for (SelectionKey key : selector.selectedKeys()) {
                if (key.attachment() instanceof ProxyConnection connection && key.isValid()) {
                    connection.ready(key, buffer, now);
                    unflushed.add(connection);
                } else if (key.equals(listening)) {
                    acceptAll(selector, MAX_CONNECTING);
                }
            }
            selector.selectedKeys().clear();
            if (now - nextTick >= 0) {
                nextTick = now + TICK.toNanos();
                tick(selector, now);
                ticks.release();
            }
            if (listening.isValid()) {
                listening.interestOps(connecting < MAX_CONNECTING ? SelectionKey.OP_ACCEPT : 0);
            }
            while (!unflushed.isEmpty()) {
                List<ProxyConnection> due = List.copyOf(unflushed);
                unflushed.clear();
                due.forEach(ProxyConnection::flush);
            }
        }
    }

    private void acceptAll(Selector selector, long maxConnecting) throws IOException {
        while (connecting < maxConnecting) {
            Optional<SocketChannel> accepted = accept();
            if (accepted.isEmpty()) {
                return;
            }
            connecting++;
            connect(accepted.get(), selector);
        }
    }

    /**
     * Accepts a connection. Once the proxy has reached mfsmaster, a failure such as a lack of file descriptors is only
     * logged, so that it does not disconnect the existing clients.
     */
    private Optional<SocketChannel> accept() throws IOException {
        try {
            return interceptor.accept();
        } catch (IOException e) {
            if (!reachedMaster) {
                throw e;
            }
            LOG.log(
                    acceptFailed ? Level.DEBUG : Level.WARNING,
                    "recovery proxy: could not accept a connection: {0}",
                    e.getMessage());
            acceptFailed = true;
            connecting = MAX_CONNECTING; // Stop accepting until the next tick.
            return Optional.empty();
        }
    }

    private void connect(SocketChannel downstream, Selector selector) throws IOException {
        try {
            SocketChannel upstream =
                    interceptor.connectAs(((InetSocketAddress) downstream.getRemoteAddress()).getAddress());
            var connection = new ProxyConnection(downstream, upstream, selector, interceptor, policy, unflushed::add);
            connections.add(connection);
            unflushed.add(connection);
        } catch (IOException e) {
            try (downstream) {
                interceptor.makeCloseVisible(downstream);
                if (!reachedMaster) {
                    throw new IOException(
                            "could not connect to mfsmaster from a client's address: " + e.getMessage(), e);
                }
                LOG.log(
                        Level.WARNING,
                        "recovery proxy: could not connect to mfsmaster on behalf of client {0}: {1}",
                        downstream.getRemoteAddress(),
                        e.getMessage());
            }
        }
    }

    private void tick(Selector selector, long now) throws IOException {
        connecting = 0;
        for (ProxyConnection connection : connections) {
            reachedMaster |= connection.hasMasterResponded();
            countReconnection(connection);
            if (connection.wasRefused() && refusedAt.isEmpty()) {
                refusedAt = OptionalLong.of(now);
            }
            if (connection.hasConnectTimedOut(now)) {
                failUnlessMasterWasReached("time out");
                connection.close(true);
            } else if (connection.hasCloseTimedOut(now)) {
                connection.close(false);
            } else if (!connection.isClosed()) {
                connecting += connection.isConnecting(now) ? 1 : 0;
            }
        }
        // Do not fail immediately: the guard may have removed the virtual IP before this loop is notified of the
        // suspension.
        if (refusedAt.isPresent() && now - refusedAt.getAsLong() >= ProxyConnection.CONNECT_TIMEOUT) {
            failUnlessMasterWasReached("are refused");
        }
        limitUnregistered();
        connections.removeIf(ProxyConnection::isClosed);
        limitMemory();
        if (suspended) {
            suspendedAt = OptionalLong.of(suspendedAt.orElse(now));
            refusedAt = OptionalLong.empty();
        } else {
            suspendedAt.ifPresent(since -> policy.resumed(Duration.ofNanos(now - since), now));
            suspendedAt = OptionalLong.empty();
            policy.tick(registration.get(), now);
            awaitsResends = policy.awaitsResends(now);
            if (!handingOver && policy.isRecovered(now)) {
                startHandover(selector);
            }
            logPendingWork(now);
        }
        publish();
    }

    /** Returns one of the events for which the proxy waits, as of the last second. Thread-safe. */
    Optional<String> waitingFor() {
        return waitingFor;
    }

    private void logPendingWork(long now) {
        if (now - nextDescriptionAt >= 0) {
            nextDescriptionAt = now + Duration.ofSeconds(1).toNanos();
            waitingFor = policy.pendingWork(now).findFirst();
        }
        if (now - nextReportAt >= 0) {
            nextReportAt = now + REPORT_INTERVAL.toNanos();
            List<String> pending = policy.pendingWork(now).toList();
            if (!pending.isEmpty()) {
                LOG.log(
                        Level.INFO,
                        "recovery after the takeover is waiting for {0}{1}",
                        String.join("; ", pending.subList(0, Math.min(pending.size(), MAX_REPORTED))),
                        pending.size() > MAX_REPORTED ? "; and " + (pending.size() - MAX_REPORTED) + " more" : "");
            }
        }
    }

    private void failUnlessMasterWasReached(String symptom) throws IOException {
        if (!reachedMaster && !suspended) {
            throw new IOException("connections to mfsmaster from the clients' addresses " + symptom
                    + "; check that the firewall accepts all traffic on the loopback interface");
        }
    }

    /**
     * Records that a client of the previous master has reconnected. Several mounts can share an address, so a new
     * session or a second connection of the same session must not be counted as another mount.
     */
    private void countReconnection(ProxyConnection connection) {
        OptionalLong session = connection.resumedSession();
        if (session.isPresent()
                && awaitedClients.contains(connection.clientAddress()) // Bounds the number of recorded sessions.
                && resumedSessions.add(session.getAsLong())
                && awaitedClients.remove(connection.clientAddress())
                && awaitedClients.isEmpty()) {
            policy.allConnectionsRestored();
        }
    }

    /**
     * Closes the oldest unauthenticated connections of each address that exceeds its limit. A real client registers
     * within a few round trips.
     */
    private void limitUnregistered() {
        Map<InetAddress, Integer> counts = new HashMap<>();
        for (ProxyConnection connection : connections.reversed()) {
            if (!connection.isClosed()
                    && !connection.isRegistered()
                    && counts.merge(connection.clientAddress(), 1, Integer::sum) > MAX_UNREGISTERED_PER_ADDRESS) {
                evict(connection, "its address has too many connections without a session");
            }
        }
    }

    /**
     * Closes connections until the memory limit is met: those without a session first, and within each group the
     * largest first.
     */
    private void limitMemory() {
        long excess =
                connections.stream().mapToLong(ProxyConnection::retainedBytes).sum() - MAX_RETAINED_BYTES;
        if (excess > 0) {
            List<ProxyConnection> open = new ArrayList<>(connections);
            open.sort(Comparator.comparing(ProxyConnection::isRegistered)
                    .thenComparingLong(connection -> -connection.retainedBytes()));
            for (int i = 0; excess > 0; i++) {
                excess -= open.get(i).retainedBytes();
                evict(open.get(i), "the proxy's buffers exceed " + (MAX_RETAINED_BYTES >> 20) + " MiB");
                connections.remove(open.get(i));
            }
        }
    }

    /**
     * Closes a connection that exceeds a limit. After the first eviction, unauthenticated peers are logged only at
     * debug level, so that they cannot flood the log.
     */
    private void evict(ProxyConnection connection, String reason) {
        Level level = evicted && !connection.isRegistered() ? Level.DEBUG : Level.WARNING;
        LOG.log(level, "recovery proxy: closing the connection from client {0}: {1}", connection, reason);
        evicted = true;
        connection.close(true);
    }

    private void startHandover(Selector selector) throws IOException {
        acceptAll(selector, connecting + MAX_FINAL_ACCEPTS); // Closing the listener resets what is left in its backlog.
        interceptor.listener().close();
        // A channel that is registered with a selector is closed only at the next select. Until then, a client would
        // reconnect to the proxy.
        selector.selectNow();
        handingOver = true;
        policy.startHandover();
    }

    private void publish() {
        appendRisks = policy.appendRisks(suspendedAt.orElseGet(BootClock::nanos));
        counters = new Counters(
                handingOver,
                (int) connections.stream()
                        .filter(ProxyConnection::isProxiedSession)
                        .count(),
                policy.registeredTotal(),
                policy.delayedRequests(),
                policy.delayedTotal(),
                policy.resolvedCreates());
    }
}
