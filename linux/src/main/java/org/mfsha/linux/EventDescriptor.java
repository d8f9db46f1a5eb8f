package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** An eventfd(2), used to wake up a thread that is blocked in poll(2). Any thread may call {@link #signal}. */
public final class EventDescriptor implements AutoCloseable {
    private static final NativeFunction EVENTFD = NativeFunction.bind("eventfd", INT, INT, INT);
    private static final int EFD_CLOEXEC_NONBLOCK = 0x80800;

    private final FileDescriptor descriptor;

    private EventDescriptor(FileDescriptor descriptor) {
        this.descriptor = descriptor;
    }

    /** Opens an eventfd in the unsignalled state. */
    public static EventDescriptor open() throws LinuxException {
        return new EventDescriptor(FileDescriptor.owning(EVENTFD.call(0, EFD_CLOEXEC_NONBLOCK)));
    }

    /** Returns the file descriptor to poll. */
    public FileDescriptor descriptor() {
        return descriptor;
    }

    /** Makes the descriptor readable until {@link #clear} is called. */
    public void signal() throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            descriptor.write(arena.allocateFrom(ValueLayout.JAVA_LONG, 1));
        }
    }

    /** Discards all pending signals. */
    public void clear() throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment count = arena.allocate(ValueLayout.JAVA_LONG);
            var ignored = descriptor.read(count);
        }
    }

    @Override
    public void close() throws LinuxException {
        descriptor.close();
    }
}
