package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.mfsha.moosefs.files.ChangelogEntry;

/**
 * Receives a master's changelog entries in real time, using the metalogger protocol.
 *
 * <p>One thread registers and then calls {@link #next} in a loop. That method also sends keep-alive NOPs and detects a
 * dead connection, so the time between calls must be less than a third of the connection timeout. {@link #barrier} and
 * {@link #close} may be called from any thread.
 *
 * <p>If the master no longer has the requested entries, it silently resumes at a later version (matomlserv.c,
 * matomlserv_register). The caller must therefore check that versions are consecutive.
 */
public final class MetaloggerClient implements AutoCloseable {
    private static final Logger LOG = System.getLogger(MetaloggerClient.class.getName());

    /** MATOAN_MAXPACKETSIZE (MFSCommunication.h). A changelog entry has at most 200,000 bytes. */
    static final int MAX_PAYLOAD_BYTES = 1_500_000;

    /** The version that this client announces unless it may announce the master's; see {@link #announcing}. */
    private static final MooseVersion DEFAULT_VERSION = new MooseVersion(3, 0, 117);

    /**
     * A master may expect more from a metalogger of this version or a later one. Before you raise it, read every use
     * of the metalogger's version in matomlserv.c, and update docs/internals/synthetic-messages.md.
     */
    private static final MooseVersion FIRST_UNKNOWN_VERSION = new MooseVersion(4, 60, 0);

    /**
     * Either side considers the other dead after this time without data, and sends a NOP every third of it. Masters
     * require at least 10 s.
     */
    private static final int TIMEOUT_SECONDS = 10;

    /** The timeout for establishing a connection. */
    public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    private static final int ENTRY_MARKER = 0xFF;
    private static final int ROTATE_MARKER = 0x55;
    private static final int TEXT_OFFSET = 9;

    private final PacketChannel channel;
    private final String entryContext;
    private final AtomicInteger nextBarrier = new AtomicInteger(1);
    private Backlog backlog = Backlog.none();
    private Optional<Consumer<ReplyRecord>> recordSink = Optional.empty();
    private MooseVersion announced = DEFAULT_VERSION;
    private boolean loggedUnknownPacket;
    private long lastNopNanos = System.nanoTime();

    private MetaloggerClient(PacketChannel channel) {
        this.channel = channel;
        this.entryContext = "changelog entry from " + channel.peer();
    }

    /** Connects to the master's metalogger port (9419) without sending anything. */
    public static MetaloggerClient connect(InetSocketAddress master) throws IOException {
        return new MetaloggerClient(PacketChannel.connect(master, CONNECT_TIMEOUT, MAX_PAYLOAD_BYTES));
    }

    /** Creates a client on an existing connection to a master, without sending anything. */
    public static MetaloggerClient over(PacketChannel.Connection connection) {
        return new MetaloggerClient(new PacketChannel(connection, MAX_PAYLOAD_BYTES));
    }

    /**
     * Makes {@link #registerResume} request the reply records too, and returns this client. A master without the
     * interposer ignores the request.
     *
     * @param sink receives each record during {@link #next}, normally before its entry is returned
     */
    public MetaloggerClient withReplyRecords(Consumer<ReplyRecord> sink) {
        recordSink = Optional.of(sink);
        return this;
    }

    /**
     * Makes {@link #registerResume} announce the master's own version, and returns this client. MooseFS's web page
     * counts a metalogger of any other version as abnormal (graph.py, 4.59.2). MooseFS 4 then sends two further kinds
     * of packets, which need no reply. MooseFS 3 only lists the version (matomlserv.c, 3.0.117 and 4.59.2).
     *
     * @param master 3.0.117 is announced instead if this is empty, or a version whose protocol is unknown
     */
    public MetaloggerClient announcing(Optional<MooseVersion> master) {
        announced = master.filter(version -> version.major() >= 3 && version.compareTo(FIRST_UNKNOWN_VERSION) < 0)
                .orElse(DEFAULT_VERSION);
        return this;
    }

    /**
     * Subscribes to all entries starting at {@code fromVersion}. The master retains old entries for
     * CHANGELOG_PRESERVE_SECONDS (1800). If {@code fromVersion} is older than that, the master sends only new entries.
     */
    public void registerResume(long fromVersion) throws IOException {
        if (fromVersion < 1) {
            throw new IllegalArgumentException("invalid metadata version: " + fromVersion);
        }
        ByteBuffer payload = ByteBuffer.allocate(15)
                .put((byte) 2)
                .putInt(announced.toWire())
                .putShort((short) TIMEOUT_SECONDS)
                .putLong(fromVersion);
        backlog = Backlog.unknown();
        if (recordSink.isPresent()) {
            channel.send(new Packet(
                    Packet.NOP, ByteBuffer.allocate(4).putInt(ReplyRecord.TYPE).array()));
        }
        channel.send(new Packet(Packet.REGISTER, payload.array()));
        sendProbe(Backlog.PROBE_ID);
    }

    /**
     * Requests a barrier in the event stream. {@link #next} returns a {@link MetaloggerEvent.Barrier} with the returned
     * id after all entries that the master logged before it read this request.
     *
     * <p>The request is ANTOAN_GET_VERSION, whose reply goes through the same queue as the entries (matomlserv.c,
     * matomlserv_createpacket). Just after a resume the master may still be withholding old entries, which it sends in
     * groups of 10,000. The request is then repeated until they have all arrived.
     */
    public long barrier() throws IOException {
        int id = nextBarrier.getAndUpdate(last -> last == Integer.MAX_VALUE ? 1 : last + 1);
        sendProbe(id);
        return id;
    }

    /**
     * Waits for the next event.
     *
     * @return empty if no event arrived within {@code timeout}
     * @throws SocketTimeoutException if the master has sent nothing for the duration of the connection timeout
     * @throws ProtocolException if the master sent a malformed packet
     */
    public Optional<MetaloggerEvent> next(Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Optional<Packet> packet = channel.pollBuffered();
            if (packet.isEmpty()) {
                long waitNanos = Math.min(Math.max(0, deadline - System.nanoTime()), keepAlive());
                packet = channel.receive(Duration.ofNanos(waitNanos));
            }
            if (packet.isPresent()) {
                Optional<MetaloggerEvent> event = decode(packet.get());
                if (event.isPresent()) {
                    return event;
                }
                continue;
            }
            checkIdleTimeout(); // Check only after reading, because this process may have been the one that stalled.
            if (System.nanoTime() - deadline >= 0) {
                return Optional.empty();
            }
        }
    }

    /** Returns whether unread data has arrived; false if the connection is closed. Thread-safe. */
    public boolean hasInput() {
        return channel.hasInput();
    }

    /** Returns a description of the peer for use in messages. */
    public String peer() {
        return channel.peer();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    /** Sends a NOP if one is due, and returns the nanoseconds until the next NOP or timeout check is due. */
    private long keepAlive() throws IOException {
        long nopNanos = timeoutNanos() / 3;
        long ageNanos = System.nanoTime() - lastNopNanos;
        if (ageNanos >= nopNanos) {
            channel.send(Packet.empty(Packet.NOP));
            lastNopNanos = System.nanoTime();
            ageNanos = 0;
        }
        long untilTimeoutNanos = Math.max(0, timeoutNanos() - channel.idleNanos());
        return Math.min(nopNanos - ageNanos, untilTimeoutNanos);
    }

    private void checkIdleTimeout() throws IOException {
        if (channel.idleNanos() >= timeoutNanos()) {
            throw new SocketTimeoutException(
                    "master " + channel.peer() + " has sent no data for " + TIMEOUT_SECONDS + " s");
        }
    }

    private long timeoutNanos() {
        return TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    }

    private Optional<MetaloggerEvent> decode(Packet packet) throws IOException {
        return switch (packet.type()) {
            case Packet.NOP -> Optional.empty();
            // The caller detects missing entries by their versions, and the NOPs suffice for the shortest timeout.
            case Packet.METALOGGER_ACK, Packet.FORCE_TIMEOUT -> Optional.empty();
            case Packet.METACHANGES_LOG -> decodeEntry(packet);
            case Packet.VERSION -> decodeVersionReply(packet);
            case ReplyRecord.TYPE -> {
                ReplyRecord received = ReplyRecord.decode(packet);
                recordSink.ifPresent(sink -> sink.accept(received));
                yield Optional.empty();
            }
            default -> ignoreUnknown(packet);
        };
    }

    /**
     * Ignores a packet that a later MooseFS version may have introduced. If it replaced an entry, the caller detects
     * the gap in the versions.
     */
    private Optional<MetaloggerEvent> ignoreUnknown(Packet packet) {
        if (!loggedUnknownPacket) {
            LOG.log(
                    Level.WARNING,
                    "ignoring unknown {0} from mfsmaster {1}; further unknown "
                            + "packets on this connection will not be logged",
                    packet,
                    channel.peer());
            loggedUnknownPacket = true;
        }
        return Optional.empty();
    }

    private Optional<MetaloggerEvent> decodeEntry(Packet packet) throws ProtocolException {
        PayloadReader reader = new PayloadReader(entryContext, packet);
        int marker = reader.u8();
        if (marker == ROTATE_MARKER) {
            reader.expectEnd();
            return Optional.of(new MetaloggerEvent.Rotate());
        }
        if (marker != ENTRY_MARKER) {
            return ignoreUnknown(packet);
        }
        long version = reader.nonNegative64("version");
        backlog = backlog.plusEntry();
        return Optional.of(new MetaloggerEvent.NewEntry(parseEntry(version, packet.payload())));
    }

    /** Extracts the entry's text, which follows the marker and the version and is terminated by the only NUL. */
    private ChangelogEntry parseEntry(long version, byte[] payload) throws ProtocolException {
        int last = payload.length - 1;
        if (last < TEXT_OFFSET || payload[last] != 0) {
            throw new ProtocolException(entryContext + ", version " + version + ": text is not NUL-terminated");
        }
        try {
            return new ChangelogEntry(
                    version, new String(payload, TEXT_OFFSET, last - TEXT_OFFSET, StandardCharsets.ISO_8859_1));
        } catch (IllegalArgumentException e) {
            throw new ProtocolException(entryContext + ": " + e.getMessage());
        }
    }

    private Optional<MetaloggerEvent> decodeVersionReply(Packet packet) throws IOException {
        PayloadReader reader = new PayloadReader("version from " + channel.peer(), packet);
        int id = reader.i32();
        if (id == Backlog.PROBE_ID) {
            backlog = backlog.afterProbeReply();
        }
        if (backlog.isDrained()) {
            return id == Backlog.PROBE_ID ? Optional.empty() : Optional.of(new MetaloggerEvent.Barrier(id));
        }
        sendProbe(id); // The master may still be withholding entries, so repeat the request.
        return Optional.empty();
    }

    private void sendProbe(int id) throws IOException {
        byte[] payload = ByteBuffer.allocate(4).putInt(id).array();
        channel.send(new Packet(Packet.GET_VERSION, payload));
    }

    /**
     * Detects the end of the backlog after a resume. The master sends old entries in groups of 10,000 and switches to
     * the live stream after the first smaller group (matomlserv.c: OLD_CHANGES_GROUP_COUNT, DELAYED). A reply never
     * splits a group. The backlog is therefore drained when the number of entries since the previous reply is not a
     * multiple of the group size, or when two consecutive exchanges delivered no entries.
     */
    private record Backlog(boolean isDrained, long entries, int emptyExchanges) {
        static final int PROBE_ID = 0;
        private static final int GROUP = 10_000;

        static Backlog none() {
            return new Backlog(true, 0, 0);
        }

        static Backlog unknown() {
            return new Backlog(false, 0, 0);
        }

        Backlog plusEntry() {
            return isDrained ? this : new Backlog(false, entries + 1, emptyExchanges);
        }

        Backlog afterProbeReply() {
            if (isDrained || entries % GROUP != 0) {
                return none();
            }
            int empty = entries == 0 ? emptyExchanges + 1 : 0;
            return new Backlog(empty >= 2, 0, empty);
        }
    }
}
