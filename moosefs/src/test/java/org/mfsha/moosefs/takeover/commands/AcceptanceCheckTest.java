package org.mfsha.moosefs.takeover.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;

final class AcceptanceCheckTest {
    /** Written by mfsmaster 4.59.2 during a loss of the quorum. Entry 20 is the acceptance. */
    private static final String LOST_COMMAND = """
            10: 1798866255|WRITE(2,0,1,0):1
            11: 1798866256|LENGTH(2,2,0)
            12: 1798866256|UNLOCK(1)
            13: 1798866256|SESDISCONNECTED(1)
            14: 1798866257|IDLE()
            15: 1798866257|SESCONNECTED(1)
            16: 1798866259|WRITE(2,0,1,0):1
            17: 1798866275|ROLLBACK(2,0,1,1)
            18: 1798866275|SESDISCONNECTED(1)
            19: 1798866275|SESCONNECTED(1)
            20: 1798866278|SETVERSION(1,1)
            21: 1798866280|WRITE(2,0,1,0):1
            22: 1798866280|UNLOCK(1)
            """;

    private static final String FAILED_WRITE = "WRITE(2,0,1,0):1 ROLLBACK(2,0,1,1) ";

    private static boolean isHarmless(String changelog, long acceptedFrom) throws MetadataException {
        var check = new AcceptanceCheck(Set.of(1L, 7L), acceptedFrom);
        for (String line : changelog.lines().toList()) {
            check.accept(ChangelogEntry.split(line));
        }
        return check.isHarmless(1);
    }

    /** Numbers operations that are separated by spaces from 1. */
    private static String changelog(String operations) {
        var lines = new StringBuilder();
        int version = 1;
        for (String operation : operations.split(" ", -1)) {
            lines.append(version++).append(": 1798866255|").append(operation).append('\n');
        }
        return lines.toString();
    }

    @Test
    void acceptanceAfterALostCommandIsHarmlessAlthoughTheClientHasWrittenSince() throws MetadataException {
        assertThat(isHarmless(LOST_COMMAND, 18)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "TRUNC(2,0):1 ROLLBACK(2,0,1,1) SETVERSION(1,1)",
                FAILED_WRITE + "WRITE(3,0,1,0):7 UNLOCK(7) SETVERSION(7,1) SETVERSION(1,1)",
                FAILED_WRITE + "SETVERSION(1,1) " + FAILED_WRITE + "SETVERSION(1,1)",
                "WRITE(2,0,1,0):1 " + FAILED_WRITE + "SETVERSION(1,2)"
            })
    void discardingAVersionThatNoClientCouldUseIsHarmless(String operations) throws MetadataException {
        assertThat(isHarmless(changelog(operations), 1)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WRITE(2,0,1,0):1 UNLOCK(1) SETVERSION(1,1)",
                "TRUNC(2,0):1 UNLOCK(1) LENGTH(2,1,1) SETVERSION(1,1)",
                "WRITE(2,0,1,0):1 SETVERSION(1,1)",
                "WRITE(2,0,1,0):1 UNLOCK(1) ROLLBACK(2,0,1,1) SETVERSION(1,1)",
                "WRITE(2,0,1,0):1 WRITE(2,0,1,0):9 ROLLBACK(2,0,1,9) SETVERSION(1,1)",
                FAILED_WRITE + "WRITE(2,0,0,0):1 SETVERSION(1,1)",
                FAILED_WRITE + "WRITE(2,0,1,0):1 UNLOCK(1) SETVERSION(1,2)",
                FAILED_WRITE + "SETVERSION(1,2) SETVERSION(1,1)",
                FAILED_WRITE + "REPAIR(5,0):2 SETVERSION(1,1)",
                FAILED_WRITE + "SETVERSION(1,1) WRITE(2,0,1,0):1 UNLOCK(1) SETVERSION(1,1)",
                "WRITE(2,0,1,0):1 UNLOCK(1) SETVERSION(1,1) " + FAILED_WRITE + "SETVERSION(1,1)"
            })
    void discardingAVersionThatAClientCouldUseIsNotHarmless(String operations) throws MetadataException {
        assertThat(isHarmless(changelog(operations), 1)).isFalse();
    }

    @Test
    void earlierRevertDoesNotCountAgain() throws MetadataException {
        String operations = "WRITE(2,0,1,0):1 UNLOCK(1) SETVERSION(1,1) " + FAILED_WRITE + "SETVERSION(1,1)";

        assertThat(isHarmless(changelog(operations), 4)).isTrue();
    }

    @Test
    void earlierHarmlessAcceptanceDoesNotExplainOneWithoutAnEntry() throws MetadataException {
        assertThat(isHarmless(LOST_COMMAND, 21)).isFalse();
    }

    @Test
    void acceptanceByMooseFs3IsNotHarmlessBecauseItHasNoEntry() throws MetadataException {
        assertThat(isHarmless(LOST_COMMAND.replace("SETVERSION(1,1)", "IDLE()"), 18))
                .isFalse();
    }

    @Test
    void versionFromBeforeTheFirstEntryIsNotHarmless() throws MetadataException {
        assertThat(isHarmless(LOST_COMMAND.substring(LOST_COMMAND.indexOf("17: ")), 18))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "18: 1798866275|FUTURE(1)\n", "18: 1798866275|UNLOCK(x)\n"})
    void missingOrUnreadableEntryMayHaveBeenAWrite(String line) throws MetadataException {
        assertThat(isHarmless(LOST_COMMAND.replaceFirst("18: .*\n", line), 20)).isFalse();
    }

    @Test
    void recentGapMayHideAnotherAcceptance() throws MetadataException {
        String changelog = LOST_COMMAND.replaceFirst("14: .*\n", "");

        assertThat(isHarmless(changelog, 15)).isTrue();
        assertThat(isHarmless(changelog, 14)).isFalse();
    }
}
