package org.mfsha.moosefs.recovery.appends;

import static org.mfsha.moosefs.recovery.ClientPackets.lengthChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.OPEN_IN_BOTH_SESSIONS;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;

/** Tests which notifications of a length reach a mount after a switchover has restored a reservation. */
final class RestoredReservationsTest {
    private static final long END_OF_RESERVATION = 130;

    private final Scenario scenario = new Scenario(OPEN_IN_BOTH_SESSIONS);
    private Mount mount;

    @BeforeEach
    void restore() {
        scenario.restartWithRestored(List.of(new Reserved(FILE, 100, END_OF_RESERVATION)));
        mount = scenario.reconnect(1);
    }

    @Test
    void dropsOnlyTheAnnouncementOfTheRestoredReservation() {
        mount.masterSends(lengthChanged(FILE, END_OF_RESERVATION));

        mount.assertClientReceived();
        mount.assertDelivered(lengthChanged(FILE, END_OF_RESERVATION + 10));
        mount.assertDelivered(lengthChanged(FILE + 1, END_OF_RESERVATION));
    }

    @Test
    void deliversTheAnnouncementOfATruncationToTheSameLength() {
        scenario.reconnect(2).assertForwarded(truncate(1, FILE, 0, END_OF_RESERVATION));

        mount.assertDelivered(lengthChanged(FILE, END_OF_RESERVATION));
    }

    @Test
    void deliversEveryAnnouncementWhenOtherMountsAreConnectedDirectly() {
        scenario.startHandover();

        mount.assertDelivered(lengthChanged(FILE, END_OF_RESERVATION));
    }
}
