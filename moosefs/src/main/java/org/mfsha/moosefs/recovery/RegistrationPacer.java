package org.mfsha.moosefs.recovery;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntConsumer;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Decides when the chunkservers' registration packets reach mfsmaster, so that clients are served first.
 *
 * <p>mfsmaster processes one packet from every chunkserver between two requests of a client (matocsserv.c,
 * matocsserv_serve), and a chunkserver sends its next packet only after the reply to the previous one (masterconn.c,
 * masterconn_master_ack; 4.59.2). The pacer divides mfsmaster's time into turns. During a turn of the registration, all
 * packets pass. They are then held for as long as clients keep sending requests, but at most for {@link #CLIENT_RATIO}
 * times the length of that turn. The rate therefore follows the speed of the machine, and registration always ends.
 *
 * <p>A chunkserver's reply to a command releases that chunkserver's connection at once.
 * A segment is never dropped or changed, so mistaking its content only delays it by {@link #MAX_HOLD}. Times are
 * nanoseconds of a monotonic clock. Not thread-safe.
 */
public final class RegistrationPacer {
    /**
     * Clients and registering chunkservers take turns in using mfsmaster. This is the minimum length of the
     * chunkservers' turn, which lasts until mfsmaster has processed the packets that were released for it.
     */
    static final long MIN_TURN = Duration.ofMillis(5).toNanos();

    /** The time that clients can get for each unit of time that the registration had. */
    static final double CLIENT_RATIO = 3;

    /** Shorter than TCP's minimum retransmission timeout of 200 ms (Linux, include/net/tcp.h). */
    static final long MAX_HOLD = Duration.ofMillis(190).toNanos();

    /** How long the registration waits for a client's next request. */
    static final long IDLE_TIMEOUT = Duration.ofMillis(10).toNanos();

    /** Bounds the memory that peers can occupy. A packet of the default size has nine segments. */
    static final int MAX_SEGMENTS = 8192;

    /** Fewer copies are registered in about a tenth of a second. */
    private static final long MIN_COPIES = 100_000;

    /**
     * The messages for which no client waits: ANTOAN_NOP, CSTOMA_SPACE and CSTOMA_CURRENT_LOAD (MFSCommunication.h).
     */
    private static final Set<Integer> PERIODIC_REPORTS = Set.of(0, 101, 103);

    private static final int CSTOMA_REGISTER = 100;
    private static final int CHUNK_LIST = 61;
    private static final int HEADER_BYTES = 8;

    private final IntConsumer release;
    private final Map<Long, Held> held = new LinkedHashMap<>();

    /** When each connection was first held after the current turn, oldest first. */
    private final Map<Long, Long> stoppedAt = new LinkedHashMap<>();

    private int stoppedBefore;
    private int segments;
    private long turnStartedAt;
    private long firstStopAt;
    private long turnEndedAt;
    private long heldTotal;
    private long turn;

    /**
     * What the clients need. Immutable.
     *
     * @param lastRequestAt when a client last sent a request; empty if none has
     * @param awaitsRegistration whether requests must wait for the end of registration
     */
    public record Demand(OptionalLong lastRequestAt, boolean awaitsRegistration) {
        /** Lets the registration run at full speed. */
        public static final Demand NONE = new Demand(OptionalLong.empty(), false);

        private boolean hasRequestSince(long time) {
            return !awaitsRegistration && lastRequestAt.isPresent() && lastRequestAt.getAsLong() - time > 0;
        }
    }

    /** The held segments of a connection, and the sequence number up to which its data may wait. */
    private record Held(int end, List<Integer> ids) {}

    /**
     * Creates the pacer.
     *
     * @param release lets the segment with the given id pass; called once for each segment
     */
    public RegistrationPacer(IntConsumer release, long now) {
        this.release = release;
        this.turnStartedAt = now;
    }

    /** Returns whether pacing can help. With an older master, most reads and writes wait for the registration. */
    public static boolean isUseful(MooseVersion master, long expectedCopies) {
        return master.registersRequestedChunksFirst() && expectedCopies >= MIN_COPIES;
    }

    /**
     * Returns whether a chunkserver of the previous master is missing. Writes to its chunks then wait for the end of
     * registration (chunks.c, chunk_prepare_to_modify), so any pacing would delay them, even before they are requested.
     *
     * @param previous the number of chunkservers that the previous master had
     */
    public static boolean hasLostChunkserver(Registration.Progress progress, int previous) {
        return (progress.writable() ? progress.chunkserversConnected() : progress.chunkserversExpected()) < previous;
    }

    /**
     * Holds or releases a TCP segment that a chunkserver has sent. Call {@link #advance} afterwards.
     *
     * @param connection identifies the TCP connection
     * @param sequence the sequence number of the first byte of the payload
     * @param length the length of the payload in bytes
     * @param head the start of the payload, from index 0
     */
    public void offer(int id, long connection, int sequence, int length, ByteBuffer head, long now) {
        if (!held.containsKey(connection) && now - turnStartedAt >= MIN_TURN && startsChunkList(head)) {
            held.put(connection, new Held(sequence + HEADER_BYTES + head.getInt(Integer.BYTES), new ArrayList<>()));
            if (stoppedAt.putIfAbsent(connection, now) == null) {
                List<Long> times = List.copyOf(stoppedAt.values());
                firstStopAt = times.getFirst();
                // Not all, because a few slow chunkservers do not show that mfsmaster is still busy.
                int most = Math.max(1, Math.max(stoppedBefore, times.size()) * 3 / 4);
                turnEndedAt = times.size() >= most ? times.get(most - 1) : firstStopAt + MAX_HOLD;
            }
        }
        Held packet = held.get(connection);
        if (packet == null || length <= 0) {
            release.accept(id);
            return;
        }
        segments++;
        packet.ids().add(id);
        if (sequence == packet.end() && hasOnlyReports(head, length)) {
            held.put(connection, new Held(sequence + length, packet.ids()));
        } else if (sequence + length - packet.end() > 0) {
            held.remove(connection);
            packet.ids().forEach(release::accept);
        }
    }

    private static boolean hasOnlyReports(ByteBuffer head, int length) {
        long at = 0;
        while (at + HEADER_BYTES <= head.limit() && PERIODIC_REPORTS.contains(head.getInt((int) at))) {
            at += HEADER_BYTES + Integer.toUnsignedLong(head.getInt((int) at + Integer.BYTES));
        }
        return at == length;
    }

    private static boolean startsChunkList(ByteBuffer head) {
        return head.limit() > HEADER_BYTES && head.getInt(0) == CSTOMA_REGISTER && head.get(HEADER_BYTES) == CHUNK_LIST;
    }

    /**
     * Lets the chunkservers' delayed registration packets pass to mfsmaster, unless mfsmaster's time is still reserved
     * for the clients' requests. Returns the time until this method must be called again, or empty if no packet remains
     * delayed.
     */
    public Optional<Duration> advance(Demand demand, long now) {
        if (stoppedAt.isEmpty()) {
            return Optional.empty();
        }
        if (demand.hasRequestSince(turnStartedAt - IDLE_TIMEOUT) && segments < MAX_SEGMENTS) {
            long share = turnEndedAt + (long) (CLIENT_RATIO * (turnEndedAt - turnStartedAt)) - now;
            long idle = Math.max(demand.lastRequestAt().orElseThrow() - now, turnEndedAt - now) + IDLE_TIMEOUT;
            long remaining = Math.min(Math.min(share, idle), firstStopAt + MAX_HOLD - now);
            if (remaining > 0) {
                return Optional.of(Duration.ofNanos(remaining));
            }
        }
        releaseAll(now);
        return Optional.empty();
    }

    /** Releases all segments, and starts a turn of the registration. */
    public void releaseAll(long now) {
        held.values().forEach(packet -> packet.ids().forEach(release::accept));
        heldTotal += stoppedAt.isEmpty() ? 0 : Math.max(0, now - turnEndedAt);
        stoppedBefore = stoppedAt.size();
        held.clear();
        stoppedAt.clear();
        segments = 0;
        turn++;
        turnStartedAt = now;
    }

    /** Returns the number of turns that have started. */
    public long turn() {
        return turn;
    }

    /** Returns for how long the registration has been stopped in total. */
    public Duration heldTotal() {
        return Duration.ofNanos(heldTotal);
    }
}
