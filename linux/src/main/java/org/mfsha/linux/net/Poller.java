package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;
import org.mfsha.linux.SynchronousLibrary;

/**
 * Waits for many descriptors, with a level-triggered epoll(7) set. Not thread-safe.
 *
 * @param <T> the type of the object that stands for a descriptor
 */
public final class Poller<T> implements AutoCloseable {
    /** The most results of one {@link #await}. Equals {@code MAX_READY} in {@code native/replication/borrower.c}. */
    public static final int MAX_READY = 256;

    private static final NativeFunction CREATE = NativeFunction.bind("epoll_create1", INT, INT);
    private static final NativeFunction CHANGE = SynchronousLibrary.bind("poller_change", INT, INT, INT, INT, INT);
    private static final NativeFunction WAIT = SynchronousLibrary.bind("poller_wait", INT, INT, POINTER, INT);
    private static final int EPOLL_CLOEXEC = 0x80000;
    private static final int EPOLLIN = 1;
    private static final int EPOLLOUT = 4;

    private record Watch<T>(T owner, int events) {}

    private final FileDescriptor set = FileDescriptor.owning(CREATE.call(EPOLL_CLOEXEC));
    private final MemorySegment ready = Arena.ofAuto().allocate(INT, MAX_READY);
    private final Map<Integer, Watch<T>> watches = new HashMap<>();

    /** Creates an empty set. */
    public Poller() throws IOException {}

    /**
     * Sets what to wait for. With neither flag, the descriptor leaves the set. That must precede its closing, because
     * the kernel keeps it in the set while another process has the same socket.
     */
    public void watch(FileDescriptor descriptor, T owner, boolean reading, boolean writing) throws IOException {
        Watch<T> current = watches.get(descriptor.number());
        int before = current == null ? 0 : current.events;
        int events = (reading ? EPOLLIN : 0) | (writing ? EPOLLOUT : 0);
        if (events != before) {
            CHANGE.call(set.number(), descriptor.number(), before, events);
            if (events == 0) {
                watches.remove(descriptor.number());
            } else {
                watches.put(descriptor.number(), new Watch<>(owner, events));
            }
        }
    }

    /** Returns the owners of the descriptors that are ready or have failed; empty after the timeout or a signal. */
    public List<T> await(Duration timeout) throws IOException {
        int count = (int) WAIT.call(set.number(), ready, Math.clamp(timeout.toMillis(), 0, Integer.MAX_VALUE));
        List<T> owners = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            owners.add(Objects.requireNonNull(watches.get(ready.getAtIndex(INT, i))).owner);
        }
        return owners;
    }

    @Override
    public void close() throws IOException {
        set.close();
    }
}
