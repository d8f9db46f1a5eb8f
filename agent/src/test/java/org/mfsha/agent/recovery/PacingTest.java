package org.mfsha.agent.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.recovery.registration.RegistrationPacer.Demand;
import org.mfsha.moosefs.wire.MooseVersion;

class PacingTest {
    private static final MooseVersion MASTER = new MooseVersion(4, 59, 2);
    private static final int CHUNKSERVERS = 3;
    private static final long MANY_COPIES = 1_000_000;

    private final List<Long> turnEnds = new ArrayList<>();
    private final Pacing pacing = new Pacing(turnEnds::add, CHUNKSERVERS);

    private static Registration.Progress progress(int chunkservers, long copies, boolean finished) {
        return new Registration.Progress(
                chunkservers, chunkservers, false, 0, copies, Optional.empty(), true, true, finished, false);
    }

    /** Stops a chunkserver at the end of the current turn, when a client has just sent a request. */
    private Optional<Duration> stopWhileAClientIsActive() {
        long now = turnEnds.getLast();
        pacing.setDemand(new Demand(OptionalLong.of(now), false));
        pacing.onStopped(1, now, now);
        return pacing.advance(now);
    }

    @Test
    void doesNotPaceFewCopiesOrAnOldMasterOrAFinishedRegistration() {
        pacing.onProgress(MASTER, progress(CHUNKSERVERS, 1_000, false));
        pacing.onProgress(new MooseVersion(3, 0, 117), progress(CHUNKSERVERS, MANY_COPIES, false));
        pacing.onProgress(MASTER, progress(CHUNKSERVERS, MANY_COPIES, true));

        assertThat(turnEnds).isEmpty();
        assertThat(pacing.advance(0)).isEmpty();
        assertThat(pacing.turn()).isEmpty();
    }

    @Test
    void startsTheNextTurnAfterThePauseForTheClients() {
        pacing.onProgress(MASTER, progress(CHUNKSERVERS, MANY_COPIES, false));
        Duration pause = stopWhileAClientIsActive().orElseThrow();
        pacing.onProgress(MASTER, progress(CHUNKSERVERS, MANY_COPIES, false));
        assertThat(turnEnds).hasSize(1);

        assertThat(pacing.advance(turnEnds.getLast() + pause.toNanos())).isEmpty();

        assertThat(turnEnds).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void doesNotPauseWhileAChunkserverOfThePreviousMasterIsMissing() {
        pacing.onProgress(MASTER, progress(CHUNKSERVERS - 1, MANY_COPIES, false));

        assertThat(stopWhileAClientIsActive()).isEmpty();
        assertThat(turnEnds).hasSize(2);
    }

    @Test
    void endOfTheRegistrationReleasesTheChunkserversPermanently() {
        pacing.onProgress(MASTER, progress(CHUNKSERVERS, MANY_COPIES, false));
        long turnEnd = turnEnds.getLast();
        assertThat(stopWhileAClientIsActive()).isPresent();

        pacing.onProgress(MASTER, progress(CHUNKSERVERS, MANY_COPIES, true));
        pacing.onStopped(2, turnEnd, turnEnd);

        assertThat(pacing.advance(turnEnd + Duration.ofSeconds(1).toNanos())).isEmpty();
        assertThat(turnEnds).containsExactly(turnEnd, 0L);
    }
}
