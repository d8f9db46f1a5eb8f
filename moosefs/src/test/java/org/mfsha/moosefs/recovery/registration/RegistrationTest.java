package org.mfsha.moosefs.recovery.registration;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.registration.Registration.Progress;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;

final class RegistrationTest {
    private Registration registration = expecting(3);

    private static Registration expecting(int count, String... lostHost) {
        return new Registration(
                new Registration.Expectation(count, Set.of(lostHost), Duration.ofSeconds(6), Duration.ofMinutes(1)), 0);
    }

    /**
     * Feeds one poll result to the registration and returns the resulting progress.
     *
     * @param servers one character for each of 10.0.0.0, 10.0.0.1, ...: + connected, - absent, m absent for
     *     maintenance, s connected but still scanning its disks
     */
    private Progress sample(long millis, String servers, long copies, boolean registering) {
        var list = IntStream.range(0, servers.length())
                .mapToObj(i -> new Chunkserver(
                        "10.0.0." + i,
                        9422,
                        new MooseVersion(4, 59, 2),
                        servers.charAt(i) == '+' || servers.charAt(i) == 's',
                        servers.charAt(i) == 'm',
                        servers.charAt(i) == '+' ? Disks.REGULAR : Disks.NONE))
                .toList();
        registration.observe(
                new ChunkserverList(list),
                new ChunkProgress(copies, 1_000, 0, 0, registering, false, 0, 2, 1, 0, 0),
                nanos(millis));
        return registration.progress(nanos(millis));
    }

    private static long nanos(long millis) {
        return Duration.ofMillis(millis).toNanos();
    }

    /** @param sizes of three connected chunkservers */
    private boolean isSpaceKnown(long millis, long totalBytes, long... sizes) {
        var version = new MooseVersion(4, 59, 2);
        var list = LongStream.of(sizes)
                .mapToObj(size ->
                        new Chunkserver("10.0.0.1", 9422, version, true, false, Disks.REGULAR, 0, false, size, 0))
                .toList();
        registration.observeSpace(new ChunkserverList(list), totalBytes);
        return registration.progress(nanos(millis)).spaceKnown();
    }

    @Test
    void knowsTheSpaceAsSoonAsTheTotalIncludesEveryChunkserver() {
        sample(400, "+++", 0, true);
        sample(410, "+++", 0, true);

        assertThat(isSpaceKnown(420, 2, 9_000, 9_000, 100)).as("placeholders").isFalse();
        assertThat(isSpaceKnown(430, 18_002, 9_000, 9_000, 100)).isFalse();
        assertThat(isSpaceKnown(440, 18_002, 9_000, 9_000, 0)).as("scanning").isFalse();
        assertThat(isSpaceKnown(450, 18_102, 9_010, 9_000, 100)).isTrue();
        assertThat(isSpaceKnown(460, 18_102, 9_010, 9_000, 900)).isTrue();
    }

    @Test
    void doesNotKnowTheSpaceWhileAChunkserverIsAwaited() {
        sample(400, "++-", 0, true);

        assertThat(isSpaceKnown(410, 18_000, 9_000, 9_000)).isFalse();
    }

    @Test
    void stopsWaitingForTheChunkserverOfAnEvictedHost() {
        sample(100, "++-", 600, false);
        assertThat(sample(2_000, "++-", 600, false).writable()).isFalse();

        registration.expect(
                new Registration.Expectation(2, Set.of("10.0.0.2"), Duration.ofSeconds(6), Duration.ofMinutes(1)));

        assertThat(sample(2_010, "++-", 600, false))
                .returns(true, Progress::writable)
                .returns(true, Progress::finished);
    }

    @Test
    void followsProgressReportedByMasterWithoutTimingOut() {
        assertThat(sample(100, "---", 0, false))
                .returns(false, Progress::writable)
                .returns(false, Progress::finished);
        assertThat(sample(400, "++-", 0, true).writable()).isFalse();
        sample(410, "+++", 100, true);
        assertThat(sample(420, "+++", 100, true))
                .returns(true, Progress::writable)
                .returns(false, Progress::spaceKnown);

        Progress later = sample(600_410, "+++", 700, true);
        assertThat(later).returns(true, Progress::spaceKnown).returns(false, Progress::finished);
        assertThat(later.remaining()).hasValue(Duration.ofMinutes(5));

        assertThat(sample(900_000, "+++", 998, false))
                .returns(true, Progress::finished)
                .returns(false, Progress::settled);
        registration.replicationAllowed(nanos(900_000));
        assertThat(registration.progress(nanos(900_250)).settled()).isTrue();
    }

    @Test
    void doesNotWaitForTheChunkserverOnTheLostHost() {
        registration = expecting(2, "10.0.0.0");

        sample(400, "-++", 600, true);

        assertThat(sample(600, "-++", 660, false))
                .returns(true, Progress::finished)
                .returns(2, Progress::chunkserversExpected);
    }

    @Test
    void doesNotCountTheLostHostsChunkserverInPlaceOfAnAbsentOne() {
        registration = expecting(2, "10.0.0.0");

        sample(400, "++-", 600, true);

        assertThat(sample(1_000, "++-", 660, false))
                .returns(false, Progress::writable)
                .returns(3, Progress::chunkserversExpected);
    }

    @Test
    void stopsWaitingForAbsentChunkserverFirstForWritesThenForReplication() {
        sample(20_000, "++-", 600, true);

        assertThat(sample(25_990, "++-", 660, false).writable()).isFalse();
        assertThat(sample(26_000, "++-", 660, false))
                .returns(true, Progress::writable)
                .returns(false, Progress::finished);
        assertThat(sample(80_000, "++-", 660, false).finished()).isTrue();
    }

    @Test
    void waitsForAChunkserverThatHasJustStartedAndAnnouncedNoChunksYet() {
        sample(1_000, "++s", 660, false);

        assertThat(sample(10_000, "++s", 660, false).finished()).isFalse();
        assertThat(sample(11_000, "++s", 1_000, false).finished()).isTrue();
    }

    @Test
    void keepsWritesWaitingWhileNoChunkserverIsConnected() {
        assertThat(sample(20_000, "---", 0, false).writable()).isFalse();
    }

    @Test
    void expectsAllListedChunkserversWhenPreviousLeadersCountIsUnknown() {
        registration = expecting(0);

        assertThat(sample(1_000, "+-m", 0, false))
                .returns(2, Progress::chunkserversExpected)
                .returns(false, Progress::writable);
        sample(2_000, "++m", 0, false);
        assertThat(sample(2_010, "++m", 0, false).finished()).isTrue();
    }

    @Test
    void fallsBackToTimeoutsWhenMasterRepliesCannotBeDecoded() {
        assertThat(registration.progress(nanos(6_000)))
                .returns(true, Progress::writable)
                .returns(false, Progress::finished);
        assertThat(registration.progress(nanos(60_000)).finished()).isTrue();
    }

    @Test
    void doesNotTimeOutWhileTheMasterIsSuspended() {
        registration.unreachable(nanos(100_000));

        assertThat(registration.progress(nanos(100_010)).writable()).isFalse();
    }

    @Test
    void reportsEveryDisconnectedChunkserverAsAbsent() {
        registration = expecting(2, "10.0.0.0");

        assertThat(sample(100, "-++", 0, true).chunkserverAbsent()).isTrue();
        assertThat(sample(200, "m++", 0, true).chunkserverAbsent()).isTrue();
        assertThat(sample(300, "+++", 0, true).chunkserverAbsent()).isFalse();
    }

    @Test
    void givesTheLostHostsChunkserverAMomentToConnectWithTheOthers() {
        registration = expecting(2, "10.0.0.0");

        sample(400, "-++", 600, true);

        assertThat(sample(599, "-++", 600, true).writable()).isFalse();
        assertThat(sample(600, "-++", 600, true).writable()).isTrue();
    }

    @Test
    void waitsForLabelsThenForTheSpaceAndThenForTheRepairQueue() {
        sample(400, "+++", 600, true);

        assertThat(sample(404, "+++", 600, true).writable()).isFalse();
        assertThat(sample(405, "+++", 600, true).writable()).isTrue();
        assertThat(sample(1_504, "+++", 1_000, false).spaceKnown()).isFalse();
        assertThat(sample(1_505, "+++", 1_000, false).spaceKnown()).isTrue();
        registration.replicationAllowed(nanos(2_000));
        assertThat(registration.progress(nanos(2_249)).settled()).isFalse();
    }

    @Test
    void waitsForAChunkserverThatTheMetadataDoesNotListIfThereAreChunks() {
        registration = expecting(0);

        assertThat(sample(1_000, "", 0, false).writable()).isFalse();
    }

    @Test
    void endsAMinuteAfterTheLastMissingCopyAlthoughADiskScanContinues() {
        sample(400, "+++", 100, true);
        sample(2_000, "+++", 1_000, true);

        assertThat(sample(12_000, "+++", 1_000, true).remaining()).isEmpty();
        assertThat(registration.waitingFor(nanos(12_000))).contains("scanning a disk", "50 s");
        assertThat(sample(61_999, "+++", 1_000, true).finished()).isFalse();
        assertThat(sample(62_000, "+++", 1_000, true).finished()).isTrue();
    }

    @Test
    void chunkserverThatKeepsRegisteringTheSameCopiesDoesNotProlongRegistration() {
        sample(400, "+++", 100, true);
        sample(2_000, "+++", 900, true);
        sample(30_000, "++-", 600, true);

        assertThat(sample(62_000, "+++", 900, true).finished()).isTrue();
    }

    @Test
    void namesTheEventThatItWaitsFor() {
        sample(100, "+--", 0, false);
        assertThat(registration.waitingFor(nanos(100))).contains("to reconnect");
        registration.unreachable(nanos(200));
        assertThat(registration.waitingFor(nanos(200))).contains("a reply from mfsmaster");
        sample(300, "+++", 10, true);
        assertThat(registration.waitingFor(nanos(300))).contains("to register");
        sample(400, "+++", 1_000, false);
        assertThat(registration.waitingFor(nanos(400))).contains("replication");
    }

    @Test
    void fileCheckWaitsOnlyForMissingCopiesAndAtMostAMinute() {
        var scenario = new Scenario(Map.of());
        Scenario.Mount mount = scenario.reconnect(1);
        mount.assertDelayed(ClientPackets.other(Messages.REPAIR, 1));
        mount.assertDelayed(ClientPackets.other(Messages.CHECK, 2));

        scenario.registration(sample(100, "+++", 1_000, true));
        mount.assertMasterReceived(ClientPackets.other(Messages.CHECK, 2));

        scenario.registration(Scenario.REGISTERING);
        mount.assertDelayed(ClientPackets.other(Messages.CHECK, 3));
        scenario.advance(60_000);
        mount.assertMasterReceived(ClientPackets.other(Messages.CHECK, 3));
    }

    /** The monitor stops sampling then, and the proxy would retry the requests for a lost chunk forever. */
    @Test
    void doesNotSettleBeforeTheSpaceIsKnown() {
        sample(100, "+++", 1_000, false);
        assertThat(sample(110, "+++", 1_000, false).finished()).isTrue();
        registration.replicationAllowed(nanos(110));

        assertThat(registration.progress(nanos(1_000)).settled()).isFalse();
        assertThat(registration.progress(nanos(1_300)))
                .returns(true, Progress::settled)
                .returns(true, Progress::spaceKnown);
    }

    @Test
    void doesNotEstimateTheTimeForCopiesOfAnAbsentChunkserver() {
        registration = expecting(2, "10.0.0.0");
        sample(400, "-++", 100, true);

        assertThat(sample(2_000, "-++", 660, true).remaining()).isEmpty();
    }

    @Test
    void doesNotExtrapolateFromTheFirstFewCopies() {
        sample(400, "+++", 100, true);

        assertThat(sample(1_400, "+++", 105, true).remaining()).isEmpty();
        assertThat(sample(2_400, "+++", 400, true).remaining()).hasValue(Duration.ofSeconds(4));
    }

    @Test
    void doesNotWaitForTheScanOfAChunkserverThatHasLostAllDisks() {
        sample(100, "++s", 600, false);
        assertThat(sample(200, "++s", 600, false).finished()).isFalse();

        registration.hasLostAllDisks("10.0.0.2:9422");

        assertThat(sample(300, "++s", 600, false).finished()).isTrue();
    }

    @Test
    void chunkserverThatLeftLongAgoCannotStallAWrite() {
        registration.wasLongAbsent("10.0.0.0:9422");

        assertThat(sample(100, "-++", 0, true).chunkserverAbsent()).isFalse();
        assertThat(sample(200, "--+", 0, true).chunkserverAbsent()).isTrue();
    }
}
