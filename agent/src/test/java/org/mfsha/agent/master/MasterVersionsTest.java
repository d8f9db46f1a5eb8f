package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class MasterVersionsTest {
    private static final String OLD = "version: 3.0.117-1 ; build: 1341";
    private static final String NEW = "version: 4.57.5-1 ; build: 1937";

    @Test
    void versionOlderThanLeaderVersionPreventsStandbyAndTakeover() {
        MasterVersions versions = MasterVersions.parse(OLD, OLD, Optional.of(NEW));
        assertThat(versions.installedTooOldReason())
                .contains("the installed mfsmaster 3.0.117 is older than the leader's "
                        + "4.57.5; install MooseFS 4.57.5 on that node");
        assertThat(versions.runningTooOldReason()).isPresent();
        assertThat(versions.isReplaced()).isFalse();
    }

    @Test
    void newerInstalledVersionReplacesRunningStandby() {
        MasterVersions versions = MasterVersions.parse(NEW, OLD, Optional.of(OLD));
        assertThat(versions.isReplaced()).isTrue();
        assertThat(versions.runningTooOldReason()).isEmpty();
    }

    @Test
    void olderInstalledVersionDoesNotReplaceRunningStandby() {
        MasterVersions versions = MasterVersions.parse(OLD, NEW, Optional.of(NEW));
        assertThat(versions.isReplaced()).isFalse();
        assertThat(versions.runningTooOldReason()).isEmpty();
    }

    @Test
    void unknownVersionsDoNotPreventStandbyOrTakeover() {
        MasterVersions versions = MasterVersions.parse("", "unrecognized version output", Optional.empty());
        assertThat(versions.installedTooOldReason()).isEmpty();
        assertThat(versions.runningTooOldReason()).isEmpty();
        assertThat(versions.isReplaced()).isFalse();
    }
}
