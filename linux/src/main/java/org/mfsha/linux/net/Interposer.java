package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;
import org.mfsha.linux.SynchronousLibrary;

/**
 * Controls the interposer of one mfsmaster: the library that is preloaded into its process, and that holds its output.
 * See {@code native/README.md} for the design, and {@code native/replication/control.c} for the functions.
 *
 * <p>Call {@link #open}, start mfsmaster with {@link #addTo its environment}, and call {@link #attach} when it is
 * running. While the interposer is inactive, and after {@link #close}, the other methods have no effect. Times are
 * nanoseconds on {@code CLOCK_BOOTTIME}. Thread-safe.
 */
public final class Interposer implements ReplyControl, AutoCloseable {
    /** The library, which is always installed beside the agent's own. */
    public static final Path LIBRARY = SynchronousLibrary.FILE.resolveSibling("libmfsha-interposer.so");

    /** The limit of {@link #fenceSessions}. Must equal that in {@code native/interposer/shared.h}. */
    public static final int MAX_FENCED_SESSIONS = 4096;

    /** Must equal {@code CHANNEL_VARIABLE} in {@code native/interposer/shared.h}. */
    private static final String CHANNEL_VARIABLE = "MFSHA_INTERPOSER_11";

    // The values of enum lending in native/interposer/shared.h.
    private static final long NOT_LENDING = 0;
    private static final long HOLDING = 1;
    private static final long LENDING = 2;

    private static final int CHUNK_LOCK_SLOTS = 16_384;
    private static final int MAX_EVENTS = 256;
    private static final int EVENT_FIELDS = 4;

    private static final NativeFunction SIZE = SynchronousLibrary.bind("control_size", LONG);
    private static final NativeFunction OPEN =
            SynchronousLibrary.bind("control_open", INT, POINTER, POINTER, POINTER, INT, INT);
    private static final NativeFunction ATTACH = SynchronousLibrary.bind("control_attach", INT, POINTER, LONG);
    private static final NativeFunction SET_LEASE = SynchronousLibrary.bind("control_set_lease", INT, POINTER, LONG);
    private static final NativeFunction OBSERVE = SynchronousLibrary.bind("control_observe", INT, POINTER, POINTER);
    private static final NativeFunction LOCK = SynchronousLibrary.bind("control_lock", INT, POINTER, POINTER);
    private static final NativeFunction VOID_ACKS = SynchronousLibrary.bind("control_void_acks", INT, POINTER, LONG);
    private static final NativeFunction UNLOCK = SynchronousLibrary.bind("control_unlock", INT, POINTER, LONG, LONG);
    private static final NativeFunction SUBSCRIBE =
            SynchronousLibrary.bind("control_subscribe", INT, POINTER, LONG, INT, INT, INT, INT, POINTER);
    private static final NativeFunction RELEASE_DELETIONS =
            SynchronousLibrary.bind("control_release_deletions", INT, POINTER, LONG);
    private static final NativeFunction BACKDATE_START =
            SynchronousLibrary.bind("control_backdate_start", INT, POINTER, LONG);
    private static final NativeFunction ALLOW_EARLY_OPENS =
            SynchronousLibrary.bind("control_allow_early_opens", INT, POINTER, LONG);
    private static final NativeFunction RESTRICT_CHUNKSERVERS =
            SynchronousLibrary.bind("control_restrict_chunkservers", INT, POINTER, POINTER, INT, INT);
    private static final NativeFunction HOLD_REGISTRATIONS =
            SynchronousLibrary.bind("control_hold_registrations", INT, POINTER);
    private static final NativeFunction ADMIT = SynchronousLibrary.bind("control_admit", INT, POINTER, LONG);
    private static final NativeFunction FENCE_SESSIONS =
            SynchronousLibrary.bind("control_fence_sessions", INT, POINTER, POINTER, INT);
    private static final NativeFunction FENCE_UP_TO =
            SynchronousLibrary.bind("control_fence_up_to", INT, POINTER, LONG);
    private static final NativeFunction CHUNK_LOCKS =
            SynchronousLibrary.bind("control_chunk_locks", LONG, POINTER, POINTER);
    private static final NativeFunction OPEN_LOANS = SynchronousLibrary.bind("control_open_loans", INT, POINTER);
    private static final NativeFunction CONNECT_AS = SynchronousLibrary.bind("control_connect_as", INT, POINTER, LONG);
    private static final NativeFunction LEND = SynchronousLibrary.bind("control_lend", INT, POINTER, LONG, LONG);
    private static final NativeFunction HAS_LOST_REPORTS =
            SynchronousLibrary.bind("control_has_lost_reports", INT, POINTER);
    private static final NativeFunction REPLICATIONS = SynchronousLibrary.bind("control_replications", LONG, POINTER);
    private static final NativeFunction ENDED_REPLICATIONS =
            SynchronousLibrary.bind("control_ended_replications", LONG, POINTER);
    private static final NativeFunction REFUSALS = SynchronousLibrary.bind("control_refusals", LONG, POINTER, LONG);
    private static final NativeFunction FENCED_REFUSALS =
            SynchronousLibrary.bind("control_fenced_refusals", LONG, POINTER, LONG);
    private static final NativeFunction PEER_OF = SynchronousLibrary.bind("control_peer_of", LONG, POINTER, LONG);
    private static final NativeFunction RECORDS_SIZE = SynchronousLibrary.bind("control_records_size", LONG);
    private static final NativeFunction TAKE_RECORDS =
            SynchronousLibrary.bind("control_take_records", LONG, POINTER, POINTER);
    private static final NativeFunction START_TURN = SynchronousLibrary.bind("control_start_turn", INT, POINTER, LONG);
    private static final NativeFunction EVENT_SOURCE = SynchronousLibrary.bind("control_event_source", INT, POINTER);
    private static final NativeFunction RECEIVE = SynchronousLibrary.bind("control_receive", INT, POINTER, POINTER);
    private static final NativeFunction CLOSE = SynchronousLibrary.bind("control_close", INT, POINTER);

    private final Arena arena = Arena.ofAuto();
    private final MemorySegment link = arena.allocate(SIZE.callUnchecked(), Long.BYTES);

    /** A {@code struct progress}. It keeps its last values after {@link #close}. */
    private final MemorySegment progress = arena.allocate(LONG, 1 + MAX_STANDBYS);

    /** A {@code struct observation}. */
    private final MemorySegment observation = arena.allocate(LONG, 4);

    /** An array of {@code struct event}. */
    private final MemorySegment events = arena.allocate(LONG, (long) MAX_EVENTS * EVENT_FIELDS);

    private final Optional<Path> socket;
    private volatile Optional<String> problem;
    private volatile BooleanSupplier verification = () -> false;

    @GuardedBy("this")
    private boolean isOpen;

    /** Changed only under the lock. */
    private volatile long leaseUntilNanos;

    /** The reply records that {@link #close} has saved. */
    @GuardedBy("this")
    private byte[] lastRecords = new byte[0];

    private Interposer(Optional<Path> socket, Optional<String> problem) {
        this.socket = socket;
        this.problem = problem;
    }

    /**
     * Creates the shared memory, and the socket to which the library connects.
     *
     * @param socket the path of that socket, in a directory to which only root can write; an old file is replaced
     * @param metaloggerPort mfsmaster's port for metaloggers, whose output is never held
     * @param chunkserverPort mfsmaster's port for chunkservers
     */
    @SuppressWarnings("GuardedBy") // No other thread has the new object yet.
    public static Interposer open(Path socket, int metaloggerPort, int chunkserverPort) throws IOException {
        Path absolute = socket.toAbsolutePath();
        var interposer = new Interposer(Optional.of(absolute), Optional.empty());
        Files.deleteIfExists(absolute);
        OPEN.call(
                interposer.link,
                interposer.arena.allocateFrom(String.valueOf(absolute.getParent())),
                interposer.arena.allocateFrom(String.valueOf(absolute.getFileName())),
                metaloggerPort,
                chunkserverPort);
        interposer.isOpen = true;
        return interposer;
    }

    /** Returns the interposer of an mfsmaster that runs without the library, and must therefore never serve. */
    public static Interposer inactive(String reason) {
        return new Interposer(Optional.empty(), Optional.of(reason));
    }

    /**
     * Makes a new process load the library without an agent, so that it only replaces syslog(3). Does nothing if the
     * library is missing.
     */
    public static void addSystemLogTo(Map<String, String> environment) {
        if (Files.isReadable(LIBRARY)) {
            preload(environment);
        }
    }

    private static void preload(Map<String, String> environment) {
        environment.merge("LD_PRELOAD", LIBRARY.toString(), (others, library) -> library + ":" + others);
    }

    /** Adds the variables that load the library to the environment of a new process. */
    public void addTo(Map<String, String> environment) {
        socket.ifPresent(path -> {
            preload(environment);
            environment.put(CHANNEL_VARIABLE, path.toString());
        });
    }

    /**
     * Passes the shared memory to the library, or becomes inactive if the process has not loaded it. Call this once,
     * when the process is known to execute mfsmaster itself, and no longer a script that starts it.
     *
     * @throws IOException if the library is loaded but cannot be used; that mfsmaster would never reply
     */
    public synchronized void attach(long pid) throws IOException {
        if (isOpen) {
            if (ATTACH.call(link, pid) == 0) {
                problem = Optional.of("mfsmaster has not loaded " + LIBRARY + "; check that file and MASTER_PROGRAM");
                close();
            }
            Files.deleteIfExists(socket.orElseThrow());
        }
    }

    /** Returns why the interposer is inactive, so that mfsmaster's output is not held; empty if it is active. */
    public Optional<String> problem() {
        return problem;
    }

    /** Sets the source of {@link #isVerified}, and returns this object. */
    public Interposer verifiedBy(BooleanSupplier selfTestHasPassed) {
        verification = selfTestHasPassed;
        return this;
    }

    /** Returns whether a self-test has shown that the library controls the output of this mfsmaster's program. */
    public boolean isVerified() {
        return verification.getAsBoolean();
    }

    /** Lets mfsmaster send until the given time, unless it may already send for longer. */
    public synchronized void extendLease(long untilNanos) {
        setLease(Math.max(leaseUntilNanos, untilNanos));
    }

    /** Lets mfsmaster send until the given time at most. The limit is in effect when this returns. */
    public synchronized void shortenLease(long untilNanos) {
        setLease(Math.min(leaseUntilNanos, untilNanos));
    }

    /** Returns whether mfsmaster may send at the given time. */
    public boolean hasLease(long nowNanos) {
        return nowNanos < leaseUntilNanos;
    }

    @GuardedBy("this")
    private void setLease(long untilNanos) {
        leaseUntilNanos = untilNanos;
        callIfOpen(SET_LEASE, link, untilNanos);
    }

    @Override
    public Progress lock() {
        long[] values = read(LOCK, progress);
        return new Progress(values[0], Arrays.stream(values).skip(1).boxed().toList());
    }

    @Override
    public void voidAcks(int standby) {
        callIfOpen(VOID_ACKS, link, (long) Objects.checkIndex(standby, MAX_STANDBYS));
    }

    @Override
    public void unlock(BitSet awaited, long versionLimit) {
        callIfOpen(UNLOCK, link, awaited.isEmpty() ? 0 : awaited.toLongArray()[0], versionLimit);
    }

    @Override
    public synchronized void subscribe(int standby, InetSocketAddress local, InetSocketAddress remote, AckKey key)
            throws IOException {
        requireOpen();
        SocketName localName = SocketName.of(local);
        SocketName remoteName = SocketName.of(remote);
        try (Arena callArena = Arena.ofConfined()) {
            SUBSCRIBE.call(
                    link,
                    (long) Objects.checkIndex(standby, MAX_STANDBYS),
                    localName.address(),
                    localName.port(),
                    remoteName.address(),
                    remoteName.port(),
                    key.toNative(callArena));
        }
    }

    @Override
    public Observation observe() {
        long[] values = read(OBSERVE, observation);
        Optional<Long> heldSince = values[1] == 0 ? Optional.empty() : Optional.of(values[1]);
        return new Observation(values[0], heldSince, values[2], values[3]);
    }

    /**
     * Waits for the next events, and returns them in their order. The list is empty on timeout. If the events are not
     * read, deletions eventually block the other commands to their chunkservers.
     */
    public List<InterposerEvent> receive(Duration timeout) throws IOException {
        // A concurrent close can only make this wait for the wrong descriptor. Like poll, it just sleeps for -1.
        FileDescriptor.owning(callIfOpen(EVENT_SOURCE, link) - 1).awaitReadable(timeout);
        synchronized (this) {
            long count = isOpen ? RECEIVE.call(link, events) : 0;
            long[] fields = events.asSlice(0, count * EVENT_FIELDS * Long.BYTES).toArray(LONG);
            return IntStream.iterate(0, at -> at < fields.length, at -> at + EVENT_FIELDS)
                    .mapToObj(at -> InterposerEvent.of(fields[at], fields[at + 1], fields[at + 2], fields[at + 3]))
                    .flatMap(Optional::stream)
                    .toList();
        }
    }

    /** Lets the deferred deletions up to a serial number be sent, within 10 ms and while the lease lasts. */
    public void releaseDeletions(long serial) {
        callIfOpen(RELEASE_DELETIONS, link, serial);
    }

    /**
     * Lets the chunkservers continue to register their chunks. Each of them stops again at its first list of chunks
     * that mfsmaster answers after the end of the turn.
     *
     * @param endNanos must differ from the previous value; 0 lets the registration run at full speed
     */
    public void startRegistrationTurn(long endNanos) {
        callIfOpen(START_TURN, link, endNanos);
    }

    /** Makes each chunkserver that connects from now on wait for {@link #admit}, before mfsmaster learns of it. */
    public void holdRegistrations() {
        callIfOpen(HOLD_REGISTRATIONS, link);
    }

    /** Lets mfsmaster read a registration that {@link InterposerEvent.RegistrationHeld} has reported. */
    public void admit(long ticket) {
        callIfOpen(ADMIT, link, ticket);
    }

    /** Sets the start time of MooseFS 4 back, in whole seconds. Has no effect once mfsmaster listens. */
    public void backdateStart(Duration time) {
        callIfOpen(BACKDATE_START, link, time.toSeconds());
    }

    /**
     * Sets whether an open for reading may be answered before a standby has its entry. It may not at first. Every node
     * that can take over must presume such opens ({@code native/interposer/early_opens.c}).
     */
    public void allowEarlyOpens(boolean allowed) {
        callIfOpen(ALLOW_EARLY_OPENS, link, allowed ? 1L : 0L);
    }

    /**
     * Makes the library close the connection of each chunkserver that registers with one of the given addresses from
     * now on, and report {@link InterposerEvent.RegistrationRefused}.
     *
     * @param moving at most 16 addresses; the first is the virtual IP to which the chunkservers connect
     * @param own the address that mfsmaster sees instead, if a chunkserver connects from that virtual IP
     * @throws IOException if there are too many addresses
     */
    public synchronized void restrictChunkservers(List<Inet4Address> moving, Optional<Inet4Address> own)
            throws IOException {
        if (isOpen) {
            try (Arena callArena = Arena.ofConfined()) {
                int[] numbers = moving.stream().mapToInt(SocketName::numberOf).toArray();
                RESTRICT_CHUNKSERVERS.call(
                        link,
                        callArena.allocateFrom(ValueLayout.JAVA_INT, numbers),
                        numbers.length,
                        own.map(SocketName::numberOf).orElse(0));
            }
        }
    }

    /**
     * Sets the sessions whose clients do not learn that mfsmaster has removed them, so that they get no new session.
     * Until the first call, that applies to all sessions. Those beyond {@link #MAX_FENCED_SESSIONS} are ignored.
     *
     * @param upTo every session up to this ID is fenced too
     */
    public void fenceSessions(long[] sessions, long upTo) {
        callIfOpen(FENCE_UP_TO, link, upTo); // First, because it replaces sessions that leave the list.
        try (Arena callArena = Arena.ofConfined()) {
            callIfOpen(FENCE_SESSIONS, link, callArena.allocateFrom(ValueLayout.JAVA_LONG, sessions), sessions.length);
        }
    }

    /**
     * Opens the channel for the loans, and keeps mfsmaster from reading the requests of the clients that register
     * from now on. They wait for {@link #lend} or {@link #stopLending}.
     *
     * @throws IOException if the interposer is inactive or closed
     */
    public synchronized LoanChannel openLoans() throws IOException {
        requireOpen();
        var channel = new LoanChannel(FileDescriptor.owning(OPEN_LOANS.call(link)));
        callIfOpen(LEND, link, HOLDING, 0L);
        return channel;
    }

    /**
     * Makes the library lend the socket of each new client. A client whose socket cannot be lent waits.
     *
     * @param reportsAppends whether the library sends {@link LoanEvent.Appended}
     */
    public void lend(boolean reportsAppends) {
        callIfOpen(LEND, link, LENDING, reportsAppends ? 1L : 0L);
    }

    /** Lets mfsmaster serve new clients directly. Loans that are on their way still arrive. */
    public void stopLending() {
        callIfOpen(LEND, link, NOT_LENDING, 0L);
    }

    /**
     * Returns a counter that grows whenever mfsmaster refuses a reconnection of the session; 0 if no refusal is known.
     * Any host can cause a refusal, so use the counter only for reports.
     */
    public long refusals(long session) {
        return callIfOpen(REFUSALS, link, session);
    }

    /** Like {@link #refusals}, but counts only those that were discarded; see {@link #fenceSessions}. */
    public long fencedRefusals(long session) {
        return callIfOpen(FENCED_REFUSALS, link, session);
    }

    /**
     * Returns the client's end of the connection on which a session has last registered with this mfsmaster. Empty if
     * it has not, or if a session whose ID differs by a multiple of 32,768 has registered since.
     */
    public Optional<InetSocketAddress> peerOf(long session) {
        long peer = callIfOpen(PEER_OF, link, session);
        return peer == 0
                ? Optional.empty()
                : Optional.of(new SocketName((int) (peer >>> Character.SIZE), (char) peer).toSocketAddress());
    }

    /**
     * Returns the chunk locks that this mfsmaster has granted, except those that expire within five seconds. Some are
     * missing if thousands are held at once, and one that is changing can be wrong ({@code native/interposer/locks.c}).
     */
    public List<GrantedLock> chunkLocks() {
        try (Arena callArena = Arena.ofConfined()) {
            MemorySegment pairs = callArena.allocate(LONG, 2L * CHUNK_LOCK_SLOTS);
            return IntStream.range(0, (int) callIfOpen(CHUNK_LOCKS, link, pairs))
                    .mapToObj(
                            at -> new GrantedLock(pairs.getAtIndex(LONG, 2L * at), pairs.getAtIndex(LONG, 2L * at + 1)))
                    .toList();
        }
    }

    /** Returns the number of replications that mfsmaster has ordered; 0 after {@link #close}. */
    public long replications() {
        return callIfOpen(REPLICATIONS, link);
    }

    /** Returns the number up to which all {@link #replications} have ended, with or without success. */
    public long endedReplications() {
        return callIfOpen(ENDED_REPLICATIONS, link);
    }

    /** Returns whether the library has ever lost a {@link LoanEvent.Appended}. */
    public boolean hasLostReports() {
        return callIfOpen(HAS_LOST_REPORTS, link) != 0;
    }

    /**
     * Opens a connection that mfsmaster takes for one of a client with the given address. It does not use the network,
     * is never lent, and its replies wait for no standby. It replaces one that mfsmaster has not accepted yet.
     *
     * @throws IOException if the interposer is inactive or closed
     */
    public synchronized StreamSocket connectAs(Inet4Address client) throws IOException {
        requireOpen();
        long address =
                Integer.toUnsignedLong(ByteBuffer.wrap(client.getAddress()).getInt());
        return new StreamSocket(FileDescriptor.owning(CONNECT_AS.call(link, address)));
    }

    @GuardedBy("this")
    private void requireOpen() throws IOException {
        if (!isOpen) {
            throw new IOException(problem.orElse("mfsmaster has stopped"));
        }
    }

    /**
     * Returns the encoded reply records that no earlier call has returned, as far as the library still has them. This
     * also works after {@link #close}. They come from mfsmaster's process, and may have any content.
     */
    public synchronized byte[] takeReplyRecords() {
        if (!isOpen) {
            byte[] saved = lastRecords;
            lastRecords = new byte[0];
            return saved;
        }
        try (Arena callArena = Arena.ofConfined()) {
            MemorySegment copies = callArena.allocate(RECORDS_SIZE.callUnchecked(), Long.BYTES);
            return copies.asSlice(0, TAKE_RECORDS.callUnchecked(link, copies)).toArray(ValueLayout.JAVA_BYTE);
        }
    }

    private synchronized long[] read(NativeFunction function, MemorySegment result) {
        callIfOpen(function, link, result);
        return result.toArray(LONG);
    }

    private synchronized long callIfOpen(NativeFunction function, Object... arguments) {
        return isOpen ? function.callUnchecked(arguments) : 0;
    }

    /** Ends the lease for ever, and releases the shared memory. Does no disk I/O, and may leave the socket's file. */
    @Override
    public synchronized void close() {
        shortenLease(0);
        lastRecords = takeReplyRecords();
        callIfOpen(CLOSE, link);
        isOpen = false;
    }
}
