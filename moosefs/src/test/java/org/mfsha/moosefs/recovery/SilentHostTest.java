package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.reserve;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.truncate;
import static org.mfsha.moosefs.recovery.ClientPackets.write;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.wire.Packet;

/** Tests the waits for a mount that was on the lost host. It shares a file with a mount that has reconnected. */
final class SilentHostTest {
    private static final int FILE = 11;
    private static final long LOST = 1;
    private static final long SURVIVOR = 2;
    private static final long OTHER = 3;

    /** Longer than the time in which the survivor resends its requests. */
    private static final long SILENCE_MILLIS = 1_100;

    private static Scenario openIn(Set<Long> sessions, OpenWrite... writes) {
        return new Scenario(Map.of((long) FILE, sessions), writes);
    }

    private static Mount waitsUntilTheHostIsSilent(Scenario scenario, Packet request) {
        Mount survivor = scenario.reconnect(SURVIVOR);
        survivor.assertDelayed(request);
        scenario.advance(SILENCE_MILLIS);
        survivor.assertMasterReceived();
        scenario.policy.hostIsSilent(LOST);
        scenario.advance(0);
        return survivor;
    }

    @Test
    void appendOvertakesTheMountAndIsReported() {
        Scenario scenario = openIn(Set.of(LOST, SURVIVOR));

        waitsUntilTheHostIsSilent(scenario, reserve(1, FILE)).assertMasterReceived(reserve(1, FILE));

        assertThat(scenario.policy.appendRisks(scenario.now).inodes()).containsExactly((long) FILE);
    }

    @Test
    void appendOvertakesTheMountsChunkLock() {
        Scenario scenario = openIn(Set.of(LOST), Scenario.openWrite(7, FILE, false));

        waitsUntilTheHostIsSilent(scenario, reserve(1, FILE)).assertMasterReceived(reserve(1, FILE));
    }

    @Test
    void olderWriteFailsIfTheHostWasOnlyCutOff() {
        Scenario scenario = openIn(Set.of(LOST, SURVIVOR));
        waitsUntilTheHostIsSilent(scenario, reserve(1, FILE));
        Mount returned = scenario.new Mount(LOST);

        returned.clientSends(write(1, FILE));

        returned.assertClientReceived(status(Messages.WRITE_CHUNK, 1, Messages.EIO));
    }

    @Test
    void nextLeaderLearnsOfTheOvertakenFileAtOnce() {
        Scenario scenario = openIn(Set.of(LOST, SURVIVOR));

        waitsUntilTheHostIsSilent(scenario, reserve(1, FILE));

        assertThat(scenario.policy.absentMounts(scenario.now).mounts())
                .singleElement()
                .returns(LOST, AbsentMounts.Mount::session)
                .returns(Set.of((long) FILE), AbsentMounts.Mount::overtakenFiles);
    }

    @Test
    void appendStillWaitsForAMountOnAnotherHost() {
        Scenario scenario = openIn(Set.of(LOST, SURVIVOR, OTHER));

        waitsUntilTheHostIsSilent(scenario, reserve(1, FILE)).assertMasterReceived();
    }

    @Test
    void appendStillWaitsForAMountThatHasReconnectedAndLeftAgain() {
        Scenario scenario = openIn(Set.of(LOST, SURVIVOR));
        scenario.policy.close(scenario.reconnect(LOST).client, scenario.now);

        waitsUntilTheHostIsSilent(scenario, reserve(1, FILE)).assertMasterReceived();
    }

    @Test
    void truncationPassesAndAllFilesOfTheMountAreInvalidatedAtItsReturn() {
        Scenario scenario = openIn(Set.of(LOST, SURVIVOR));

        waitsUntilTheHostIsSilent(scenario, truncate(1, FILE, 0, 0)).assertMasterReceived(truncate(1, FILE, 0, 0));

        assertThat(scenario.new Mount(LOST).toMaster).extracting(Packet::type).containsExactly(Messages.GETATTR);
    }
}
