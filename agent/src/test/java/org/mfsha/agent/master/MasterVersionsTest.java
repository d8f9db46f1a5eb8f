package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;

class MasterVersionsTest {
    private static final String OLD = "version: 3.0.117-1 ; build: 1341";
    private static final String NEW = "version: 4.57.5-1 ; build: 1937";
    private static final String UNPATCHED = "version: 4.57.5 format: 0000abcd";
    private static final String PATCHED = "version: 4.59.2 format: 0000abcd";

    private static MasterVersions versions(String installed, String running, String leader) {
        return versions(installed, running, leader, false);
    }

    private static MasterVersions versions(String installed, String running, String leader, boolean rejected) {
        return new MasterVersions(
                MasterRelease.parse(installed), MasterRelease.parse(running), MasterRelease.parse(leader), rejected);
    }

    @Test
    void versionOlderThanLeaderVersionPreventsStandbyAndTakeover() {
        MasterVersions versions = versions(OLD, OLD, NEW);

        assertThat(versions.installedTooOldReason())
                .contains("the installed mfsmaster 3.0.117 is older than the leader's 4.57.5, and is not known to read"
                        + " its metadata; install MooseFS 4.57.5 on that node");
        assertThat(versions.runningTooOldReason()).isPresent();
        assertThat(versions.isReplaced()).isFalse();
    }

    @Test
    void olderVersionWithSameFormatMayFollowAndTakeOver() {
        MasterVersions versions = versions(UNPATCHED, UNPATCHED, PATCHED);

        assertThat(versions.installedTooOldReason()).isEmpty();
        assertThat(versions.runningTooOldReason()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "version: 4.57.5 format: 0000abcd, version: 4.59.2 format: 0000abce",
        "version: 4.57.5 format: 0000abcd, version: 4.59.2",
        "version: 4.57.5, version: 4.59.2 format: 0000abcd",
        "version: 4.57.5, version: 4.59.2",
        "version: 3.0.117 format: 0000abcd, version: 4.59.2 format: 0000abcd"
    })
    void olderVersionNeedsKnownAndEqualFormatAndSameMajorVersion(String local, String leader) {
        assertThat(versions(local, local, leader).runningTooOldReason()).isPresent();
    }

    @Test
    void olderVersionThatHasRejectedAnEntryIsTooOldDespiteSameFormat() {
        assertThat(versions(UNPATCHED, UNPATCHED, PATCHED, true).installedTooOldReason())
                .get()
                .asString()
                .contains("has rejected its changes; install MooseFS 4.59.2");
        assertThat(versions(PATCHED, UNPATCHED, PATCHED, true).installedTooOldReason())
                .isEmpty();
    }

    @Test
    void newerInstalledVersionReplacesRunningStandby() {
        MasterVersions versions = versions(NEW, OLD, OLD);

        assertThat(versions.isReplaced()).isTrue();
        assertThat(versions.runningTooOldReason()).isEmpty();
    }

    @Test
    void olderInstalledVersionDoesNotReplaceRunningStandby() {
        MasterVersions versions = versions(OLD, NEW, NEW);

        assertThat(versions.isReplaced()).isFalse();
        assertThat(versions.runningTooOldReason()).isEmpty();
    }

    @Test
    void unknownVersionsDoNotPreventStandbyOrTakeover() {
        MasterVersions versions = versions("", "unrecognized version output", "");

        assertThat(versions.installedTooOldReason()).isEmpty();
        assertThat(versions.runningTooOldReason()).isEmpty();
        assertThat(versions.isReplaced()).isFalse();
    }

    @Test
    void textOfReleaseContainsVersionAsMfsmasterPrintsIt() {
        MasterRelease release = new MasterRelease(new MooseVersion(4, 59, 2), Optional.of("0000abcd"));

        assertThat(release.text()).isEqualTo(PATCHED);
        assertThat(MooseVersion.parse(release.text())).contains(release.version());
    }
}
