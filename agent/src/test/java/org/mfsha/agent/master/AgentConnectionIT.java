package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.leader.RawMount;
import org.mfsha.linux.net.Interposer;
import org.mfsha.linux.net.LoanChannel;
import org.mfsha.moosefs.wire.AppendReservations;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;

/** Tests the agent's requests in the name of a session, with a real mfsmaster. */
final class AgentConnectionIT {
    private record Access(Interposer interposer) implements ReservationClient.Access {
        @Override
        public PacketChannel.Connection connectAs(Inet4Address source, Duration timeout) throws IOException {
            return new AgentConnection(interposer.connectAs(source), timeout);
        }

        @Override
        public void muteClients() {}
    }

    @Test
    void readsAndRestoresReservationsFromTheAddressOfASessionWithoutBeingLent() throws Exception {
        InterposedMaster.run(Interposer.LIBRARY, master -> {
            var access = new Access(master.interposer());
            var mount = new RawMount(master);
            int first = mount.create("first");
            int second = mount.create("second");
            assertThat(mount.reserve(first, 100)).isZero();
            try (LoanChannel loans = master.interposer().openLoans()) {
                AppendReservations found = new ReservationClient(access, InterposedMaster.TIMEOUT).read();
                assertThat(found.files()).containsExactly(new Reserved(first, 0, 100));

                var other =
                        new AppendReservations(found.sessions(), List.of(new Reserved(second, 0, 7)), found.writer());
                new ReservationClient(access, InterposedMaster.TIMEOUT).restore(other);

                assertThat(mount.reserve(second, 1)).isEqualTo(7);
                assertThat(loans.receive()).isEmpty();
            }
        });
    }
}
