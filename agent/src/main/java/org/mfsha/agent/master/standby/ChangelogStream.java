package org.mfsha.agent.master.standby;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MetaloggerEvent;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Receives changelog entries from one mfsmaster over the metalogger protocol and appends them to a sink, until closed.
 * Reconnects automatically. Fills gaps from a {@link GapFiller}, because mfsmaster silently resumes at a later version
 * if it no longer has the requested entries in memory.
 */
public final class ChangelogStream implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ChangelogStream.class.getName());
    /**
     * The longest wait for a message from mfsmaster. If none arrives although mfsmaster is known to have newer entries,
     * the connection is replaced.
     */
    private static final Duration READ_TIMEOUT = Duration.ofMillis(200);

    private static final long RECONNECT_MILLIS = 50;

    /** A new leader confirms nothing until a standby has connected, so a new stream first tries more often. */
    private static final long FIRST_RECONNECT_MILLIS = 10;

    private static final int FIRST_ATTEMPTS = 30;

    /** Bounds memory use. Writing a batch of this size costs little more than writing a few entries. */
    private static final int MAX_BATCH_ENTRIES = 1_000;

    private static final int MAX_BATCH_CHARS = 256 * 1024;

    /** The minimum interval between progress notifications while entries keep arriving. */
    private static final Duration NOTIFY_INTERVAL = Duration.ofMillis(25);

    /**
     * Entries that are still unwritten after this timeout are discarded, even acknowledged ones. The timeout is
     * therefore just below the 30 s after which a stalled takeover is aborted.
     */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(25);

    /** The time that the stream's thread gets to exit after its connection was closed. */
    private static final Duration ABORT_TIMEOUT = Duration.ofMillis(500);

    private final InetSocketAddress master;
    private final Connector connector;
    private final ChangelogSink sink;
    private final GapFiller filler;
    private final Listener listener;
    private final ChangelogAppender appender;
    private final long batchDelayNanos;
    private final Thread thread;
    /** Held while entries are processed, but not while waiting for the first one. */
    private final ReentrantLock processingLock = new ReentrantLock();

    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final ConcurrentHashMap<Long, CompletableFuture<Long>> barriers = new ConcurrentHashMap<>();
    private volatile Optional<MetaloggerClient> client = Optional.empty();
    private volatile boolean running = true;
    /** The connection state that was last reported to the listener. Used only by the stream's thread. */
    private boolean connected;

    /** Whether entries have been appended since the listener was last notified. */
    private boolean notificationPending;

    /**
     * The last {@link GapFiller#knownVersion} because of which a silent connection was replaced. Each version causes at
     * most one reconnection, because reconnecting does not help if mfsmaster is hung.
     */
    private long reconnectedFor;

    private long lastNotifiedNanos = System.nanoTime() - NOTIFY_INTERVAL.toNanos();

    /** A second source for the entries that mfsmaster can no longer send. */
    public interface GapFiller {
        /**
         * Fetches entries that start at {@code version}. Must have no side effects, because the stream may be closed
         * before the call returns.
         */
        FetchResult fetch(long version) throws IOException;

        /**
         * Returns whether to fetch before every connection attempt as well, because this source may be reachable when
         * mfsmaster is not.
         */
        default boolean fetchesBeforeConnect() {
            return false;
        }

        /** Returns a version that mfsmaster is known to have reached, or 0. Must not block. */
        default long knownVersion() {
            return 0;
        }
    }

    /** The result of a fetch from a {@link GapFiller}. */
    public interface FetchResult {
        /** Accepts the result and returns its entries, or an empty list if none were available. */
        List<ChangelogEntry> accept() throws IOException;
    }

    /** Determines the current end of an mfsmaster's log. */
    public interface EndProbe {
        /** Returns the version that follows the entries of all requests that mfsmaster received before this call. */
        long nextVersion() throws IOException, InterruptedException;
    }

    /** Opens connections to mfsmaster. */
    public interface Connector {
        /** Connects to the metalogger port without sending anything. */
        MetaloggerClient connect(InetSocketAddress master) throws IOException;
    }

    /** A call that blocks on the network. */
    private interface BlockingCall<T> {
        T call() throws IOException;
    }

    /** Receives the events of a stream, on the stream's thread. */
    public interface Listener {
        /** Called when the stream connects or disconnects. */
        void onConnectionChanged(boolean isConnected);

        /** Called after new entries have been appended to the sink. */
        void onAdvanced();

        /**
         * Called when the sink has all entries before {@code nextVersion}. The value 0 means that no further entries
         * may be acknowledged until the next call.
         */
        default void onStored(long nextVersion) {}

        /**
         * Called when the stream has failed permanently.
         *
         * @param diverged true if the sink and mfsmaster have different entries for the same version; false if, for
         *     example, entries are unavailable from every source
         */
        void onFailed(String reason, boolean diverged);
    }

    private ChangelogStream(
            InetSocketAddress master,
            Connector connector,
            ChangelogSink sink,
            GapFiller filler,
            Listener listener,
            Duration batchDelay) {
        this.master = master;
        this.connector = connector;
        this.sink = sink;
        this.filler = filler;
        this.listener = listener;
        this.appender = new ChangelogAppender(sink, this::fetchMissing, listener::onAdvanced);
        this.batchDelayNanos = batchDelay.toNanos();
        this.thread = Workers.unstarted("changes-" + master.getHostString(), this::run);
    }

    /**
     * Starts a stream.
     *
     * @param master the metalogger port of the leader's mfsmaster
     * @param batchDelay how long to let entries accumulate after each batch. Under load, one wakeup then handles many
     *     entries, on this host and on the leader. The entries wait in this host's kernel buffer, so they are not lost
     *     if the leader fails.
     */
    public static ChangelogStream start(
            InetSocketAddress master,
            Connector connector,
            ChangelogSink sink,
            GapFiller filler,
            Listener listener,
            Duration batchDelay) {
        var stream = new ChangelogStream(master, connector, sink, filler, listener, batchDelay);
        stream.thread.start();
        return stream;
    }

    /**
     * Sends a barrier request. The result completes with the sink's next version once all entries have arrived that
     * mfsmaster produced before it read the request.
     */
    private CompletableFuture<Long> barrier() {
        var done = new CompletableFuture<Long>();
        Optional<MetaloggerClient> current = client;
        if (current.isEmpty()) {
            done.completeExceptionally(new IOException("not connected to " + master));
            return done;
        }
        try {
            synchronized (barriers) { // The reply can arrive before the request is registered.
                barriers.put(current.get().barrier(), done);
            }
            LockSupport.unpark(thread); // Cut the batch delay short, because a caller is waiting.
        } catch (IOException e) {
            done.completeExceptionally(e);
        }
        return done;
    }

    /**
     * Waits until mfsmaster has no more entries to send. The caller must block all clients first.
     *
     * @param deadlineNanos the deadline on {@code CLOCK_BOOTTIME}
     * @return the sink's next version; the sink then has every entry that was acknowledged to clients
     * @throws IOException if entries keep arriving or mfsmaster does not reply
     */
    public long drain(long deadlineNanos) throws IOException, InterruptedException {
        return awaitStableEnd(deadlineNanos, () -> awaitBarrier(deadlineNanos));
    }

    /** Probes the end of the log until two consecutive probes return the same version, and returns that version. */
    public static long awaitStableEnd(long deadlineNanos, EndProbe probe) throws IOException, InterruptedException {
        long previous = -1;
        while (BootClock.nanos() < deadlineNanos) {
            long current = probe.nextVersion();
            if (current == previous) {
                return current;
            }
            previous = current;
        }
        throw new IOException("mfsmaster keeps producing changelog entries although all clients are blocked");
    }

    private long awaitBarrier(long deadlineNanos) throws IOException, InterruptedException {
        try {
            return barrier().get(deadlineNanos - BootClock.nanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException("could not drain the changelog entries of mfsmaster: " + Failures.causeMessage(e), e);
        } catch (TimeoutException e) {
            throw new IOException("mfsmaster did not reply in time during the drain", e);
        }
    }

    /** Returns whether the stream is still receiving entries or trying to reconnect. */
    public boolean isAlive() {
        return thread.isAlive() && running;
    }

    /**
     * Stops the stream. When this returns, all entries that had arrived are in the sink, and no further entries are
     * appended.
     *
     * @throws IOException if the entries could not be appended within 25 seconds; the remaining ones are discarded
     */
    @Override
    public void close() throws IOException {
        running = false;
        closed.complete(null);
        LockSupport.unpark(thread);
        try {
            disconnectIfIdle();
            if (!thread.join(CLOSE_TIMEOUT)) {
                Optional<MetaloggerClient> current = client;
                if (current.isPresent()) {
                    current.get().close();
                }
                thread.join(ABORT_TIMEOUT);
                throw new IOException("the changelog stream from " + master + " did not stop in time");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while closing the changelog stream from " + master, e);
        }
    }

    /**
     * Ends the wait of the stream's thread for the next entry. If that thread is busy or has unread entries, it closes
     * the connection itself after it has read them: they may already have been acknowledged to the leader.
     */
    private void disconnectIfIdle() throws IOException {
        if (processingLock.tryLock()) {
            try {
                Optional<MetaloggerClient> current = client;
                if (current.isPresent() && !current.get().hasInput()) {
                    current.get().close();
                }
            } finally {
                processingLock.unlock();
            }
        }
    }

    private void run() {
        String lastFailure = "";
        for (long attempt = 0; running; attempt++) {
            try (MetaloggerClient connection = connect()) {
                client = Optional.of(connection);
                follow(connection);
                lastFailure = "";
            } catch (ChangelogAppender.FatalStreamException e) {
                running = false;
                listener.onFailed(Failures.message(e), e.diverged);
            } catch (IOException | IllegalArgumentException e) {
                String failure = Failures.message(e);
                if (running && !failure.equals(lastFailure)) {
                    LOG.log(
                            Level.INFO,
                            "could not receive changelog entries from {0}; reconnecting: {1}",
                            master,
                            failure);
                    lastFailure = failure;
                }
            } catch (RuntimeException | Error e) {
                LOG.log(Level.ERROR, "the changelog stream from " + master + " failed", e);
                running = false;
                listener.onFailed("internal error: " + e, false);
            } finally {
                notifyAdvanced();
                client = Optional.empty();
                barriers.values()
                        .forEach(waiting -> waiting.completeExceptionally(
                                new IOException("the connection to mfsmaster was closed")));
                barriers.clear();
                notifyConnected(false);
            }
            sleepBeforeReconnecting(attempt < FIRST_ATTEMPTS ? FIRST_RECONNECT_MILLIS : RECONNECT_MILLIS);
        }
    }

    private MetaloggerClient connect() throws IOException {
        if (filler.fetchesBeforeConnect()) {
            appender.fillGap(_ -> false); // This may be the only source.
            listener.onStored(sink.nextVersion());
        }
        return callUntilClosed(() -> connector.connect(master), ChangelogStream::closeUnused);
    }

    /**
     * Notifies the listener only when the state changes. Without a leader, the stream tries to connect many times per
     * second.
     */
    private void notifyConnected(boolean isConnected) {
        if (connected != isConnected) {
            connected = isConnected;
            listener.onConnectionChanged(isConnected);
        }
    }

    /**
     * Runs a blocking call on another thread, and waits until it returns or this stream is closed. A connection attempt
     * to a host that has just failed hangs, and must not delay the takeover.
     *
     * @param dispose disposes of a result that arrives after the stream was closed
     */
    private <T> T callUntilClosed(BlockingCall<T> call, Consumer<T> dispose) throws IOException {
        var result = new CompletableFuture<T>();
        Workers.start("fetch-" + master.getHostString(), () -> {
            try {
                result.complete(call.call());
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        CompletableFuture.anyOf(result, closed).handle((_, _) -> true).join();
        if (closed.isDone()) {
            var _ = result.thenAccept(dispose);
            throw new IOException("the changelog stream is closed");
        }
        try {
            return result.join();
        } catch (CompletionException e) {
            throw new IOException(Failures.causeMessage(e), e);
        }
    }

    private static void closeUnused(MetaloggerClient connection) {
        try {
            connection.close();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not close an unused connection to mfsmaster", e);
        }
    }

    /**
     * Waits briefly before the next attempt. There is no notification when mfsmaster listens again, and frequent
     * attempts are cheap on a local network.
     */
    private void sleepBeforeReconnecting(long millis) {
        try {
            closed.get(millis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            // The stream is still open.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            running = false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("the close signal unexpectedly completed with an exception", e);
        }
    }

    private void follow(MetaloggerClient connection) throws IOException {
        appender.fillGap(next -> filler.knownVersion() > 0 && next >= filler.knownVersion());
        connection.registerResume(sink.nextVersion());
        notifyConnected(true);
        listener.onStored(sink.nextVersion());
        while (running) {
            long expected = filler.knownVersion();
            Optional<MetaloggerEvent> event = connection.next(READ_TIMEOUT);
            if (event.isEmpty() && expected > Math.max(sink.nextVersion(), reconnectedFor)) {
                failIfSilent(connection, expected);
            }
            processEvents(event, connection);
        }
        processEvents(
                connection.next(Duration.ZERO), connection); // Process the entries that arrived just before the close.
    }

    /**
     * Throws an exception if the connection has delivered nothing although mfsmaster has newer entries, so that the
     * caller reconnects. That is faster than waiting for TCP. After a network failure, its next retransmission can take
     * as long as the failure has lasted (RFC 6298, section 5.5).
     */
    private void failIfSilent(MetaloggerClient connection, long expected) throws IOException {
        listener.onStored(0); // An entry that arrives after the check is discarded, so it must not be acknowledged.
        if (!connection.hasInput()) {
            reconnectedFor = expected;
            throw new IOException("mfsmaster has newer changelog entries, but the connection delivers none");
        }
        listener.onStored(sink.nextVersion());
    }

    /** Processes an event and all following ones, until none arrives within the batch delay. */
    private void processEvents(Optional<MetaloggerEvent> first, MetaloggerClient connection) throws IOException {
        processingLock.lock();
        try {
            Optional<MetaloggerEvent> event = first;
            while (event.isPresent()) {
                event = processBatch(event, connection);
                if (isNotificationDue()) {
                    notifyAdvanced();
                }
                if (event.isEmpty() && running) {
                    awaitBatchDelay();
                    event = connection.next(Duration.ZERO);
                }
            }
        } finally {
            notifyAdvanced(); // Also covers the last entries of a failed leader.
            processingLock.unlock();
        }
    }

    /** Processes one batch. Returns the first event after it, or empty if none is available yet. */
    private Optional<MetaloggerEvent> processBatch(Optional<MetaloggerEvent> first, MetaloggerClient connection)
            throws IOException {
        Optional<MetaloggerEvent> event = first;
        List<ChangelogEntry> entries = new ArrayList<>();
        try {
            for (int chars = 0;
                    event.isPresent() && entries.size() < MAX_BATCH_ENTRIES && chars < MAX_BATCH_CHARS;
                    event = connection.next(Duration.ZERO)) {
                if (event.get() instanceof MetaloggerEvent.NewEntry change) {
                    entries.add(change.entry());
                    chars += change.entry().text().length();
                } else if (event.get() instanceof MetaloggerEvent.Barrier(long id)) {
                    append(entries);
                    entries.clear();
                    completeBarrier(id);
                }
            }
        } finally { // Also append the last entries received before a connection failure.
            append(entries);
        }
        return event;
    }

    private boolean isNotificationDue() {
        return System.nanoTime() - lastNotifiedNanos >= NOTIFY_INTERVAL.toNanos();
    }

    private void notifyAdvanced() {
        if (notificationPending) {
            notificationPending = false;
            lastNotifiedNanos = System.nanoTime();
            listener.onAdvanced();
        }
    }

    private void append(List<ChangelogEntry> lines) throws IOException {
        if (lines.isEmpty()) {
            return;
        }
        notificationPending = true;
        appender.append(lines);
        listener.onStored(sink.nextVersion());
    }

    private void awaitBatchDelay() {
        if (running && barriers.isEmpty()) {
            LockSupport.parkNanos(this, batchDelayNanos);
        }
    }

    private void completeBarrier(long barrier) {
        synchronized (barriers) {
            Optional.ofNullable(barriers.remove(barrier)).ifPresent(waiting -> waiting.complete(sink.nextVersion()));
        }
    }

    private List<ChangelogEntry> fetchMissing() throws IOException {
        return callUntilClosed(() -> filler.fetch(sink.nextVersion()), _ -> {}).accept();
    }
}
