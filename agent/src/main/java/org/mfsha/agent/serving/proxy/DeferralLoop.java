package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.InterposerEvent;
import org.mfsha.moosefs.recovery.Deletion;

/**
 * Passes the messages to chunkservers that the interposer has deferred to the components that decide when they are
 * sent. {@link #run} needs a dedicated thread.
 *
 * @param closed released when the node stops serving
 */
record DeferralLoop(Interposer interposer, DeletionProtocol deletions, Pacing pacing, CountDownLatch closed) {
    /** Runs until this node stops serving. */
    void run() throws InterruptedException {
        try {
            while (closed.getCount() > 0) {
                Optional<Duration> pause = pacing.advance(BootClock.nanos());
                Duration interval = deletions.advanceInterval();
                Duration timeout =
                        pause.filter(left -> left.compareTo(interval) < 0).orElse(interval);
                if (deletions.isBacklogged()) {
                    boolean _ = closed.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
                } else {
                    interposer.receive(timeout).forEach(this::handle);
                }
                deletions.advance(BootClock.nanos());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not receive the messages that mfsmaster sends to chunkservers", e);
        }
    }

    private void handle(InterposerEvent event) {
        switch (event) {
            case InterposerEvent.DeletionDeferred(long connection, long chunk, long serial) ->
                deletions.offer(
                        new Deletion(connection, chunk), () -> interposer.releaseDeletions(serial), BootClock.nanos());
            case InterposerEvent.DeletionFinished(long connection, long chunk) ->
                deletions.finished(List.of(new Deletion(connection, chunk)));
            case InterposerEvent.RegistrationStopped(long connection, long turnEnd) ->
                pacing.onStopped(connection, turnEnd, BootClock.nanos());
        }
    }
}
