package org.mfsha.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.NetworkNamespace;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * The mounts of a large site, emulated by one thread of this process. Each has its own address behind a router, a
 * session and an open file. One in ten is a holder of many open files and file locks, one in fifty changes a file once
 * a second, and the rest are idle. The public methods are thread-safe.
 */
public final class EmulatedMounts implements AutoCloseable {
    /** The usual number of open files of a holder. */
    public static final int HOLDER_FILES = 50;

    /** Every so many mounts, one is a holder. */
    public static final int MOUNTS_PER_HOLDER = 10;

    private static final int MOUNTS_PER_WORKER = 50;

    /** How many mounts start at once. It is below mfsmaster's listen backlog of 100. */
    private static final int STARTING = 64;

    /** The JDK's selector reports at most this many sockets at a time. */
    private static final int MAX_EVENTS = 1_024;

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private record Timer(long atNanos, Runnable action) {}

    private final InetSocketAddress master;
    private final MooseVersion version;
    private final int count;
    private final Selector selector = Selector.open();
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::atNanos));
    private final Queue<Runnable> commands = new ConcurrentLinkedQueue<>();
    private final FutureTask<Void> loop = new FutureTask<>(this::run);
    private final List<EmulatedApplication> holders = new CopyOnWriteArrayList<>();
    private final Map<EmulatedMount, Long> reconnectedAt = new ConcurrentHashMap<>();
    private final AtomicInteger connected = new AtomicInteger();
    private final AtomicInteger connections = new AtomicInteger();
    private final Random phases = new Random(0);
    private volatile Optional<String> failure = Optional.empty();
    private volatile boolean closed;
    private int started;

    private EmulatedMounts(Lab lab, int count) throws IOException, InterruptedException {
        this.master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
        this.version = lab.hosts().getFirst().moosefs().version();
        this.count = count;
    }

    /**
     * Starts the mounts, and returns when all have opened their files. Can be called once for each lab.
     *
     * @param count the number of mounts; at most 65,000. Each takes a file descriptor of this process
     * @param holderFiles the number of open files of each holder
     */
    public static EmulatedMounts start(Lab lab, int count, int holderFiles)
            throws IOException, InterruptedException, TimeoutException {
        NetworkNamespace router = new LabNetwork(lab.spec().name()).attachEmulatedMounts(lab.hosts(HostKind.CANDIDATE));
        var site = new EmulatedMounts(lab, count);
        router.call(() ->
                Thread.ofPlatform().daemon().name("emulated-mounts").start(site.loop)); // It inherits the namespace.
        var ready = new CountDownLatch(count);
        for (int i = 0; i < STARTING; i++) {
            site.commands.add(() -> site.startNext(holderFiles, ready));
        }
        try {
            site.await("the emulated mounts to open their files", TIMEOUT, () -> ready.getCount() == 0);
        } catch (IOException | InterruptedException | TimeoutException e) {
            site.close();
            throw e;
        }
        return site;
    }

    private void startNext(int holderFiles, CountDownLatch ready) {
        if (started == count) {
            return;
        }
        int number = ++started;
        var mount = new EmulatedMount(this, LabNetwork.emulatedAddress(number), version);
        var application = new EmulatedApplication(this, mount, number);
        boolean isHolder = number % MOUNTS_PER_HOLDER == 0;
        if (isHolder) {
            holders.add(application);
        }
        mount.mount(
                Duration.ofMillis(phases.nextInt(1_000)),
                () -> application.openFiles(isHolder ? holderFiles : 1, () -> {
                    if (number % MOUNTS_PER_WORKER == 1) {
                        application.work();
                    }
                    ready.countDown();
                    startNext(holderFiles, ready);
                }));
    }

    /** Lets each holder lock this many chunks, one in each file. The locks expire after two minutes. */
    public void startWrites(int chunks) throws IOException, InterruptedException, TimeoutException {
        runOnHolders((holder, done) -> holder.startWrites(chunks, done));
    }

    /** Lets the holders end their writes, and waits for the replies. */
    public void endWrites() throws IOException, InterruptedException, TimeoutException {
        runOnHolders(EmulatedApplication::endWrites);
    }

    private void runOnHolders(BiConsumer<EmulatedApplication, Runnable> action)
            throws IOException, InterruptedException, TimeoutException {
        var done = new CountDownLatch(holders.size());
        holders.forEach(holder -> commands.add(() -> action.accept(holder, done::countDown)));
        await("the requests of the emulated mounts", TIMEOUT, () -> done.getCount() == 0);
    }

    /** Starts a measurement for {@link #awaitReconnections} and {@link #connections}. */
    public void forgetReconnections() {
        reconnectedAt.clear();
        connections.set(0);
    }

    /** Returns the number of TCP connections that the mounts have established, even if no registration followed. */
    public int connections() {
        return connections.get();
    }

    /** Waits until every mount has reconnected once, and returns when the last did ({@link System#nanoTime}). */
    public long awaitReconnections(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        await("the emulated mounts to reconnect", timeout, () -> reconnectedAt.size() == count);
        return Collections.max(reconnectedAt.values());
    }

    /** Waits until all mounts are connected. Like every wait, it fails if a session or a request was ever refused. */
    public void awaitConnected(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        await("the emulated mounts to be connected", timeout, () -> connected.get() == count);
    }

    private void await(String event, Duration timeout, BooleanSupplier condition)
            throws IOException, InterruptedException, TimeoutException {
        try {
            Await.until(event, timeout, () -> loop.isDone() || failure.isPresent() || condition.getAsBoolean());
        } catch (TimeoutException e) {
            throw new TimeoutException(e.getMessage() + "; " + connected + " of " + count + " are connected");
        }
        if (loop.state() == Future.State.FAILED) {
            throw new LabException("the emulation of the mounts failed: " + loop.exceptionNow(), loop.exceptionNow());
        }
        if (failure.isPresent()) {
            throw new LabException(failure.orElseThrow());
        }
    }

    private Void run() throws IOException, InterruptedException {
        try {
            while (!closed) {
                // Waking up for each message would take much of the CPU time that the system under test needs.
                Thread.sleep(1);
                long now = System.nanoTime();
                while (selector.selectNow(key -> ((EmulatedMount) key.attachment()).ready()) == MAX_EVENTS) {
                    // A reply that has arrived in time must be read before its timeout is checked.
                }
                while (!timers.isEmpty() && now - timers.element().atNanos >= 0) {
                    timers.remove().action.run();
                }
                while (!commands.isEmpty()) {
                    commands.remove().run();
                }
            }
            return null;
        } finally {
            selector.keys().forEach(key -> close(key.channel()));
            selector.close();
        }
    }

    InetSocketAddress master() {
        return master;
    }

    void after(Duration delay, Runnable action) {
        timers.add(new Timer(System.nanoTime() + delay.toNanos(), action));
    }

    SocketChannel open(InetAddress source, EmulatedMount mount) {
        try {
            SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET);
            channel.configureBlocking(false).register(selector, SelectionKey.OP_CONNECT, mount);
            return channel.setOption(StandardSocketOptions.TCP_NODELAY, true).bind(new InetSocketAddress(source, 0));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void awaitInput(SocketChannel channel) {
        channel.keyFor(selector).interestOps(SelectionKey.OP_READ);
    }

    void established() {
        connections.incrementAndGet();
    }

    void connected(EmulatedMount mount) {
        connected.incrementAndGet();
        reconnectedAt.putIfAbsent(mount, System.nanoTime());
    }

    void disconnected() {
        connected.decrementAndGet();
    }

    void failed(InetAddress mount, String reason) {
        failure = Optional.of("the emulated mount at " + mount.getHostAddress() + ": " + reason);
    }

    void close(SelectableChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Closes the connections in the background, without unmounting. */
    @Override
    public void close() {
        closed = true;
    }
}
