package org.mfsha.moosefs.recovery.caches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.chunkLocationReply;
import static org.mfsha.moosefs.recovery.ClientPackets.flock;
import static org.mfsha.moosefs.recovery.ClientPackets.invalidation;
import static org.mfsha.moosefs.recovery.ClientPackets.lengthChanged;
import static org.mfsha.moosefs.recovery.ClientPackets.lookup;
import static org.mfsha.moosefs.recovery.ClientPackets.lookupReply;
import static org.mfsha.moosefs.recovery.ClientPackets.openReply;
import static org.mfsha.moosefs.recovery.ClientPackets.other;
import static org.mfsha.moosefs.recovery.ClientPackets.read;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;

/** Tests what a mount gets while one of its calls waits in the proxy. {@link BlockedMountTest} tests the result. */
final class MountCacheTest {
    private static final int LOG = 6;
    private static final int IMAGE = 7;

    /** Session 3 stays absent. It has the log open, and owns the lock of the image's first chunk. */
    private final Scenario scenario = new Scenario(
            Map.of((long) LOG, Set.of(1L, 3L), (long) IMAGE, Set.of(3L)), Scenario.openWrite(CHUNK, IMAGE, false));

    private Mount mountThatHasResent() {
        Mount mount = scenario.reconnect(1);
        scenario.advance(1_000);
        return mount;
    }

    private Mount mountWithWaitingAppend() {
        Mount mount = mountThatHasResent();
        mount.assertDelayed(reserve(9, LOG));
        return mount;
    }

    private void finishAppend(Mount mount) {
        while (mount.toMaster.isEmpty()) {
            scenario.advance(10);
        }
        mount.assertMasterReceived(reserve(9, LOG));
        mount.assertDelivered(status(Messages.TRUNCATE, 9, 0));
    }

    @Test
    void replacesTheNotificationsThatWouldWaitForAnAppendByOneLaterInvalidation() {
        Mount mount = mountWithWaitingAppend();

        mount.masterSends(chunkChanged(LOG, 2));
        mount.masterSends(chunkChanged(LOG, 2));
        mount.assertDelivered(chunkChanged(FILE, 0));
        mount.assertDelivered(lengthChanged(LOG, 1));
        finishAppend(mount);
        scenario.advance(10);

        mount.assertClientReceived(invalidation(LOG, 2));
    }

    @Test
    void holdsTheGrantOfAnEarlierLockRequestUntilTheAppendHasEnded() {
        Mount mount = mountThatHasResent();
        mount.assertForwarded(flock(1, 4));
        mount.assertDelayed(reserve(9, LOG));
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.masterSends(status(Messages.FLOCK, 1, 0));

        finishAppend(mount);
        scenario.advance(90);
        mount.assertClientReceived();
        scenario.advance(20);
        mount.assertClientReceived(status(Messages.FLOCK, 1, 0));
        mount.assertMasterReceived();
    }

    @Test
    void passesTheRefusalOfALockAtOnce() {
        Mount mount = mountWithWaitingAppend();
        mount.assertForwarded(flock(1, 3));
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.assertDelivered(status(Messages.FLOCK, 1, 45));
    }

    @Test
    void grantsLocksIfNoOtherMountHasChangedAnything() {
        Mount mount = mountWithWaitingAppend();

        mount.assertForwarded(flock(1, 4));
        mount.assertDelivered(status(Messages.FLOCK, 1, 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {LOG, FILE + 100})
    void delaysALockThatMayProtectAnotherFile(int changed) {
        Mount mount = mountWithWaitingAppend();
        mount.masterSends(chunkChanged(changed, 0));

        mount.assertDelayed(flock(1, 4));
    }

    @Test
    void reportsAMountThatStaysBehindToTheNextLeader() {
        Mount mount = mountWithWaitingAppend();
        mount.masterSends(chunkChanged(LOG, 0));
        scenario.advance(5_000);

        assertThat(scenario.policy.absentMounts(scenario.now).mounts())
                .map(AbsentMounts.Mount::session)
                .contains(1L);

        finishAppend(mount);
        scenario.advance(200);
        assertThat(scenario.policy.absentMounts(scenario.now).mounts())
                .map(AbsentMounts.Mount::session)
                .doesNotContain(1L);
    }

    @Test
    void boundsTheMemoryForChangedFiles() {
        Mount mount = mountWithWaitingAppend();
        IntStream.range(0, 10 * InvalidationQueue.MAX_NOTIFIED_FILES)
                .forEach(file -> mount.masterSends(chunkChanged(100 + file, 0)));

        mount.assertDelayed(flock(1, 4));
        assertThat(mount.retainedBytes()).isLessThan(200_000);
    }

    @Test
    void passesNotificationsBeyondTheLimitOfWithheldOnes() {
        Mount mount = mountWithWaitingAppend();
        IntStream.range(0, MountCache.MAX_WITHHELD).forEach(index -> mount.masterSends(chunkChanged(LOG, index)));
        mount.assertClientReceived();

        mount.assertDelivered(chunkChanged(LOG, MountCache.MAX_WITHHELD));
    }

    @Test
    void delaysLocksWhileWritesWaitForChunkserversAndMayFillTheCache() {
        Mount mount = mountThatHasResent();
        scenario.registration(Scenario.NO_CHUNKSERVER);
        mount.assertDelayed(write(9, FILE + 100));
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.assertDelayed(flock(1, 4));
    }

    @Test
    void grantsLocksWhileAReadWaitsForTheChunkOfADeadWriter() {
        Mount mount = mountThatHasResent();
        mount.assertDelayed(read(9, IMAGE));
        mount.masterSends(chunkChanged(IMAGE, 0));
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.assertForwarded(flock(1, 4));
        mount.assertDelivered(status(Messages.FLOCK, 1, 0));
    }

    @Test
    void delaysLocksIfThatReadMayHoldUpANotificationOfItsFile() {
        Mount mount = mountThatHasResent();
        mount.assertDelivered(chunkChanged(IMAGE, 0));
        mount.assertDelayed(read(9, IMAGE));
        scenario.advance(5_000);
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.assertDelayed(flock(1, 4));
    }

    @Test
    void delaysLocksWhileWaitingReadsOccupyAllThreads() {
        Mount mount = mountThatHasResent();
        IntStream.range(10, 20).forEach(id -> mount.assertDelayed(read(id, IMAGE)));
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.assertDelayed(flock(1, 4));
    }

    @Test
    void changesNothingWhileAReadWaitsForALiveWriter() {
        Mount mount = mountThatHasResent();
        Mount writer = scenario.reconnect(2);
        writer.assertForwarded(write(1, FILE));
        writer.assertDelivered(chunkLocationReply(WRITE, 1, CHUNK + 1, 2));
        mount.assertDelayed(read(9, FILE));

        mount.assertDelivered(chunkChanged(FILE, 0));
        mount.assertForwarded(flock(1, 4));
    }

    @Test
    void makesAnOpenDropThePagesOnlyWhileTheMountMayHaveOldData() {
        Mount mount = mountWithWaitingAppend();
        mount.assertForwarded(lookup(1, "file"));
        mount.assertDelivered(lookupReply(1, FILE, 0x4ff));
        mount.assertDelivered(chunkChanged(FILE, 0));

        mount.assertForwarded(lookup(1, "file"));
        mount.masterSends(lookupReply(1, FILE, 0x4ff));
        mount.assertForwarded(other(430, 1));
        mount.masterSends(openReply(1, 1 | 4));

        mount.assertClientReceived(lookupReply(1, FILE, 0xff), openReply(1, 4));
    }

    @Test
    void keepsAConnectionUntilItHasHadTimeToApplyItsNotifications() {
        Mount mount = mountThatHasResent();
        scenario.advance(20_000);
        scenario.registration(Scenario.NO_CHUNKSERVER);
        mount.assertDelayed(write(9, FILE + 100));
        mount.assertDelivered(chunkChanged(FILE, 0));

        scenario.startHandover();
        mount.masterSends(chunkLocationReply(WRITE, 9, CHUNK + 1, 2));

        scenario.advance(90);
        assertThat(mount.handedOver).isFalse();
        scenario.advance(20);
        assertThat(mount.handedOver).isTrue();
    }
}
