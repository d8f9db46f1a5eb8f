package org.mfsha.moosefs.recovery.placeholders;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.placement.PlacementSettings;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.recovery.placeholders.PlaceholderPolicy.Interference;
import org.mfsha.moosefs.testing.Classes;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.StorageClasses;

/**
 * A site is written as its hosts, separated by spaces, with one character for each chunkserver: {@code +} has regular
 * disks, {@code -} is absent, {@code s} scans its disks, {@code d} is drained, and {@code r} has a disk replaced.
 */
final class PlaceholderPolicyTest {
    private static final int ALL = Integer.MAX_VALUE;

    private final PlaceholderPolicy policy = new PlaceholderPolicy();
    private MooseVersion master = new MooseVersion(4, 59, 2);
    private int goal = 2;
    private int fewestCopies = ALL;
    private long missing;
    private boolean registered = true;
    private boolean registering;
    private boolean disconnecting;
    private String copies = "*";
    private boolean uniqueMode;
    private int placeholders;
    private Optional<Interference> interference = Optional.empty();

    private int decide(String site) {
        List<Chunkserver> servers = new ArrayList<>();
        int host = 1;
        for (int i = 0; i < site.length(); i++) {
            char state = site.charAt(i);
            if (state == ' ') {
                host++;
                continue;
            }
            Disks disks = switch (state) {
                case '+' -> Disks.REGULAR;
                case 'd' -> Disks.ALL_MARKED;
                case 'r' -> Disks.SOME_MARKED;
                default -> Disks.NONE;
            };
            servers.add(new Chunkserver("10.0.0." + host, 9422 + servers.size(), master, state != '-', false, disks));
        }
        var placeholder = new Chunkserver("0.0.0.1", 0, master, true, false, Disks.REGULAR);
        var list = new ChunkserverList(servers, Collections.nCopies(placeholders, placeholder));
        var chunks = new ChunkProgress(
                0, 0, 0, missing, registering, disconnecting, missing > 0 ? goal : 0, goal, fewestCopies, 0, 0);
        var classes = new StorageClasses(List.of(Classes.of("c", goal + copies, goal + copies)), 0);
        var settings = PlacementSettings.parse("CHUNKS_UNIQUE_MODE = " + (uniqueMode ? 1 : 0), "");
        var sample = new Site(master, list, chunks, Optional.of(classes), settings, address -> address);
        var decision = policy.decide(new PlaceholderPolicy.Sample(sample, registered));
        placeholders = decision.count();
        interference = decision.interference();
        return placeholders;
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            + +,          2, 2
            + -,          2, 2
            s -,          2, 2
            + + d,        2, 2
            + + + d -,    3, 3
            +++ +++ +++,  3, 3
            + + + +,      4, 4
            + + + -,      3, 3
            + +,          9, 3
            + + + +,      3, 0
            + + + + -,    2, 0
            + +,          1, 0
            + +,          0, 0
            +,            2, 0
            """)
    void smallSiteGetsAsManyPlaceholdersAsItsHighestGoal(String site, int highestGoal, int expected) {
        goal = highestGoal;

        assertThat(decide(site)).isEqualTo(expected);
    }

    @Test
    void moosefs3GetsNone() {
        master = new MooseVersion(3, 0, 117);

        assertThat(decide("+ -")).isZero();
    }

    @Test
    void smallSiteGetsThemBeforeItsChunkserversHaveConnected() {
        registered = false;

        assertThat(decide("- - -")).isEqualTo(2);
    }

    @Test
    void largeSiteGetsNoneDuringATakeoverButKeepsThoseOfThePreviousLeader() {
        registered = false;
        assertThat(decide("- - - -")).isZero();

        placeholders = 2;
        assertThat(decide("+ + + +")).isEqualTo(2);

        registered = true;
        assertThat(decide("+ + + +")).isZero();
    }

    @Test
    void numberRisesWithTheGoalAndDoesNotFall() {
        assertThat(decide("+ + +")).isEqualTo(2);
        goal = 3;
        assertThat(decide("+ + +")).isEqualTo(3);
        goal = 1;
        assertThat(decide("+ + +")).isEqualTo(3);
    }

    @Test
    void foreignEntriesCannotRaiseTheNumberWithoutLimit() {
        placeholders = 1_000;

        assertThat(decide("+ +")).isEqualTo(9);
    }

    @Test
    void missingChunksStayProtectedAfterMfsmasterHasForgottenTheirChunkserver() {
        missing = 60;
        assertThat(decide("+ -")).isEqualTo(2);
        assertThat(decide("+")).isEqualTo(2);

        missing = 0;
        assertThat(decide("+")).isZero();
    }

    @Test
    void placeholdersAreWithdrawnForAsLongAsADiskIsReplaced() {
        missing = 1; // A chunk that was lost long ago changes nothing.
        assertThat(decide("+ +")).isEqualTo(2);
        assertThat(decide("+ r")).isZero();

        disconnecting = true; // The placeholders themselves.
        assertThat(decide("+ r")).isZero();
        disconnecting = false;
        fewestCopies = 1; // mfsmaster has deleted a copy in order to move it.
        assertThat(decide("+ r")).isZero();

        assertThat(decide("+ +")).isEqualTo(2);
    }

    @Test
    void withdrawalEndsWithAnAbsenceAndResumesOnlyAfterTheRepair() {
        assertThat(decide("+ r")).isZero();

        fewestCopies = 1;
        assertThat(decide("- r")).isEqualTo(2);
        assertThat(decide("+ r")).isEqualTo(2);
        assertThat(interference).contains(Interference.MARKED_DISK);

        fewestCopies = ALL;
        assertThat(decide("+ r")).isZero();
        assertThat(interference).isEmpty();
    }

    @Test
    void withdrawalEndsIfAChunkserverHasReconnectedBetweenTwoSamples() {
        assertThat(decide("+ r")).isZero();

        registering = true;
        assertThat(decide("+ r")).isEqualTo(2);
    }

    @Test
    void withdrawalDoesNotStartWhileTheCountsAreNotFinal() {
        disconnecting = true;

        assertThat(decide("+ r")).isEqualTo(2);
    }

    @Test
    void goalThatCannotBeReachedDoesNotPreventTheWithdrawal() {
        goal = 3;
        fewestCopies = 2;

        assertThat(decide("+ r")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"A", "*/[IP]", "*/[RACK]", "*/AB"})
    void classWithLabelsOrSeparationHasNoPlaceholdersDuringAnAbsenceForWhichNoChunkWaits(String rule) {
        copies = rule;
        assertThat(decide("+ +")).isEqualTo(2);

        disconnecting = true;
        assertThat(decide("+ -")).isEqualTo(2);
        assertThat(interference).isEmpty();
        disconnecting = false;
        fewestCopies = 1;
        assertThat(decide("+ -")).isZero();
        disconnecting = true; // The placeholders themselves.
        assertThat(decide("+ -")).isZero();

        disconnecting = false;
        assertThat(decide("+ s")).isEqualTo(2);
        assertThat(decide("+ +")).isEqualTo(2);
        assertThat(interference).isEmpty();
    }

    @Test
    void missingChunkKeepsThePlaceholdersAlthoughTheyInterfere() {
        uniqueMode = true;
        missing = 1;

        assertThat(decide("+ -")).isEqualTo(2);
        assertThat(interference).contains(Interference.UNREACHABLE_GOAL);
    }

    @Test
    void goalAboveTheSizeOfASiteWithLabelsInterferesOnlyUntilTheRepairHasEnded() {
        copies = "A";
        goal = 3;
        fewestCopies = 1;
        assertThat(decide("+ +")).isEqualTo(3);
        assertThat(interference).contains(Interference.UNREACHABLE_GOAL);

        fewestCopies = 2;
        assertThat(decide("+ +")).isZero();
    }

    @Test
    void absenceThatLeavesEnoughChunkserversChangesNothingDespiteLabels() {
        copies = "A";

        assertThat(decide("+ + -")).isEqualTo(2);
        assertThat(interference).isEmpty();
    }
}
