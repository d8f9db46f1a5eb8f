package org.mfsha.agent.standby;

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
import org.mfsha.moosefs.files.Journal;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MetaloggerEvent;

/**
 * Follows one mfsmaster as a metalogger does and feeds every change into a sink, until closed. It reconnects by itself,
 * and fills gaps from elsewhere: the master resumes silently too late when it no longer has old changes in memory.
 */
public final class ChangeStream implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ChangeStream.class.getName());
    private static final Duration PATIENCE = Duration.ofMillis(500);
    private static final long RECONNECT_MILLIS = 50;
    /** Bounds memory; a write of as many costs hardly more than one of a few. */
    private static final int BATCH_LINES = 1_000;

    /** Whoever hears of the sink's progress need not hear more often while it goes on. */
    private static final Duration NEWS_PAUSE = Duration.ofMillis(25);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(3);
    /** To take what is here already takes a few milliseconds at most, unless a disk hangs. */
    private static final long LAST_TAKE_MILLIS = 100;

    private final InetSocketAddress master;
    private final Connector connector;
    private final ChangeSink sink;
    private final GapFiller filler;
    private final Listener listener;
    private final long gatheringNanos;
    private final Thread thread;
    /** Held while changes are taken, not while waiting for the first one. */
    private final ReentrantLock taking = new ReentrantLock();

    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final ConcurrentHashMap<Long, CompletableFuture<Long>> barriers = new ConcurrentHashMap<>();
    private volatile Optional<MetaloggerClient> client = Optional.empty();
    private volatile boolean running = true;
    /** What was told last; only the stream's thread uses it. */
    private boolean connected;

    /** Whether the sink has more than its listener knows. */
    private boolean hasNews;

    private long toldNanos = System.nanoTime() - NEWS_PAUSE.toNanos();

    /** Where missing changes come from. */
    public interface GapFiller {
        /** Asks for changes from a version on. Nobody may wait any more when the answer comes: it changes nothing. */
        Filling ask(long version) throws IOException;

        /** Whether it is asked before each attempt to connect, too, because the master may be out of reach where it is not. */
        default boolean standsIn() {
            return false;
        }
    }

    /** An answer to a {@link GapFiller}. */
    public interface Filling {
        /** Takes it: as many changes as there are; empty when there is none of them. */
        List<LogLine> take() throws IOException;
    }

    /** Where a master's changes end. */
    public interface End {
        /** The version after everything that the master had been asked to do before this was called. */
        long look() throws IOException, InterruptedException;
    }

    /** Reaches the master. */
    public interface Connector {
        /** Connects; nothing is sent yet. */
        MetaloggerClient connect(InetSocketAddress master) throws IOException;
    }

    /** Something that waits for the network. */
    private interface Question<T> {
        T ask() throws IOException;
    }

    /** Who hears of the stream's fate; called from the stream's thread. */
    public interface Listener {
        /** The stream is connected, or not any more. */
        void connected(boolean now);

        /** The sink has more than before. */
        void advanced();

        /** The sink has every change before a version. */
        default void has(long nextVersion) {}

        /**
         * The sink cannot go on with this master.
         *
         * @param differs whether the two have made different changes; else some are missing everywhere
         */
        void broken(String why, boolean differs);
    }

    private ChangeStream(
            InetSocketAddress master,
            Connector connector,
            ChangeSink sink,
            GapFiller filler,
            Listener listener,
            Duration gathering) {
        this.master = master;
        this.connector = connector;
        this.sink = sink;
        this.filler = filler;
        this.listener = listener;
        this.gatheringNanos = gathering.toNanos();
        this.thread = Thread.ofPlatform()
                .daemon()
                .name("changes-" + master.getHostString())
                .unstarted(this::run);
    }

    /**
     * Starts following.
     *
     * @param master the metalogger port of the node that leads
     * @param gathering how long changes gather after some were taken: under load one awakening then serves many, instead
     *     of each change costing one, of this host and of the master. They are on this host meanwhile, in the kernel's
     *     buffer, so a leader that is lost takes none of them with it.
     */
    public static ChangeStream start(
            InetSocketAddress master,
            Connector connector,
            ChangeSink sink,
            GapFiller filler,
            Listener listener,
            Duration gathering) {
        var stream = new ChangeStream(master, connector, sink, filler, listener, gathering);
        stream.thread.start();
        return stream;
    }

    /**
     * Completes with the sink's next version once everything the master had changed when it read the request has
     * arrived.
     */
    public CompletableFuture<Long> barrier() {
        var done = new CompletableFuture<Long>();
        Optional<MetaloggerClient> current = client;
        if (current.isEmpty()) {
            done.completeExceptionally(new IOException("not connected to " + master));
            return done;
        }
        try {
            synchronized (barriers) { // The answer may be here before the question is noted.
                barriers.put(current.get().barrier(), done);
            }
            LockSupport.unpark(thread); // Somebody waits.
        } catch (IOException e) {
            done.completeExceptionally(e);
        }
        return done;
    }

    /**
     * Waits until the master has nothing more to tell. Whoever could make it change something must be held back before.
     *
     * @param deadlineNanos on the boot clock
     * @return the sink's next version: every change that anybody was told of has arrived
     * @throws IOException when it goes on or does not answer
     */
    public long drain(long deadlineNanos) throws IOException, InterruptedException {
        return awaitEnd(deadlineNanos, () -> passBarrier(deadlineNanos));
    }

    /** Looks where the changes end until they end there twice. */
    public static long awaitEnd(long deadlineNanos, End end) throws IOException, InterruptedException {
        long before = -1;
        while (BootClock.nanos() < deadlineNanos) {
            long now = end.look();
            if (now == before) {
                return now;
            }
            before = now;
        }
        throw new IOException("changes keep coming though all clients are held back");
    }

    private long passBarrier(long deadlineNanos) throws IOException, InterruptedException {
        try {
            return barrier().get(deadlineNanos - BootClock.nanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException(
                    "the master's changes cannot be drained: " + e.getCause().getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException("the master does not answer in time", e);
        }
    }

    /** Whether it still tries. */
    public boolean isAlive() {
        return thread.isAlive() && running;
    }

    /** Stops; what had arrived is in the sink when this returns, and nothing reaches it afterwards. */
    @Override
    public void close() throws IOException {
        running = false;
        closed.complete(null);
        LockSupport.unpark(thread);
        try {
            disconnect();
            if (!thread.join(CLOSE_LIMIT)) {
                throw new IOException("the stream from " + master + " does not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while closing the stream from " + master, e);
        }
    }

    /** What has arrived would be lost with the connection; who takes it disconnects, too. */
    private void disconnect() throws IOException, InterruptedException {
        boolean idle = taking.tryLock(LAST_TAKE_MILLIS, TimeUnit.MILLISECONDS);
        try {
            Optional<MetaloggerClient> current = client;
            if (current.isPresent() && !(idle && current.get().hasInput())) {
                current.get().close();
            }
        } finally {
            if (idle) {
                taking.unlock();
            }
        }
    }

    private void run() {
        String lastFailure = "";
        while (running) {
            try (MetaloggerClient connection = connect()) {
                client = Optional.of(connection);
                follow(connection);
                lastFailure = "";
            } catch (BrokenException e) {
                running = false;
                listener.broken(e.getMessage(), e.differs);
            } catch (IOException | IllegalArgumentException e) {
                String failure = String.valueOf(e.getMessage());
                if (running && !failure.equals(lastFailure)) {
                    LOG.log(Level.INFO, "following {0}: {1}", master, failure);
                    lastFailure = failure;
                }
            } catch (RuntimeException | Error e) {
                LOG.log(Level.ERROR, "following " + master + " failed", e);
                running = false;
                listener.broken("a fault of mfsha's own: " + e, false);
            } finally {
                tellNews();
                client = Optional.empty();
                barriers.values().forEach(waiting -> waiting.completeExceptionally(new IOException("disconnected")));
                barriers.clear();
                tellConnected(false);
            }
            pauseBeforeReconnecting();
        }
    }

    private MetaloggerClient connect() throws IOException {
        if (filler.standsIn()) {
            fill();
            listener.has(sink.nextVersion());
        }
        return ask(() -> connector.connect(master), ChangeStream::closeUnused);
    }

    /** Only what is new: while there is no leader this tries many times a second. */
    private void tellConnected(boolean now) {
        if (connected != now) {
            connected = now;
            listener.connected(now);
        }
    }

    /**
     * Asks, but waits for the answer only as long as this stream is wanted: a host that has just died does not answer a
     * connection request either, and its successor must not wait for that.
     *
     * @param unwanted disposes of an answer that comes too late
     */
    private <T> T ask(Question<T> question, Consumer<T> unwanted) throws IOException {
        var answer = new CompletableFuture<T>();
        Thread.ofPlatform().daemon().name("ask-" + master.getHostString()).start(() -> {
            try {
                answer.complete(question.ask());
            } catch (IOException | RuntimeException e) {
                answer.completeExceptionally(e);
            }
        });
        CompletableFuture.anyOf(answer, closed).handle((_, _) -> true).join();
        if (closed.isDone()) {
            var _ = answer.thenAccept(unwanted);
            throw new IOException("not wanted any more");
        }
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw new IOException(e.getCause().getMessage(), e);
        }
    }

    private static void closeUnused(MetaloggerClient connection) {
        try {
            connection.close();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "a connection nobody needed", e);
        }
    }

    /** Nothing announces that a master listens again; trying often is cheap on a local network. */
    private void pauseBeforeReconnecting() {
        try {
            closed.get(RECONNECT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            // Still wanted.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            running = false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("nothing can fail in being closed", e);
        }
    }

    private void follow(MetaloggerClient connection) throws IOException {
        fill();
        connection.registerResume(sink.nextVersion());
        tellConnected(true);
        listener.has(sink.nextVersion());
        while (running) {
            takeAll(connection.next(PATIENCE), connection);
        }
        takeAll(connection.next(Duration.ZERO), connection); // What came just before the end.
    }

    /** Takes an event and what follows it, until nothing more has gathered. */
    private void takeAll(Optional<MetaloggerEvent> first, MetaloggerClient connection) throws IOException {
        taking.lock();
        try {
            Optional<MetaloggerEvent> event = first;
            while (event.isPresent()) {
                event = takeBatch(event, connection);
                if (isNewsDue()) {
                    tellNews();
                }
                if (event.isEmpty() && running) {
                    gather();
                    event = connection.next(Duration.ZERO);
                }
            }
        } finally {
            tellNews(); // Also of the last changes of a leader that has died.
            taking.unlock();
        }
    }

    /** Returns the event after the batch; empty when there is none yet. */
    private Optional<MetaloggerEvent> takeBatch(Optional<MetaloggerEvent> first, MetaloggerClient connection)
            throws IOException {
        Optional<MetaloggerEvent> event = first;
        List<LogLine> changes = new ArrayList<>();
        try {
            for (; event.isPresent() && changes.size() < BATCH_LINES; event = connection.next(Duration.ZERO)) {
                if (event.get() instanceof MetaloggerEvent.Change change) {
                    changes.add(change.line());
                } else if (event.get() instanceof MetaloggerEvent.Barrier(long id)) {
                    append(changes);
                    changes.clear();
                    complete(id);
                }
            }
        } finally { // Also the last ones before the connection broke.
            append(changes);
        }
        return event;
    }

    private boolean isNewsDue() {
        return System.nanoTime() - toldNanos >= NEWS_PAUSE.toNanos();
    }

    private void tellNews() {
        if (hasNews) {
            hasNews = false;
            toldNanos = System.nanoTime();
            listener.advanced();
        }
    }

    private void append(List<LogLine> lines) throws IOException {
        if (lines.isEmpty()) {
            return;
        }
        hasNews = true;
        if (areNext(lines)) {
            sink.appendNext(lines);
        } else {
            for (LogLine line : lines) {
                append(line);
            }
        }
        sink.flush();
        listener.has(sink.nextVersion());
    }

    private boolean areNext(List<LogLine> lines) {
        long next = sink.nextVersion();
        for (LogLine line : lines) {
            if (line.version() != next++) {
                return false;
            }
        }
        return true;
    }

    private void gather() {
        if (running && barriers.isEmpty()) {
            LockSupport.parkNanos(this, gatheringNanos);
        }
    }

    private void complete(long barrier) {
        synchronized (barriers) {
            Optional.ofNullable(barriers.remove(barrier)).ifPresent(waiting -> waiting.complete(sink.nextVersion()));
        }
    }

    private void append(LogLine line) throws IOException {
        Journal.Outcome outcome = sink.append(line);
        if (outcome instanceof Journal.Outcome.Gap) {
            fill();
            outcome = sink.append(line);
        }
        check(outcome, line);
    }

    private static void check(Journal.Outcome outcome, LogLine line) throws BrokenException {
        switch (outcome) {
            case Journal.Outcome.Gap(long expected) ->
                throw new BrokenException(
                        "changes " + expected + " to " + (line.version() - 1) + " are not to be had", false);
            case Journal.Outcome.Diverged(LogLine present) ->
                throw new BrokenException(
                        "change " + line.version() + " is '" + line.text() + "' at the leader and '" + present.text()
                                + "' here",
                        true);
            default -> {}
        }
    }

    private void fill() throws IOException {
        List<LogLine> missing = missing();
        while (!missing.isEmpty()) {
            for (LogLine line : missing) {
                check(sink.append(line), line);
            }
            sink.flush();
            listener.advanced();
            missing = missing();
        }
    }

    private List<LogLine> missing() throws IOException {
        return ask(() -> filler.ask(sink.nextVersion()), _ -> {}).take();
    }

    /** Reconnecting does not help. */
    private static final class BrokenException extends IOException {
        private static final long serialVersionUID = 1L;

        private final boolean differs;

        private BrokenException(String message, boolean differs) {
            super(message);
            this.differs = differs;
        }
    }
}
