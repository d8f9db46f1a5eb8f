package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.cluster.copies.Admission;
import org.mfsha.agent.leader.connections.AbandonedChunkLocks;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.recovery.Pacing;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.InterposerEvent;
import org.mfsha.moosefs.recovery.deletions.Deletion;
import org.mfsha.node.status.Problem;

/**
 * Passes the messages to chunkservers that the interposer has deferred to the components that decide when they are
 * sent. Also passes on the registrations that it has refused or holds, and the removals of sessions.
 */
final class DeferralLoop implements LeaderTask {
    private final Interposer interposer;
    private final DeletionProtocol deletions;
    private final Pacing pacing;
    private final MovingChunkservers moving;
    private final Admission admission;
    private final AbandonedChunkLocks locks;
    private boolean hasWaited;

    DeferralLoop(
            Interposer interposer,
            DeletionProtocol deletions,
            Pacing pacing,
            MovingChunkservers moving,
            Admission admission,
            AbandonedChunkLocks locks) {
        this.locks = locks;
        this.admission = admission;
        this.interposer = interposer;
        this.deletions = deletions;
        this.pacing = pacing;
        this.moving = moving;
    }

    @Override
    public Duration begin() {
        hasWaited = false;
        return Duration.ZERO;
    }

    @Override
    public Optional<Duration> runRound() {
        if (hasWaited) {
            deletions.advance(BootClock.nanos());
        }
        hasWaited = true;
        Optional<Duration> pause = pacing.advance(BootClock.nanos());
        Duration interval = deletions.advanceInterval();
        Duration timeout = pause.filter(left -> left.compareTo(interval) < 0).orElse(interval);
        if (deletions.isBacklogged()) {
            return Optional.of(timeout);
        }
        try {
            interposer.receive(timeout).forEach(this::handle);
        } catch (IOException e) {
            throw new UncheckedIOException("could not receive the messages that mfsmaster sends to chunkservers", e);
        }
        return Optional.of(Duration.ZERO);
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
            case InterposerEvent.RegistrationRefused refused -> moving.onRefused(refused.source(), BootClock.nanos());
            case InterposerEvent.RegistrationHeld held ->
                admission.onHeld(held.announced(), held.connection(), held.ticket());
            case InterposerEvent.SessionRemoved removed ->
                locks.onRemoved(removed.session(), removed.requester().getHostAddress());
        }
    }

    @Override
    public List<Problem> problems() {
        return admission.problems();
    }
}
