package org.mfsha.agent.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.leader.RawMount.ROOT;
import static org.mfsha.agent.leader.RawMount.SUPERUSER;
import static org.mfsha.agent.leader.RawMount.message;
import static org.mfsha.agent.master.ClientRequest.encode;
import static org.mfsha.agent.master.InterposedMaster.TIMEOUT;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.leader.RawMount;
import org.mfsha.agent.master.InterposedMaster;
import org.mfsha.agent.master.standby.PrivateHost.HostAction;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.protocol.Framer;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.registration.Registration.Progress;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.node.testing.Await;

/**
 * Tests the I/O of the recovery proxy with a real mfsmaster that lends its sockets. The test acts as the mounts,
 * including misbehaving ones. Extended attributes provide long requests and replies with a known content.
 */
final class ProxyLoopIT implements ProxyLoop.Host {
    private static final Progress WRITABLE =
            new Progress(1, 1, false, 0, 0, Optional.empty(), true, true, false, false);
    private static final Progress RECOVERED = new Progress(1, 1, false, 0, 0, Optional.empty(), true, true, true, true);
    private static final int STATFS = 402;
    private static final int OPEN = 430;
    private static final int READ_CHUNK = 432;
    private static final int WRITE_CHUNK = 434;
    private static final int TRUNCATE = 464;
    private static final int GETXATTR = 478;
    private static final int SETXATTR = 480;
    private static final int FLOCK = 492;
    private static final byte UNLOCK = 0;
    private static final byte LOCK_EXCLUSIVE = 4;
    private static final byte OK = 0;
    private static final int MISSING_INODE = 1_000;

    private final byte[] value = new byte[3 * Framer.MAX_BUFFERED_BYTES];

    /** The proxy's thread stops while the test holds the permit. */
    private final Semaphore mayRun = new Semaphore(1);

    private volatile Progress registration = Progress.NONE;
    private volatile Optional<Exception> failure = Optional.empty();
    private volatile long openFile = MISSING_INODE;
    private int maxDescriptors = 65_536;
    private InterposedMaster master;
    private ProxyLoop loop;
    private FutureTask<Boolean> running;

    @Test
    void keepsTheBytesAndTheAddressOfAConnectionThroughItsLoanAndItsReturn() throws Exception {
        withProxy(() -> {
            RawMount mount = mount();
            assertStoresValue(mount);
            awaitProxiedClients(1);
            assertStoresValue(mount);

            handOver();

            assertThat(loop.report().proxiedClientsTotal()).isOne();
            assertThat(loop.disruption()).isEmpty();
            stopProxy();
            assertStoresValue(mount);
            assertThat(mount().call(message(Packet.SESSION_LIST, (byte) 2)).array())
                    .containsSequence(encode((int) mount.session(), RawMount.ADDRESS.getAddress()));
        });
    }

    @Test
    void defersADelayedRequestAndTheReturnUntilALongMessageIsComplete() throws Exception {
        withProxy(() -> {
            RawMount mount = mount();
            mount.send(message(Packet.NOP, (Object) new byte[3_000_000]));
            byte[] request = newValue();
            mount.send(encode(message(STATFS, 2), Arrays.copyOf(request, 1_000)));
            Await.until("the delay", () -> loop.report().delayedRequests() == 1);
            awaitRelayed();
            registration = RECOVERED;
            Await.until("the handover", () -> loop.report().handingOver());
            awaitTick();
            assertThat(loop.report().delayedRequests()).isZero();

            mount.send(Arrays.copyOfRange(request, 1_000, request.length));

            assertSucceeds(mount.reply());
            assertThat(mount.reply().getInt()).isEqualTo(2);
            awaitProxiedClients(0);
            assertIsValue(mount.call(getValue(1)), 1);
        });
    }

    @Test
    void waitingLockIsGrantedAfterTheReturn() throws Exception {
        withProxy(() -> {
            RawMount holder = mount();
            RawMount waiter = mount();
            int inode = contend(holder, waiter);

            handOver();

            waiter.assertIsServed();
            assertSucceeds(holder.call(flock(inode, UNLOCK)));
            assertSucceeds(waiter.reply());
        });
    }

    @Test
    void returnsAConnectionThatAlwaysHasRequestsInFlight() throws Exception {
        withProxy(() -> {
            int inFlight = 32;
            RawMount mount = mount();
            assertStoresValue(mount);
            awaitProxiedClients(1);
            requestValues(mount, inFlight);

            int id = 1;
            for (int direct = 0; direct < 2 * inFlight; id++) {
                assertIsValue(mount.reply(), id);
                mount.send(getValue(id + inFlight));
                registration = RECOVERED;
                direct += loop.report().proxiedClients() == 0 ? 1 : 0;
            }
        });
    }

    @Test
    void holdsAReplyThatMfsmasterHasSentBeforeTheLeaseEnded() throws Exception {
        withMaster(() -> {
            RawMount holder = mount();
            startProxy(Map.of());
            RawMount waiter = mount();
            int inode = contend(holder, waiter);
            freeze();
            assertSucceeds(holder.call(flock(inode, UNLOCK)));
            master.catchUp();

            master.interposer().shortenLease(0);
            mayRun.release();
            awaitRelayed();
            awaitTick();

            assertThat(waiter.poll()).isEmpty();
            master.interposer().extendLease(Long.MAX_VALUE);
            assertSucceeds(waiter.reply());
        });
    }

    /** A mount that gets no replies cannot resend its writes, so that time must not count towards the recovery. */
    @Test
    void doesNotHandOverWhileMfsmasterHoldsItsReplies() throws Exception {
        withProxy(() -> {
            var ticks = new Semaphore(0);
            long heldSince = BootClock.nanos() - Duration.ofSeconds(1).toNanos();
            loop.watchHeldReplies(() -> {
                ticks.release();
                return Optional.of(heldSince);
            });
            assertThat(ticks.tryAcquire(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

            registration = RECOVERED;
            ticks.drainPermits();
            assertThat(ticks.tryAcquire(3, TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();

            assertThat(loop.report().handingOver())
                    .as("a handover while replies are held")
                    .isFalse();
            loop.watchHeldReplies(Optional::empty);
            handOver();
        });
    }

    @Test
    void sendsKeepAliveToAClientWhoseRequestItKeepsRetrying() throws Exception {
        withProxy(() -> {
            registration = WRITABLE; // mfsmaster has no chunkserver, and refuses each attempt.
            RawMount mount = mount();

            mount.send(message(WRITE_CHUNK, 1, mount.create("file"), 0, (byte) 1));

            Packet next = mount.receive();
            assertThat(next.type()).isEqualTo(Packet.NOP);
            assertThat(next.payload()).isEqualTo(encode(0));
            Await.until("a retry", () -> loop.report().delayedTotal() > 0);
        });
    }

    @Test
    void servesOthersWhileAClientDoesNotReadAndKeepsItsReplies() throws Exception {
        withProxy(() -> {
            int count = 300; // More than the kernel's socket buffers hold.
            RawMount slow = mount();
            assertStoresValue(slow);
            requestValues(slow, count);

            RawMount other = mount();
            for (int i = 0; i < count; i++) {
                other.assertIsServed(); // Each round of the proxy also adds to the slow client's socket.
                slow.keepAlive();
            }

            for (int id = 1; id <= count; id++) {
                assertIsValue(slow.reply(), id);
            }
        });
    }

    @Test
    void stopsReadingForAClientThatNeverReadsAndThenClosesItSoThatItBlocksNoOther() throws Exception {
        withProxy(() -> {
            registration = WRITABLE;
            RawMount deaf = mount();
            RawMount other = mount();
            int inode = other.create("file");
            assertStoresValue(deaf);
            long start = BootClock.nanos();
            requestValues(deaf, (int) (3 * ProxyLoop.MAX_RETAINED_BYTES / 2 / value.length));
            deaf.send(encode(message(READ_CHUNK, 10_000, inode, 0, (byte) 0), setValue(10_001, inode, new byte[1])));
            byte[] marker = message(GETXATTR, 1, inode, "user.value", (short) 0, SUPERUSER);
            Await.until("the last request", () -> other.call(marker).capacity() > 5);

            ByteBuffer reply = other.call(message(TRUNCATE, 1, inode, (byte) 0, SUPERUSER, 1L));

            assertThat(reply.capacity()).isGreaterThan(5);
            assertThat(Duration.ofNanos(BootClock.nanos() - start))
                    .as("the time until the close, which the memory limit would have caused earlier")
                    .isGreaterThanOrEqualTo(MooseConstants.SILENCE_TIMEOUT);
            awaitProxiedClients(1);
        });
    }

    @Test
    void closesOnlyTheConnectionThatSentAnOversizedMessage() throws Exception {
        withProxy(() -> {
            RawMount offender = mount();
            RawMount other = mount();

            offender.send(encode(SETXATTR, Framer.MAX_REQUEST_BYTES + 1));

            offender.awaitEnd();
            other.assertIsServed();
            awaitProxiedClients(1);
        });
    }

    @Test
    void closesTheLargestConnectionWhenMemoryIsExhausted() throws Exception {
        withProxy(() -> {
            byte[] content = new byte[20_000];
            int requests = 90;
            List<RawMount> mounts = new ArrayList<>();
            // Without the largest, 2 MB remain for the buffers that grow while mfsmaster is slow to read.
            while (mounts.size() < ProxyLoop.MAX_RETAINED_BYTES / content.length / requests) {
                mounts.add(mount());
            }
            RawMount largest = mounts.get(1);
            master.interposer().shortenLease(0); // The proxy keeps each request until its reply.

            for (RawMount mount : mounts) {
                for (int id = 1; id <= requests + (mount.equals(largest) ? 60 : 0); id++) {
                    mount.send(setValue(id, MISSING_INODE, content));
                }
            }

            largest.awaitEnd();
            mounts.remove(largest);
            master.interposer().extendLease(Long.MAX_VALUE);
            for (RawMount other : mounts) {
                for (int id = 1; id <= requests; id++) {
                    assertThat(other.reply().getInt()).isEqualTo(id);
                }
            }
        });
    }

    @Test
    void closesAConnectionOfTheLargestHostAlthoughAnotherHostHasTheLargestConnection() throws Exception {
        withProxy(() -> {
            byte[] content = new byte[20_000];
            int requests = 90;
            var largest = new RawMount(master, Inet4Address.ofLiteral("127.0.0.78"));
            List<RawMount> others = new ArrayList<>();
            while (others.size() <= ProxyLoop.MAX_RETAINED_BYTES / content.length / requests) {
                others.add(mount());
            }
            awaitProxiedClients(others.size() + 1);
            master.interposer().shortenLease(0); // The proxy keeps each request until its reply.

            for (int id = 1; id <= requests + 10; id++) {
                largest.send(setValue(id, MISSING_INODE, content));
            }
            try {
                for (RawMount other : others) {
                    for (int id = 1; id <= requests; id++) {
                        other.send(setValue(id, MISSING_INODE, content));
                    }
                }
            } catch (SocketException _) {
                // The proxy has closed that connection already.
            }

            Await.until("a closed connection", () -> loop.report().proxiedClients() <= others.size());
            master.interposer().extendLease(Long.MAX_VALUE);
            for (int id = 1; id <= requests + 10; id++) {
                assertThat(largest.reply().getInt()).isEqualTo(id);
            }
        });
    }

    @Test
    void doesNotAdvanceTheRecoveryWhileClientsCannotReachTheMaster() throws Exception {
        withProxy(() -> {
            loop.suspended(true);
            awaitRelayed();

            registration = RECOVERED;
            mount();
            awaitProxiedClients(1);
            assertThat(loop.report().handingOver()).isFalse();

            loop.suspended(false);
            handOver();
        });
    }

    @Test
    void hasOnlyTheConnectionsWithASessionAndClosesThemSilentlyWhenItStops() throws Exception {
        withProxy(() -> {
            master.connectFrom(RawMount.ADDRESS).getOutputStream().write(message(Packet.GET_VERSION));
            RawMount leaving = mount();
            RawMount staying = mount();
            awaitProxiedClients(2);
            leaving.disconnect();
            awaitProxiedClients(1);
            staying.assertIsServed();

            stopProxy();

            staying.awaitEnd();
            assertThat(failure).isEmpty();
        });
    }

    @Test
    void endsAndClosesItsConnectionsSilentlyWhenTheMasterDies() throws Exception {
        withProxy(() -> {
            RawMount mount = mount();

            master.process().destroyForcibly();

            awaitExit();
            mount.awaitEnd();
            assertThat(failure).isEmpty();
        });
    }

    @Test
    void keepsClientsWaitingAndHasMfsmasterReplacedWhenItFails() throws Exception {
        withProxy(() -> {
            RawMount mount = mount();

            loop.watchHeldReplies(() -> {
                throw new IllegalStateException("a defect");
            });

            awaitExit();
            assertThat(failure.orElseThrow()).hasMessage("a defect");
            mount.awaitEnd();
            assertWaits(new RawMount(master), Duration.ofSeconds(1));
        });
    }

    /** Sends a request, and checks that it has no reply after the given time. No event would show that. */
    private static void assertWaits(RawMount mount, Duration time) throws Exception {
        mount.send(getValue(1));
        Thread.sleep(time);
        assertThat(mount.poll()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closesOnlyTheConnectionForWhichThePolicyFails(boolean inTick) throws Exception {
        withMaster(() -> {
            var isDefective = new AtomicBoolean(!inTick);
            startProxyThatDelaysAppends(_ -> {
                if (isDefective.get()) {
                    throw new IllegalStateException("a defect");
                }
            });
            RawMount offender = mount();
            RawMount other = mount();
            other.send(message(STATFS, 2));

            offender.send(append(1));
            if (inTick) {
                Await.until("the delay", () -> loop.report().delayedRequests() == 2);
                isDefective.set(true);
            }

            offender.awaitEnd();
            registration = WRITABLE;
            assertThat(other.reply().getInt()).isEqualTo(2);
            awaitProxiedClients(1);
            assertThat(loop.report().delayedRequests()).isZero();
            assertThat(loop.disruption().orElseThrow()).contains("session " + offender.session(), "internal error");
            assertThat(failure).isEmpty();
        });
    }

    @Test
    void servesAHostWithoutWaitingForAllExpensiveRequestsOfAnother() throws Exception {
        withMaster(() -> {
            int count = 200;
            Set<Long> handled = ConcurrentHashMap.newKeySet();
            startProxyThatDelaysAppends(inode -> {
                if (handled.add(inode)) {
                    LockSupport.parkNanos(Duration.ofMillis(50).toNanos()); // Stands for the work.
                }
            });
            List<RawMount> flood = new ArrayList<>();
            while (flood.size() < count) {
                flood.add(new RawMount(master));
            }
            var other = new RawMount(master, Inet4Address.ofLiteral("127.0.0.78"));
            Await.until("the admissions", () -> loop.report().proxiedClientsTotal() == count + 1);
            freeze();
            for (int i = 0; i < count; i++) {
                flood.get(i).send(append(MISSING_INODE + i));
            }
            mayRun.release();

            other.assertIsServed();

            assertThat(handled.size()).isBetween(1, count / 2);
            stopProxy();
        });
    }

    @Test
    void keepsAClientWaitingWhileItIsStalledAndReportsThat() throws Exception {
        withProxy(() -> {
            awaitTick();
            freeze();
            Await.present("the report", () -> loop.obstacle(BootClock.nanos()));

            var waiting = new RawMount(master);
            assertWaits(waiting, Duration.ofSeconds(1));

            mayRun.release();
            assertThat(waiting.reply().getInt()).isOne();
            awaitProxiedClients(1);
            assertThat(loop.obstacle(BootClock.nanos())).isEmpty();
        });
    }

    @Test
    void servesAnotherHostWhileOneHostUsesUpItsDescriptors() throws Exception {
        maxDescriptors = 32; // Enough for four connections.
        withProxy(() -> {
            var early = new RawMount(master, Inet4Address.ofLiteral("127.0.0.78"));
            early.assertIsServed();
            List<RawMount> flood = new ArrayList<>();
            while (flood.size() < 40) {
                flood.add(new RawMount(master));
            }

            var late = new RawMount(master, Inet4Address.ofLiteral("127.0.0.79"));

            late.assertIsServed();
            early.assertIsServed();
            for (RawMount surplus : flood.subList(2, flood.size())) {
                surplus.awaitEnd();
            }
            awaitProxiedClients(4);
            assertThat(loop.disruption().orElseThrow()).contains("LimitNOFILE");
            assertThat(loop.obstacle(BootClock.nanos())).isEmpty();
            assertThat(failure).isEmpty();
        });
    }

    @Test
    void failsTheOlderWritesOfAnAbsentMountIfAFloodOfAppendsLosesReports() throws Exception {
        withMaster(() -> {
            RawMount absent = mount();
            openFile = absent.create("log");
            absent.disconnect();
            startProxy(Map.of(absent.session(), Duration.ofMinutes(10)));
            RawMount flooder = mount();
            handOver();
            awaitProxiedClients(0);
            freeze();
            for (int i = 0; !master.interposer().hasLostReports(); i++) {
                assertThat(flooder.reserve(flooder.create("flood" + i), 1)).isZero();
            }

            mayRun.release();

            Await.asserted(
                    "the presumed append",
                    () -> assertThat(loop.absentMounts().mounts())
                            .flatExtracting(AbsentMounts.Mount::overtakenFiles)
                            .contains(openFile));
            mount();
            assertThat(failure).isEmpty();
        });
    }

    @Test
    void learnsOfADirectAppendToAFileOfAnAbsentMount() throws Exception {
        withMaster(() -> {
            RawMount absent = mount();
            int inode = absent.create("log");
            absent.disconnect();
            startProxy(Map.of(absent.session(), Duration.ofMinutes(10)));
            RawMount appender = mount();
            handOver();

            assertThat(appender.reserve(inode, 100)).isZero();

            Await.asserted(
                    "the report",
                    () -> assertThat(loop.absentMounts().mounts())
                            .flatExtracting(AbsentMounts.Mount::overtakenFiles)
                            .containsExactly((long) inode));
        });
    }

    /** The list of these files is longer than the proxy's buffer for one message. */
    @Test
    void invalidatesEachOpenFileOfAMountThatRegistersAgainAfterAReload() throws Exception {
        withProxy(() -> {
            RawMount before = mount();
            handOver();
            awaitTick();
            Set<Integer> missing = new HashSet<>();
            for (int count = 0; count < Framer.MAX_BUFFERED_BYTES / 3; count++) {
                missing.add(before.create("file" + count));
            }
            int locked = missing.iterator().next();
            before.disconnect();

            loop.beforeReload();
            RawMount after = before.registerAgain(master);
            after.send(flock(locked, LOCK_EXCLUSIVE));

            for (Packet message = after.receive(); message.type() != FLOCK + 1; message = after.receive()) {
                assertThat(message.type()).isIn(Packet.NOP, Messages.CHUNK_HAS_CHANGED);
                if (message.type() == Messages.CHUNK_HAS_CHANGED) {
                    missing.remove((int) Messages.inode(message));
                } else {
                    after.keepAlive();
                }
            }
            assertThat(missing).isEmpty();
            awaitProxiedClients(0);
            after.assertIsServed();
        });
    }

    private void withProxy(HostAction test) throws Exception {
        withMaster(() -> {
            startProxy(Map.of());
            test.run();
        });
    }

    private void withMaster(HostAction test) throws Exception {
        try {
            InterposedMaster.run(Interposer.LIBRARY, started -> {
                master = started;
                test.run();
            });
        } finally {
            mayRun.release(); // The proxy ends with mfsmaster.
        }
    }

    /** @param absentFor the sessions of the previous master, which have all files open */
    private void startProxy(Map<Long, Duration> absentFor) throws IOException {
        // The takeover lies in the past, so that the time for absent mounts to reconnect is over.
        startProxy(absentFor, (_, _) -> true, BootClock.nanos() - TIMEOUT.toNanos());
    }

    /** Starts a proxy that awaits a mount for an hour, and calls back whenever it tests if that has a file open. */
    private void startProxyThatDelaysAppends(LongConsumer onInode) throws IOException {
        InheritedState.OpenFiles openFiles = (_, inode) -> {
            onInode.accept(inode);
            return true;
        };
        startProxy(
                Map.of(1_000_000L, Duration.ZERO),
                openFiles,
                BootClock.nanos() + Duration.ofHours(1).toNanos());
    }

    private void startProxy(Map<Long, Duration> absentFor, InheritedState.OpenFiles openFiles, long takeoverAt)
            throws IOException {
        var inherited = new InheritedState(
                List.of(), List.of(), absentFor.keySet(), openFiles, UnansweredChanges.NONE, Map.of());
        var previous = new PreviousMaster(
                inherited,
                new PreviousMounts(Map.of(), Set.of(), absentFor, Set.of()),
                ChunkResolution.NONE,
                Set.of(),
                List.of(),
                Set.of(Evidence.CHANGELOG_COMPLETE),
                Duration.ZERO,
                AbsentMounts.NONE);
        var policy = new RecoveryPolicy(previous, takeoverAt);
        Interposer interposer = master.interposer();
        loop = new ProxyLoop(interposer, interposer.openLoans(), policy, new Pacing(_ -> {}, 0), this, List.of());
        running = new FutureTask<>(() -> {
            loop.run();
            return true;
        });
        Thread.ofPlatform().daemon().start(running);
    }

    /** Returns a new mount whose first request has been answered. */
    private RawMount mount() throws IOException {
        var mount = new RawMount(master);
        mount.assertIsServed();
        return mount;
    }

    private void handOver() throws InterruptedException {
        registration = RECOVERED;
        assertThat(loop.awaitHandover(TIMEOUT)).isTrue();
        assertThat(loop.report().proxiedClients()).isZero();
    }

    private void stopProxy() throws Exception {
        loop.stop();
        awaitExit();
    }

    private void awaitExit() throws Exception {
        running.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private void freeze() throws InterruptedException {
        mayRun.acquire();
        Await.until("the next tick", mayRun::hasQueuedThreads);
    }

    /** Waits until a whole tick has run. */
    private void awaitTick() throws InterruptedException {
        var started = new Semaphore(0);
        loop.watchHeldReplies(() -> {
            started.release();
            return Optional.empty();
        });
        assertThat(started.tryAcquire(2, TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    private void awaitRelayed() throws InterruptedException {
        loop.awaitRelayed(BootClock.nanos() + TIMEOUT.toNanos());
    }

    private void awaitProxiedClients(int count) {
        Await.until(count + " proxied clients", () -> loop.report().proxiedClients() == count);
    }

    /** Lets one mount lock a new file, and the other wait for that lock. Returns the inode. */
    private static int contend(RawMount holder, RawMount waiter) throws IOException {
        int inode = holder.create("locked");
        waiter.call(message(OPEN, 1, inode, SUPERUSER, (byte) 1));
        assertSucceeds(holder.call(flock(inode, LOCK_EXCLUSIVE)));
        waiter.send(flock(inode, LOCK_EXCLUSIVE));
        waiter.assertIsServed();
        return inode;
    }

    private static byte[] append(int inode) {
        return message(TRUNCATE, 1, inode, (byte) (1 | 2 | 8), SUPERUSER, 1L);
    }

    private static byte[] flock(int inode, byte command) {
        return message(FLOCK, 1, inode, 1, 1L, command);
    }

    private static byte[] setValue(int id, int inode, byte[] content) {
        return message(SETXATTR, id, inode, "user.value", content.length, content, (short) 0, SUPERUSER);
    }

    private static byte[] getValue(int id) {
        return message(GETXATTR, id, ROOT, "user.value", (short) 0, SUPERUSER);
    }

    private static void requestValues(RawMount mount, int count) throws IOException {
        for (int id = 1; id <= count; id++) {
            mount.send(getValue(id));
        }
    }

    /** Changes the expected value, and returns the request that stores it. */
    private byte[] newValue() {
        new Random(Arrays.hashCode(value)).nextBytes(value);
        return setValue(1, ROOT, value);
    }

    private void assertStoresValue(RawMount mount) throws IOException {
        assertSucceeds(mount.call(newValue()));
        assertIsValue(mount.call(getValue(1)), 1);
    }

    private void assertIsValue(ByteBuffer reply, int id) {
        assertThat(reply).isEqualTo(ByteBuffer.wrap(encode(id, value.length, value)));
    }

    private static void assertSucceeds(ByteBuffer reply) {
        assertThat(reply).isEqualTo(ByteBuffer.wrap(encode(1, OK)));
    }

    @Override
    public Progress registration() {
        mayRun.acquireUninterruptibly();
        mayRun.release();
        return registration;
    }

    @Override
    public boolean isOverloaded() {
        return false;
    }

    @Override
    public PrimitiveIterator.OfLong openFilesOf(long session) {
        return LongStream.of(openFile).iterator();
    }

    @Override
    public void onFailure(Exception cause) {
        failure = Optional.of(cause);
    }

    @Override
    public int maxDescriptors() {
        return maxDescriptors;
    }
}
