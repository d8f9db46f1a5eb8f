package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.workers.Workers;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.recovery.AppendRisks;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.Registration;
import org.mfsha.moosefs.recovery.ResendReport;

/**
 * Relays all connections of the recovery proxy on one thread, from the takeover until the last client has been handed
 * over to a direct connection.
 *
 * <p>If the proxy fails, it lets mfsmaster have the client port and resets its connections, so that the clients
 * reconnect directly. All methods except {@link #run} may be called by any thread.
 */
final class ProxyLoop {
    private static final Logger LOG = System.getLogger(ProxyLoop.class.getName());
    private static final Duration TICK = RecoveryPolicy.TICK;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_REPORTED = 5;
    private static final int READ_BYTES = 16 * 1024;

    /**
     * The maximum number of pending upstream connections. It is below mfsmaster's listen backlog of 100 (matoclserv.c),
     * because a dropped SYN would delay a client by a second.
     */
    static final int MAX_CONNECTING = 64;

    /** The memory limit for all connections together. Running out of heap would terminate the agent. */
    static final long MAX_RETAINED_BYTES = 48L << 20;

    /** Limits the unauthenticated connections from one address, because mfsmaster has few file descriptors. */
    static final int MAX_UNREGISTERED_PER_ADDRESS = 256;

    /** Bounds one round of accepts, in case a peer keeps connecting. */
    private static final int MAX_ACCEPTS = 256;

    /** The file descriptors that are left for the rest of the agent and for a short {@link AcceptQueue}. */
    private static final int SPARE_DESCRIPTORS = 4 * MAX_ACCEPTS;

    /** If the connections' buffers grow by this much, their limit is checked before the next tick is due. */
    private static final long MAX_UNCHECKED_BYTES = 4 << 20;

    private static final Duration PROBE_INTERVAL = Duration.ofMillis(100);

    /** How long the path to mfsmaster may be blocked. A firewall may drop all packets while it is reloaded. */
    private static final Duration PATH_TIMEOUT = Duration.ofMillis(1_200);

    /** With fewer failures within {@link #PATH_TIMEOUT}, this process was not running. */
    private static final int MIN_FAILED_PROBES = 4;

    /** How long the last connections may take to reach mfsmaster, while no new client can connect. */
    private static final Duration LAST_CONNECT_TIMEOUT = Duration.ofMillis(100);

    /**
     * If synchronous replication holds a reply for this long, the policy's timeouts are suspended. The time is shorter
     * than every timeout with which the policy waits for a client's next request.
     */
    private static final Duration LONG_HOLD = Duration.ofMillis(300);

    /**
     * A snapshot of the proxy's activity; the fields are those of
     * {@link org.mfsha.agent.cluster.status.RecoveryStatus}.
     */
    record Counters(
            boolean handingOver,
            int proxiedClients,
            long proxiedClientsTotal,
            int delayedRequests,
            long delayedTotal,
            int resolvedCreates,
            int replayedReplies) {
        static final Counters NONE = new Counters(false, 0, 0, 0, 0, 0, 0);
    }

    private final ProxySockets sockets;
    private final BooleanSupplier prepareMove;
    private final Supplier<CountDownLatch> movePort;
    private final AcceptQueue<SocketChannel> accepted = new AcceptQueue<>(this::discard);
    private final List<ProxyConnection> connecting = new ArrayList<>();
    private final CountDownLatch finished = new CountDownLatch(1);
    private final RecoveryPolicy policy;
    private final Pacing pacing;
    private final Supplier<Registration.Progress> registration;
    private final SequencedSet<ProxyConnection> connections = new LinkedHashSet<>();
    private final Set<ProxyConnection> unflushed = new HashSet<>();
    private final Deque<ProxyConnection> failed = new ArrayDeque<>();
    private final ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    private final Set<Long> resumedSessions = new HashSet<>();
    private final List<InetAddress> awaitedClients;
    private final Semaphore ticks = new Semaphore(0);
    private volatile Counters counters = Counters.NONE;
    private volatile Duration unresolvedOutage;
    private volatile AppendRisks appendRisks = AppendRisks.NONE;
    private volatile ResendReport resends = ResendReport.NONE;
    private final List<InetAddress> probedClients = new CopyOnWriteArrayList<>();
    private volatile Optional<IOException> pathFailure = Optional.empty();
    private volatile long pathWorkedAt;
    private volatile boolean stopped;
    private volatile boolean suspended;
    private volatile Supplier<Optional<Long>> repliesHeldSince = Optional::empty;
    private OptionalLong suspendedAt = OptionalLong.empty();
    private OptionalLong listenerClosedAt = OptionalLong.empty();
    private boolean movingPort;
    private boolean acceptPaused;
    private boolean failureLogged;
    private boolean evicted;
    private boolean handingOver;
    private int capacity;
    private long grownBytes;
    private volatile Optional<String> waitingFor = Optional.empty();
    private long nextDescriptionAt;
    private long nextReportAt = BootClock.nanos() + REPORT_INTERVAL.toNanos();

    /**
     * Creates the loop; {@link #run} starts it.
     *
     * @param prepareMove see {@link PortMove#prepare}
     * @param movePort see {@link PortMove#start}
     * @param formerClients the address of each client connection of the previous master; empty if some may be unknown
     */
    ProxyLoop(
            ProxySockets sockets,
            BooleanSupplier prepareMove,
            Supplier<CountDownLatch> movePort,
            RecoveryPolicy policy,
            Pacing pacing,
            Supplier<Registration.Progress> registration,
            List<InetAddress> formerClients) {
        this.awaitedClients = new ArrayList<>(formerClients);
        this.sockets = sockets;
        this.prepareMove = prepareMove;
        this.movePort = movePort;
        this.policy = policy;
        this.pacing = pacing;
        this.registration = registration;
        this.unresolvedOutage = policy.unresolvedOutage(BootClock.nanos());
    }

    /**
     * Runs until all clients are handed over or {@link #stop} is called. Closes all connections and the listener in any
     * case.
     *
     * @throws IOException if the proxy cannot work on this host
     */
    void run() throws IOException, InterruptedException {
        pathWorkedAt = BootClock.nanos();
        Workers.startOptional("proxy-path", Workers.Priority.INHERITED, this::monitorPath);
        try (Selector selector = Selector.open()) {
            try {
                relay(selector);
            } catch (IOException | RuntimeException e) {
                closeListener(selector);
                // A client that found the port closed would sleep for two seconds.
                var _ = movePort.get().await(1, TimeUnit.SECONDS);
                throw e;
            } finally {
                accepted.discardAll();
                // When the node stops serving, clients must not reconnect before the next leader resets them.
                connections.forEach(connection -> connection.close(!stopped));
                removeClosed();
                failed.forEach(connection -> connection.reset(!stopped));
                failed.clear();
                unresolvedOutage = Duration.ZERO;
                publish();
            }
        } finally {
            finished.countDown();
            sockets.listener().close();
        }
    }

    /** Makes {@link #run} fail if mfsmaster cannot be reached from the clients' addresses for {@link #PATH_TIMEOUT}. */
    private void monitorPath() throws InterruptedException {
        int failures = 0;
        while (!finished.await(PROBE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
            try {
                long startedAt = BootClock.nanos();
                if (!suspended && !probedClients.isEmpty()) {
                    // One banned client must not end the protection of the others.
                    sockets.probe(probedClients.get(failures % probedClients.size()));
                }
                pathWorkedAt = startedAt;
                failures = 0;
            } catch (IOException e) {
                if (++failures >= MIN_FAILED_PROBES && BootClock.nanos() - pathWorkedAt >= PATH_TIMEOUT.toNanos()) {
                    pathFailure = Optional.of(e);
                }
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

    /**
     * Suspends the proxy's timeouts whenever synchronous replication holds back mfsmaster's replies for a long time.
     * The supplier returns when the oldest held reply started to wait; see {@link Recovery#watchHeldReplies}.
     */
    void watchHeldReplies(Supplier<Optional<Long>> heldSince) {
        repliesHeldSince = heldSince;
    }

    AppendRisks appendRisks() {
        return appendRisks;
    }

    ResendReport resends() {
        return resends;
    }

    Counters counters() {
        return counters;
    }

    /**
     * Returns the time that the next leader must add to the length of the outage if this master fails now. This is the
     * latest value of {@link RecoveryPolicy#unresolvedOutage}, or zero once the proxy has stopped.
     */
    Duration unresolvedOutage() {
        return unresolvedOutage;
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
        SelectionKey listening = sockets.listener().register(selector, SelectionKey.OP_ACCEPT);
        capacity = Math.max(sockets.maxDescriptors() - SPARE_DESCRIPTORS, sockets.maxDescriptors() / 4) / 2;
        long nextTick = BootClock.nanos();
        long nextStep = nextTick;
        while (!stopped && !(handingOver && connections.isEmpty())) {
            selector.select(TICK.toMillis());
            long now = BootClock.nanos();
            for (SelectionKey key : selector.selectedKeys()) {
                if (key.attachment() instanceof ProxyConnection connection && key.isValid()) {
                    connection.ready(key, buffer, now);
                    unflushed.add(connection);
                } else if (key.equals(listening) && key.isValid()) {
                    acceptAll(selector, now);
                } else if (key.isValid()) {
                    var channel = (SocketChannel) key.interestOps(0).channel();
                    accepted.readable(channel, channel.socket().getInetAddress(), now);
                }
            }
            selector.selectedKeys().clear();
            connectAccepted(selector, now);
            if (now - nextTick >= 0 || isTickUrgent()) {
                tick(selector, now);
                ticks.release();
                nextTick = BootClock.nanos() + policy.tickInterval().toNanos();
            }
            if (now - nextStep >= 0 && now - listenerClosedAt.orElse(now) > 0 && suspendedAt.isEmpty()) {
                nextStep = now + TICK.toNanos();
                continueHandover(now);
            }
            pacing.setDemand(policy.demand(now));
            if (listening.isValid()) {
                listening.interestOps(acceptPaused ? 0 : SelectionKey.OP_ACCEPT);
            }
            while (!unflushed.isEmpty()) {
                List<ProxyConnection> due = List.copyOf(unflushed);
                unflushed.clear();
                for (ProxyConnection connection : due) {
                    connection.flush();
                    grownBytes += connection.takeGrowth();
                }
            }
        }
    }

    private boolean isTickUrgent() {
        return grownBytes > MAX_UNCHECKED_BYTES || (suspended && suspendedAt.isEmpty()) || ticks.hasQueuedThreads();
    }

    /**
     * A failure, such as a lack of file descriptors, is only logged, so that it does not disconnect the existing
     * clients.
     */
    private void acceptAll(Selector selector, long now) {
        try {
            for (int count = 0; count < MAX_ACCEPTS; count++) {
                Optional<SocketChannel> channel = sockets.accept();
                if (channel.isEmpty()) {
                    return;
                }
                channel.get().register(selector, SelectionKey.OP_READ);
                accepted.add(channel.get(), now);
            }
        } catch (IOException e) {
            logConnectionFailure("accept a connection", e);
            acceptPaused = true;
            accepted.turnedAway(now);
        }
    }

    private void connectAccepted(Selector selector, long now) throws IOException {
        if (accepted.expire(2 * (capacity - connections.size() + MAX_ACCEPTS), now)) {
            policy.turnedAway(now);
        }
        if (accepted.isStuck()) {
            throw new IOException("it could not admit more than " + connections.size()
                    + " connections. Raise the agent's limit of " + sockets.maxDescriptors()
                    + " open files (LimitNOFILE) to at least 65536, and check the host's load");
        }
        connecting.removeIf(connection -> !connection.isConnecting(now));
        int room = movingPort ? 0 : Math.min(MAX_CONNECTING - connecting.size(), capacity - connections.size());
        for (int count = 0; count < room && accepted.hasNext(); count++) {
            SocketChannel downstream = accepted.next();
            InetAddress client = downstream.socket().getInetAddress();
            if (probedClients.size() < MIN_FAILED_PROBES && !probedClients.contains(client)) {
                probedClients.add(client);
            }
            try {
                if (count == 0) {
                    sockets.restoreRules(); // Otherwise mfsmaster might see another address, and apply its exports.
                }
                var connection = new ProxyConnection(
                        downstream, sockets.connectAs(client), selector, sockets, policy, unflushed::add);
                connections.add(connection);
                connecting.add(connection);
                unflushed.add(connection);
            } catch (IOException e) {
                logConnectionFailure("connect to mfsmaster for " + client.getHostAddress(), e);
                discard(downstream);
            }
        }
    }

    private void discard(SocketChannel downstream) {
        try (downstream) {
            sockets.makeCloseVisible(downstream);
        } catch (IOException e) {
            logConnectionFailure("close a connection", e);
        }
    }

    private void logConnectionFailure(String action, IOException e) {
        LOG.log(
                failureLogged ? Level.DEBUG : Level.WARNING,
                "recovery proxy: could not {0}: {1}",
                action,
                e.getMessage());
        failureLogged = true;
    }

    private void tick(Selector selector, long now) throws IOException {
        if (pathFailure.isPresent()) {
            throw pathFailure.orElseThrow();
        }
        grownBytes = 0;
        acceptPaused = false;
        for (ProxyConnection connection : connections) {
            countReconnection(connection);
            if (connection.hasConnectTimedOut(now)) {
                connection.close(true);
            } else if (connection.hasCloseTimedOut(now)) {
                connection.close(false);
            } else if (connection.hasStoppedReading(now)) {
                evict(connection, "it does not read its replies");
            }
        }
        limitUnregistered();
        removeClosed();
        while (!failed.isEmpty() && pathWorkedAt - failed.getFirst().failedAt().orElseThrow() > 0) {
            ProxyConnection connection = failed.removeFirst();
            connection.reset(!connection.hasMasterResponded());
        }
        limitMemory();
        Optional<Long> heldSince = repliesHeldSince.get().filter(since -> now - since >= LONG_HOLD.toNanos());
        boolean unreachable = suspended || heldSince.isPresent();
        if (unreachable && suspendedAt.isEmpty()) {
            suspendedAt = OptionalLong.of(heldSince.orElse(now));
        }
        suspendedAt.ifPresent(since -> policy.suspended(Duration.ofNanos(now - since), now));
        if (!unreachable) {
            suspendedAt = OptionalLong.empty();
            policy.updatePacing(pacing.turn());
            policy.tick(registration.get(), now);
            if (listenerClosedAt.isEmpty() && policy.isRecovered(now) && prepareMove.getAsBoolean()) {
                acceptAll(selector, now); // Closing the listener resets what is left in its backlog.
                closeListener(selector);
                listenerClosedAt = OptionalLong.of(now);
            }
            logPendingWork(now);
        }
        unresolvedOutage = policy.unresolvedOutage(now);
        publish();
    }

    private void removeClosed() {
        connections.stream()
                .filter(connection -> connection.failedAt().isPresent())
                .forEach(failed::add);
        connections.removeIf(ProxyConnection::isClosed);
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

    /** Takes the next step of the handover. Clients leave only when mfsmaster has the client port. */
    private void continueHandover(long now) {
        if (handingOver) {
            try {
                policy.handOver(sockets.masterBacklog(), now);
            } catch (IOException e) {
                logConnectionFailure("read mfsmaster's backlog, so the handover is slow", e);
            }
            return;
        }
        // The move resets the connections in mfsmaster's backlog.
        movingPort |= (connecting.isEmpty() && !accepted.hasNext())
                || now - listenerClosedAt.getAsLong() >= LAST_CONNECT_TIMEOUT.toNanos();
        if (movingPort && movePort.get().getCount() == 0) {
            accepted.discardAll();
            handingOver = true;
            policy.startHandover();
        }
    }

    private void closeListener(Selector selector) throws IOException {
        sockets.listener().close();
        selector.selectNow(); // A channel that is registered with a selector is closed only at the next select.
    }

    private void publish() {
        long now = suspendedAt.orElseGet(BootClock::nanos);
        appendRisks = policy.appendRisks(now);
        int logged = resends.failed().size();
        resends = policy.resendReport(now);
        resends.failed().stream()
                .skip(logged)
                .forEach(request -> LOG.log(
                        Level.WARNING,
                        "a request failed with EIO because it may have been executed already; check its result: {0}",
                        request.summary() + " (" + request.details() + ")"));
        counters = new Counters(
                handingOver,
                (int) connections.stream()
                        .filter(ProxyConnection::isProxiedSession)
                        .count(),
                policy.registeredTotal(),
                policy.delayedRequests(),
                policy.delayedTotal(),
                policy.resolvedCreates(),
                policy.replayedReplies());
    }
}
