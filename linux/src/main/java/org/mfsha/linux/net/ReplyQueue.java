package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Optional;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;
import org.mfsha.linux.SynchronousLibrary;

/**
 * Holds mfsmaster's outgoing packets in a kernel queue until the synchronous standbys have acknowledged all changelog
 * entries written before each packet was sent. The logic is in {@code native/replication/reply_queue.c} and runs on a
 * dedicated thread. No packet is released until a release condition has been set through {@link Lock}. Thread-safe.
 * Requires CAP_NET_ADMIN.
 */
public final class ReplyQueue implements AutoCloseable {
    /** The maximum number of standbys from which acknowledgements can be received. Standbys are numbered from 0. */
    public static final int MAX_STANDBYS =
            (int) SynchronousLibrary.bind("reply_queue_max_standbys", LONG).callUnchecked();

    private static final long STATE_BYTES =
            SynchronousLibrary.bind("reply_queue_size", LONG).callUnchecked();
    private static final NativeFunction OPEN =
            SynchronousLibrary.bind("reply_queue_open", INT, POINTER, INT, INT, POINTER, LONG);
    private static final NativeFunction RUN = SynchronousLibrary.bind("reply_queue_run", INT, POINTER);
    private static final NativeFunction LOCK = SynchronousLibrary.bind("reply_queue_lock", INT, POINTER);
    private static final NativeFunction UNLOCK = SynchronousLibrary.bind("reply_queue_unlock", INT, POINTER);
    private static final NativeFunction LISTEN =
            SynchronousLibrary.bind("reply_queue_listen", INT, POINTER, LONG, INT, INT, INT, INT, POINTER);
    private static final NativeFunction IGNORE =
            SynchronousLibrary.bind("reply_queue_stop_listening", INT, POINTER, LONG);
    private static final NativeFunction CLOSE = SynchronousLibrary.bind("reply_queue_close", INT, POINTER);

    private static final VarHandle LONG_FIELD = ValueLayout.JAVA_LONG.varHandle();
    private static final long STALL_TIMEOUT_NANOS = 1_000_000_000;

    private final Arena arena = Arena.ofAuto();
    private final PacketQueue queue;
    private final MemorySegment state = arena.allocate(STATE_BYTES, Long.BYTES);
    private final Thread thread;

    private ReplyQueue(Path changelog, long nextVersion) throws IOException {
        this.queue = PacketQueue.open();
        try {
            OPEN.call(
                    state,
                    queue.socket().number(),
                    queue.number(),
                    arena.allocateFrom(changelog.toString()),
                    nextVersion);
        } catch (LinuxException e) {
            queue.close();
            throw new IOException("could not read changelog " + changelog + ": " + e.getMessage(), e);
        }
        this.thread = Thread.ofPlatform().daemon().name("reply-queue").start(() -> RUN.callUnchecked(state));
    }

    /**
     * Creates the queue and starts its thread.
     *
     * @param changelog mfsmaster's changelog file; mfsmaster appends each entry before it sends any reply that depends
     *     on it
     * @param nextVersion the version of the first entry that may be new
     * @throws IOException if the kernel does not support packet queues, or the file cannot be read
     */
    public static ReplyQueue open(Path changelog, long nextVersion) throws IOException {
        return new ReplyQueue(changelog, nextVersion);
    }

    /** Returns the kernel queue into which the firewall diverts mfsmaster's packets. */
    PacketQueue queue() {
        return queue;
    }

    /**
     * Returns the {@code CLOCK_BOOTTIME} time at which the oldest held packet was queued. Empty if no packet is held,
     * or if the time is unknown because the queue's thread is stalled on disk I/O. Never blocks.
     */
    public Optional<Long> heldSinceNanos() {
        long lastPollNanos = (long) LONG_FIELD.getVolatile(state, (long) Long.BYTES * Lock.LAST_POLL);
        long since = (long) LONG_FIELD.getVolatile(state, (long) Long.BYTES * Lock.HELD_SINCE);
        boolean responsive = BootClock.nanos() - lastPollNanos < STALL_TIMEOUT_NANOS;
        return Optional.of(since).filter(held -> held != 0 && responsive);
    }

    /**
     * Locks the queue, so that the caller can read its state and set the release condition atomically. No packet is
     * released until the lock is closed, so hold it only briefly.
     */
    public Lock lock() {
        return new Lock();
    }

    /** Permanently stops releasing packets. {@link #close} drops those that are still held. */
    public void stop() {
        CLOSE.callUnchecked(state);
    }

    /**
     * Closes the queue; call {@link #stop} first. The kernel drops the packets that are still held, and TCP retransmits
     * them.
     */
    @Override
    public void close() throws IOException {
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return; // The thread may still be using the queue.
        }
        queue.close();
    }

    /** Exclusive access to the queue's state. Must be used by a single thread. */
    public final class Lock implements AutoCloseable {
        // Indexes of the 64-bit fields of struct shared in reply_queue.c.
        private static final int END = 0;
        private static final int AWAITED = 1;
        private static final int LIMIT = 2;
        private static final int LEASE = 3;
        private static final int HELD_SINCE = 4;
        private static final int WAITED = 5;
        private static final int WAITS = 6;
        private static final int ERROR = 7;
        private static final int LAST_POLL = 8;
        private static final int ACKED_VERSIONS = 9;

        private Lock() {
            LOCK.callUnchecked(state);
        }

        private long get(int field) {
            return state.get(ValueLayout.JAVA_LONG, (long) Long.BYTES * field);
        }

        private void set(int field, long value) {
            state.set(ValueLayout.JAVA_LONG, (long) Long.BYTES * field, value);
        }

        /** Returns the version of the next changelog entry that mfsmaster will write. */
        public long nextVersion() {
            return get(END);
        }

        /**
         * Returns the version before which the standby has acknowledged all entries; 0 if it has sent no
         * acknowledgement.
         */
        public long ackedVersion(int standby) {
            return get(ACKED_VERSIONS + standby);
        }

        /**
         * Sets the condition under which held packets are released.
         *
         * @param awaited the standbys that must have acknowledged all entries that a reply depends on
         * @param versionLimit applies only if no standby is awaited: a reply is released if it depends only on entries
         *     before this version
         * @param leaseEndNanos the {@code CLOCK_BOOTTIME} time after which no packet is released
         */
        public void setReleaseCondition(BitSet awaited, long versionLimit, long leaseEndNanos) {
            set(AWAITED, awaited.isEmpty() ? 0 : awaited.toLongArray()[0]);
            set(LIMIT, versionLimit);
            set(LEASE, leaseEndNanos);
        }

        /**
         * Starts receiving acknowledgements from a standby.
         *
         * @param local the address on which this agent receives datagrams from other nodes
         * @param remote the address from which the standby sends its acknowledgements
         * @param key the key that authenticates the acknowledgements
         */
        public void listen(int standby, InetSocketAddress local, InetSocketAddress remote, AckKey key)
                throws LinuxException {
            SocketName localName = SocketName.of(local);
            SocketName remoteName = SocketName.of(remote);
            try (Arena callArena = Arena.ofConfined()) {
                LISTEN.call(
                        state,
                        (long) standby,
                        localName.address(),
                        localName.port(),
                        remoteName.address(),
                        remoteName.port(),
                        key.toNative(callArena));
            }
        }

        /** Stops receiving acknowledgements from a standby and resets its acknowledged version. */
        public void stopListening(int standby) {
            IGNORE.callUnchecked(state, (long) standby);
        }

        /**
         * Returns the mean time for which replies were held since the previous call; empty if no reply was released in
         * that period.
         */
        public Optional<Long> meanWaitMicros() {
            long waits = get(WAITS);
            long waited = get(WAITED);
            set(WAITS, 0);
            set(WAITED, 0);
            return waits == 0 ? Optional.empty() : Optional.of(waited / waits / 1_000);
        }

        /**
         * Returns and clears the last error in reading the changelog or releasing packets. While the changelog is
         * unreadable, it is unknown which entries a reply depends on.
         */
        public Optional<String> problem() {
            int error = (int) get(ERROR);
            set(ERROR, 0);
            return error == 0
                    ? Optional.empty()
                    : Optional.ofNullable(
                            LinuxException.of("could not read the changelog or release held replies", error)
                                    .getMessage());
        }

        /** Unlocks the queue and immediately releases all packets that meet the release condition. */
        @Override
        public void close() {
            UNLOCK.callUnchecked(state);
        }
    }
}
