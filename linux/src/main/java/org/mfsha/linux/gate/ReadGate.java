package org.mfsha.linux.gate;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.OptionalLong;
import org.mfsha.linux.EventDescriptor;

/**
 * Blocks one process when it reads at the end of one file. The package documentation lists the rules for the file's
 * writer. Requires CAP_SYS_ADMIN. Thread-safe.
 *
 * <p>Until {@link #hold} names the process to hold, all reads of the file by other processes block. After that, only
 * the named process blocks, and only at the end of the file. Reads by the current process are always allowed. If the
 * current process dies, the kernel allows all reads.
 */
public final class ReadGate implements Gate {
    private final FileChannel file;
    private final EventDescriptor wakeup;
    private final GateState state;
    private final Thread thread;

    private ReadGate(FileChannel file, EventDescriptor wakeup, GateState state, Thread thread) {
        this.file = file;
        this.wakeup = wakeup;
        this.state = state;
        this.thread = thread;
    }

    /**
     * Creates a gate for an existing file. From now on, reads of the file by other processes block.
     *
     * @throws org.mfsha.linux.LinuxException if the kernel refuses, for example with EPERM
     */
    public static ReadGate open(Path path) throws IOException {
        Fanotify events = Fanotify.watch(path);
        try {
            return start(path, events);
        } catch (IOException | RuntimeException e) {
            events.close(); // Otherwise reads of the file would stay blocked.
            throw e;
        }
    }

    private static ReadGate start(Path path, Fanotify events) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        EventDescriptor wakeup = EventDescriptor.open();
        GateState state = new GateState();
        GateThread task = new GateThread(events, wakeup, new ReadPosition(path), file::size, state);
        Thread thread =
                Thread.ofPlatform().daemon().name("gate-" + path.getFileName()).start(task);
        return new ReadGate(file, wakeup, state, thread);
    }

    @Override
    public void hold(long pid) throws IOException {
        state.watch(pid);
        wakeup.signal();
    }

    @Override
    public boolean awaitHeld(Duration timeout) throws IOException, InterruptedException {
        return state.awaitHeldAt(file::size, timeout);
    }

    @Override
    public void notifyAppended() throws IOException {
        wakeup.signal();
    }

    @Override
    public void release() throws IOException {
        state.release();
        wakeup.signal();
    }

    /** Returns the byte offset at which the process is blocked; empty if it is not blocked. */
    public OptionalLong heldPosition() {
        return state.heldPosition();
    }

    /** Releases the gate and stops its thread. */
    @Override
    public void close() throws IOException {
        if (!file.isOpen()) {
            return;
        }
        release();
        try {
            thread.join(Duration.ofSeconds(5));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (!thread.isAlive()) {
            wakeup.close(); // Unsafe while the thread polls it: the descriptor number could be reused.
        }
        file.close();
    }
}
