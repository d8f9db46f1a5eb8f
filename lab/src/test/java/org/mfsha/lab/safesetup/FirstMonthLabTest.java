package org.mfsha.lab.safesetup;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;

/**
 * Follows the guide through the routine work and the faults of a first month, on one {@link MonthSite}. Any selection
 * of the tests can run alone. Each leaves a healthy site for the next one, so examine the first failure of a run.
 */
@Tag("long")
@RequiresLab
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FirstMonthLabTest {
    private MonthSite site;

    @BeforeAll
    @Timeout(900)
    void followQuickStart(@TempDir Path directory) throws Exception {
        site = MonthSite.create(directory);
    }

    @AfterAll
    void shutDownHosts() throws Exception {
        if (site != null) {
            site.hosts().saveLogsAndClose();
        }
    }

    @Test
    @Order(1)
    void failoverOfTheQuickStartPassesAndLeavesNothingBehind() throws Exception {
        new MonthSetup(site).testFailover();
    }

    @Test
    @Order(2)
    void pageShowsTheHealthOfTheSiteAndAllItsLinksOpen() throws Exception {
        new MonthRoutine(site).readPage();
    }

    @Test
    @Order(3)
    void undeleteRestoresARemovedTreeAsItWasWhileAllServicesKeepWriting() throws Exception {
        new MonthRoutine(site).removeAndUndeleteTree();
    }

    @Test
    @Order(4)
    void setChangesAKeyOnAllNodesOrOnNone() throws Exception {
        new MonthRoutine(site).changeSetting();
    }

    @Test
    @Order(5)
    void doctorReportsTheFindingOfAnotherHostAndAHostThatItCannotCheck() throws Exception {
        new MonthRoutine(site).runDoctorOnAllNodes();
    }

    @Test
    @Order(6)
    void timerWritesABackupAndCarriesItAwayAndEveryNodeKnowsItsAge() throws Exception {
        new MonthBackups(site).backUpByTimer();
    }

    @Test
    @Order(7)
    void clientReleasesItsLockFromBeforeAPowerCut() throws Exception {
        new MonthShutdowns(site).cutPowerOfClient();
    }

    @Test
    @Order(8)
    void commandStopsTheSiteWithoutAHandoverAndTheNextStartRaisesNoAlarm() throws Exception {
        new MonthShutdowns(site).shutDownByCommand();
    }

    @Test
    @Order(9)
    void powerOffOfAllHostsAtOnceRaisesNoAlarm() throws Exception {
        new MonthShutdowns(site).shutDownFromUps();
    }

    @Test
    @Order(10)
    void timerRebootsOneHostAtATimeTheLeaderLastAndOnlyWhileTheClusterCanLoseIt() throws Exception {
        new MonthPatchDay(site).rebootAllNodes();
    }

    /** Precedes the rebuild, because it checks the charts of the adopted master, which a backup does not have. */
    @Test
    @Order(11)
    void leaderRebootsWithAndWithoutStepDown() throws Exception {
        new MonthSetup(site).rebootLeaders();
    }

    @Test
    @Order(12)
    void siteIsRebuiltWithEveryChangeBeforeTheBackupAfterAllCandidatesAreLost() throws Exception {
        new MonthBackups(site).loseAllCandidatesAndRebuild();
    }

    @Test
    @Order(13)
    void lostLeaderIsReplacedAndItsOldDiskCannotVoteAfterAPowerCut() throws Exception {
        new MonthFaults(site).replaceLeaderAndCutPower();
    }

    @Test
    @Order(14)
    void siteMovesToOtherAddressesAndThenReturnsToPlainMooseFs() throws Exception {
        new MonthSetup(site).renumberAndLeave();
    }
}
