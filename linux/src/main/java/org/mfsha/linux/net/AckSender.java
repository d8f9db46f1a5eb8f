package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;
import org.mfsha.linux.SynchronousLibrary;

/**
 * Acknowledges changelog entries to the leader as soon as they arrive on this host
 * ({@code native/replication/receiver.c}). An acknowledgement covers the entries that the agent has stored, and the
 * directly following entries that a {@link ChangelogReceiver} has buffered. Thread-safe.
 */
public final class AckSender {
    private static final NativeFunction SIZE = SynchronousLibrary.bind("ack_sender_size", LONG);
    private static final NativeFunction OPEN = SynchronousLibrary.bind("ack_sender_open", INT, POINTER);
    private static final NativeFunction ARRIVED = SynchronousLibrary.bind("ack_sender_received_version", LONG, POINTER);
    private static final NativeFunction ACKNOWLEDGED =
            SynchronousLibrary.bind("ack_sender_acknowledged_version", LONG, POINTER);
    private static final NativeFunction FORGET =
            SynchronousLibrary.bind("ack_sender_forget_acknowledged", INT, POINTER);
    private static final NativeFunction STORED =
            SynchronousLibrary.bind("ack_sender_set_stored_version", INT, POINTER, LONG);
    private static final NativeFunction START =
            SynchronousLibrary.bind("ack_sender_start", INT, POINTER, INT, INT, INT, POINTER);
    private static final NativeFunction STOP = SynchronousLibrary.bind("ack_sender_stop", INT, POINTER);

    private final MemorySegment state;

    /**
     * Creates a sender that is not started yet. Its native memory is never freed, because an agent needs only one
     * instance.
     */
    public AckSender() {
        this.state = Arena.global().allocate(SIZE.callUnchecked(), Long.BYTES);
        OPEN.callUnchecked(state);
    }

    MemorySegment state() {
        return state;
    }

    /** Returns the version before which all entries have been received by this host; 0 if unknown. */
    public long receivedVersion() {
        return ARRIVED.callUnchecked(state);
    }

    /** Returns the highest version that was acknowledged, even if its entries were discarded since; 0 if none was. */
    public long acknowledgedVersion() {
        return ACKNOWLEDGED.callUnchecked(state);
    }

    /** Resets the {@link #acknowledgedVersion}, which does not apply to the log of another leader. */
    public void forgetAcknowledged() {
        FORGET.callUnchecked(state);
    }

    /**
     * Records that the agent has stored all entries before the given version. Pass 0 when the node stops following its
     * current leader.
     */
    public void setStoredVersion(long nextVersion) {
        STORED.callUnchecked(state, nextVersion);
    }

    /**
     * Starts sending acknowledgements to the given leader, replacing any previous one.
     *
     * @param local the address of this node from which the leader expects acknowledgements
     * @return the local UDP source port
     */
    public int start(InetSocketAddress local, InetSocketAddress leader, AckKey key) throws LinuxException {
        SocketName leaderName = SocketName.of(leader);
        try (Arena arena = Arena.ofConfined()) {
            return (int) START.call(
                    state,
                    SocketName.of(local).address(),
                    leaderName.address(),
                    leaderName.port(),
                    key.toNative(arena));
        }
    }

    /** Stops sending acknowledgements. */
    public void stop() {
        STOP.callUnchecked(state);
    }
}
