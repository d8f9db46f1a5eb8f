package org.mfsha.moosefs.recovery.locks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.RecoveryFixtures;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.takeover.clients.UnansweredChanges;

/** Tests the limits of the tables for chunk locks. */
final class LockMemoryTest {
    @Test
    void delaysWriteWhileTooManyChunksAreLocked() {
        var scenario = new Scenario(Map.of());
        Scenario.Mount mount = scenario.reconnect(1);
        for (int file = 1; file <= GrantedLocks.MAX_LOCKS; file++) {
            mount.assertForwarded(ClientPackets.write(1, file));
            mount.assertDelivered(ClientPackets.chunkLocationReply(RecoveryFixtures.WRITE, 1, file, 1));
        }

        mount.assertDelayed(ClientPackets.write(1, 100_000));
        mount.assertForwarded(ClientPackets.writeEnd(2, 7, 7));
        mount.assertDelivered(ClientPackets.status(RecoveryFixtures.END, 2, 0));
        scenario.advance(10);

        mount.assertMasterReceived(ClientPackets.write(1, 100_000));
    }

    @Test
    void possibleOwnerOfInheritedLockNeedsLessThanOneByte() {
        int count = 2_000;
        Duration timeout = Duration.ofMinutes(1);
        List<Long> ids = LongStream.rangeClosed(1, count).boxed().toList();
        List<OpenWrite> writes = ids.stream()
                .map(chunk -> new OpenWrite(chunk, 0, 0, true, false, 0, timeout, timeout, 0, Optional.empty()))
                .toList();
        var inherited = new InheritedState(
                writes, List.of(), Set.copyOf(ids), (_, _) -> true, UnansweredChanges.NONE, Map.of());
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        var locks = new InheritedLocks(inherited, true, 0);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isBetween(1L, (long) count * count);
        assertThat(locks.affects(5)).isTrue();
    }
}
