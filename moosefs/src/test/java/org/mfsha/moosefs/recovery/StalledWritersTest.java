package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.inherited;
import static org.mfsha.moosefs.recovery.Scenario.openWrite;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario.Mount;

/** Tests that appends wait for a writer that may be stalled on an absent chunkserver. */
final class StalledWritersTest {
    private static final int CONTINUEOP = 2;

    /** The changelog may be incomplete, so the proxy unlocks the chunk after 20 s. */
    private final Scenario scenario = new Scenario(
            inherited(OPEN_IN_BOTH_SESSIONS, Map.of(), openWrite(CHUNK, FILE, false)), false, Duration.ZERO);

    private final Mount owner = scenario.reconnect(1);
    private final Mount appender = scenario.reconnect(2);

    private void advanceUntilChunkIsUnlocked() {
        scenario.registration(Scenario.CHUNKSERVER_ABSENT);
        appender.assertDelayed(reserve(1, FILE));
        scenario.advance(20_010);
        owner.assertMasterReceived(Messages.unlock(Client.UNLOCK_ID, CHUNK, FILE));
        owner.masterSends(status(END, Client.UNLOCK_ID, 0));
        appender.assertMasterReceived();
    }

    @Test
    void delaysAppendsAndHandoverUntilClientHasCertainlyAbortedItsWrite() {
        advanceUntilChunkIsUnlocked();

        scenario.advance(60_980);
        appender.assertMasterReceived();
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();
        scenario.advance(20);
        appender.assertMasterReceived(reserve(1, FILE));
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void forwardsAppendsWhenStalledOwnerHasEndedItsWrite() {
        advanceUntilChunkIsUnlocked();

        owner.assertForwarded(writeEnd(1, FILE, CHUNK));
        owner.assertDelivered(status(END, 1, 0));
        scenario.advance(490);
        appender.assertMasterReceived();
        scenario.advance(10);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void forwardsAppendsShortlyAfterAwaitedChunkserverHasReconnected() {
        scenario.registration(new Registration.Progress(1, 2, true, 1, 2, Optional.empty(), true, true, false, false));
        appender.assertDelayed(reserve(1, FILE));
        scenario.advance(30_000);

        scenario.registration(Scenario.REGISTERING);
        scenario.advance(1_990);
        appender.assertMasterReceived();
        scenario.advance(20);
        appender.assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void delaysAppendsForFencedOwnerAfterNewHolderHasEndedItsWrite() {
        scenario.registration(Scenario.CHUNKSERVER_ABSENT);
        appender.assertDelayed(write(1, FILE));
        scenario.advance(1_000);
        appender.assertMasterReceived(write(1, FILE, CONTINUEOP));
        appender.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        appender.assertForwarded(writeEnd(1, FILE, CHUNK));
        appender.assertDelivered(status(END, 1, 0));

        appender.assertDelayed(reserve(1, FILE));
        scenario.advance(60_000);
        appender.assertMasterReceived();
    }
}
