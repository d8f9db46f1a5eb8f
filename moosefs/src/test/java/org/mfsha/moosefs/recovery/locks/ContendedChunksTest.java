package org.mfsha.moosefs.recovery.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.READ;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;

/** Tests that requests wait in the proxy for the chunk locks that it has seen. */
final class ContendedChunksTest {
    final Scenario scenario = new Scenario(Map.of());
    final Mount first = scenario.reconnect(1);
    final Mount second = scenario.reconnect(2);

    @Test
    void forwardsWaitersInOrderWhenTheWriteEndsAndDelaysNoOtherFile() {
        first.assertForwarded(write(1, FILE));
        second.assertDelayed(write(1, FILE));
        first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        second.assertDelayed(read(2, FILE));
        second.assertForwarded(write(3, 6));
        second.assertForwarded(truncate(4, FILE, 0, 0));

        first.assertForwarded(writeEnd(1, FILE, CHUNK));
        second.assertMasterReceived();
        first.assertDelivered(status(END, 1, 0));

        second.assertMasterReceived(write(1, FILE));
    }

    @Test
    void forwardsAWaiterWhenTheHolderHasEndedButNotWhenAnotherMountHas() {
        first.assertForwarded(write(1, FILE));
        first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        second.assertDelayed(write(1, FILE));
        scenario.policy.mountEnded(3, scenario.now);
        scenario.advance(10);
        second.assertMasterReceived();

        scenario.policy.mountEnded(1, scenario.now);
        scenario.advance(10);

        second.assertMasterReceived(write(1, FILE));
    }

    @Test
    void allowsConcurrentReadsButDelaysWriteUntilTheyComplete() {
        first.assertForwarded(read(1, FILE));
        second.assertForwarded(read(1, FILE));
        second.assertDelayed(write(2, FILE));
        first.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));
        second.assertMasterReceived();

        second.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));

        second.assertMasterReceived(write(2, FILE));
    }

    @Test
    void onlyTheHolderOfALockMayContinueItsWrite() {
        first.assertForwarded(write(1, FILE));
        first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));

        second.assertDelayed(write(1, FILE, 2));
        first.assertForwarded(write(2, FILE, 2));
    }

    @Test
    void delaysTheEndOfAWriteByAnotherSessionUntilTheHolderHasEndedItsOwn() {
        first.assertForwarded(write(1, FILE));
        first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));

        second.assertForwarded(writeEnd(1, 6, CHUNK + 1));
        second.assertDelayed(writeEnd(2, FILE, CHUNK));
        first.assertForwarded(writeEnd(1, FILE, CHUNK));
        first.assertDelivered(status(END, 1, 0));

        second.assertMasterReceived(writeEnd(2, FILE, CHUNK));
    }

    @Test
    void delaysOnlyATruncationWithinTheLockedChunk() {
        first.assertForwarded(write(1, FILE));

        second.assertDelayed(truncate(1, FILE, 0, (1L << 26) - 1));
        second.assertForwarded(truncate(2, FILE, 0, (1L << 26) + 1));
    }

    @Test
    void releasesTheMemoryOfAnsweredRequests() {
        first.assertForwarded(read(1, FILE));
        assertThat(first.retainedBytes()).isPositive();

        first.assertDelivered(chunkLocationReply(READ, 1, CHUNK, 1));

        assertThat(first.retainedBytes()).isZero();
    }

    @Test
    void keepsTheLockOfADisconnectedSessionUntilItExpires() {
        first.assertForwarded(write(1, FILE));
        first.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK, 2));
        scenario.policy.close(first.client, scenario.now);
        second.assertDelayed(read(1, FILE));

        scenario.advance(119_990);
        second.assertMasterReceived();
        scenario.advance(10);
        second.assertMasterReceived(read(1, FILE));
    }

    @Test
    void releasesTheChunkWhenTheConnectionOfAForwardedRequestCloses() {
        first.assertForwarded(write(1, FILE));
        second.assertDelayed(read(1, FILE));

        scenario.policy.close(first.client, scenario.now);
        scenario.advance(0);

        second.assertMasterReceived(read(1, FILE));
    }
}
