package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;
import static org.mfsha.moosefs.recovery.Scenario.NO_CHUNKSERVER;
import static org.mfsha.moosefs.recovery.Scenario.REGISTERING;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/** Tests how {@link RecoveryPolicy} handles unusual input. */
final class RecoveryPolicyTest {
    final Scenario scenario = new Scenario(Map.of());
    final Mount mount = scenario.reconnect(1);

    @Test
    void forwardsUnknownAndMalformedMessagesUnchanged() {
        scenario.registration(NO_CHUNKSERVER);
        mount.assertForwarded(other(9_000, 1));
        mount.assertDelivered(status(9_000, 1, 45));
        mount.assertForwarded(other(WRITE, 2));
        mount.assertDelivered(status(WRITE, 2, 45));
        mount.assertForwarded(Packet.empty(WRITE));
        mount.assertDelivered(Packet.empty(9_001));
    }

    @Test
    void dropsADelayedRequestWhoseIdTheClientReuses() {
        scenario.registration(NO_CHUNKSERVER);
        mount.assertDelayed(write(1, FILE));
        mount.assertForwarded(other(408, 1));

        scenario.registration(REGISTERING);

        mount.assertMasterReceived();
    }

    @Test
    void rejectsAClientWithTooManyUnansweredRequests() {
        assertThatThrownBy(() -> {
                    for (int id = 1; id < 20_000; id++) {
                        scenario.policy.onRequest(mount.client, other(466, id), scenario.now);
                    }
                })
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining("unanswered requests");

        scenario.policy.close(mount.client, scenario.now);
        assertThat(scenario.policy.delayedRequests()).isZero();
    }
}
