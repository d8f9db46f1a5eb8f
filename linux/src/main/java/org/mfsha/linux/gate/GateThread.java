package org.mfsha.linux.gate;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.linux.EventDescriptor;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.gate.Fanotify.Reader;

/** Responds to fanotify permission events until the gate is released or closed. */
final class GateThread implements Runnable {
    private static final System.Logger LOG = System.getLogger(GateThread.class.getName());
    /**
     * Pending reads are rechecked at this interval even without a wake-up, in case /proc was temporarily unreadable.
     */
    private static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

    private final Fanotify fanotify;
    private final EventDescriptor wakeup;
    private final ReadPosition positions;
    private final GateState.Size size;
    private final GateState state;
    private final long selfPid = ProcessHandle.current().pid();
    private final List<Reader> waiting = new ArrayList<>();
    /**
     * The file position of the watched process. It is cached because reading it is expensive and it cannot change while
     * the process is blocked.
     */
    private OptionalLong cachedPosition = OptionalLong.empty();

    GateThread(
            Fanotify fanotify, EventDescriptor wakeup, ReadPosition positions, GateState.Size size, GateState state) {
        this.fanotify = fanotify;
        this.wakeup = wakeup;
        this.positions = positions;
        this.size = size;
        this.state = state;
    }

    @Override
    public void run() {
        Optional<IOException> failure = Optional.empty();
        try {
            processEventsUntilReleased();
        } catch (IOException e) {
            LOG.log(
                    System.Logger.Level.ERROR,
                    "the gate failed and no longer holds mfsmaster at the end of the changelog",
                    e);
            failure = Optional.of(e);
        }
        try {
            for (Reader reader : waiting) {
                reader.event().close();
            }
            fanotify.close();
        } catch (IOException e) {
            failure = Optional.of(e);
        }
        state.markStopped(failure);
    }

    private void processEventsUntilReleased() throws IOException {
        while (!state.isReleased()) {
            if (!FileDescriptor.awaitReadable(List.of(fanotify.descriptor(), wakeup.descriptor()), RECHECK_INTERVAL)) {
                cachedPosition = OptionalLong.empty(); // The process may have exited.
            }
            // Clear before processing, so that a later signal triggers another iteration.
            wakeup.clear();
            processEvents();
        }
        processEvents();
    }

    private void processEvents() throws IOException {
        List<Reader> newReaders = fanotify.newReaders();
        if (!newReaders.isEmpty()) {
            cachedPosition = OptionalLong.empty();
            waiting.addAll(newReaders);
        }
        for (Iterator<Reader> iterator = waiting.iterator(); iterator.hasNext(); ) {
            Reader reader = iterator.next();
            if (isExempt(reader) || (isWatched(reader) && isBeforeEndOfFile(reader))) {
                cachedPosition = isWatched(reader) ? OptionalLong.empty() : cachedPosition;
                fanotify.allow(reader);
                iterator.remove();
            }
        }
        state.setHeldPosition(cachedPosition);
    }

    /** Reads the position before the size. If the file grows in between, the read is correctly allowed. */
    private boolean isBeforeEndOfFile(Reader reader) throws IOException {
        if (cachedPosition.isEmpty()) {
            cachedPosition = positions.of(reader.pid());
        }
        return cachedPosition.isPresent() && cachedPosition.getAsLong() < size.bytes();
    }

    private boolean isWatched(Reader reader) {
        OptionalLong watchedPid = state.watchedPid();
        return watchedPid.isPresent() && watchedPid.getAsLong() == reader.pid();
    }

    /**
     * A read is never blocked if it comes from this process, if the gate is released, or if the watched process is
     * known and is not the reader.
     */
    private boolean isExempt(Reader reader) {
        OptionalLong watchedPid = state.watchedPid();
        return reader.pid() == selfPid
                || state.isReleased()
                || (watchedPid.isPresent() && watchedPid.getAsLong() != reader.pid());
    }
}
