package org.mfsha.agent.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.config.SettingsFile;

/** The settings of two candidates beside each other. */
final class DriftCheckTest {
    private static NodeFiles files(String node, SettingsFile file, String text) {
        return new NodeFiles(node, "version: 3.0.117-1", Map.of(file, text));
    }

    private static DriftCheck check(SettingsFile file, String model, String other) {
        return new DriftCheck("m1", files("m1", file, model), files("m2", file, other));
    }

    @Test
    void commentsAndBlanksDoNotCount() {
        assertThat(check(SettingsFile.EXPORTS, "# all\n*\t/  rw\n", "* / rw\n\n")
                        .findings())
                .isEmpty();
    }

    @Test
    void otherExportsAreShownAndMendedWhereTheyAreWrong() {
        assertThat(check(SettingsFile.EXPORTS, "* / rw\n* . rw\n", "* / ro\n* . rw\n")
                        .findings())
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
                    assertThat(finding.why()).contains("only on m1:  * / rw", "only on m2:  * / ro");
                    assertThat(finding.why()).doesNotContain("* . rw");
                    assertThat(finding.mend()).isEqualTo("mfsha apply");
                });
    }

    @Test
    void whereTheWrongOneIsHereTheCommandIsForHere() {
        var check = new DriftCheck(
                "m2",
                files("m1", SettingsFile.TOPOLOGY, "10.0.0.0/8 1\n"),
                new NodeFiles("m2", "version: 3.0.117-1", Map.of()));
        assertThat(check.findings())
                .singleElement()
                .returns("on m1: mfsha apply", Finding::mend)
                .returns(Severity.WARNING, Finding::severity);
    }

    @Test
    void pathsAndWhatMfshaSetsItselfMayDiffer() {
        assertThat(check(
                                SettingsFile.MASTER,
                                "DATA_PATH = /a\nMATOCL_LISTEN_HOST = *\nNICE_LEVEL = -19\n",
                                "NICE_LEVEL=-19\nDATA_PATH = /b\n")
                        .findings())
                .isEmpty();
    }

    @Test
    void aSecretThatDiffersIsToldAndNotShown() {
        assertThat(check(SettingsFile.MASTER, "AUTH_CODE = sesame\n", "AUTH_CODE = street\n")
                        .findings())
                .singleElement()
                .satisfies(finding ->
                        assertThat(finding.sentence()).contains("AUTH_CODE").doesNotContain("sesame", "street"));
    }

    @Test
    void theOrderOfExportsCounts() {
        assertThat(check(SettingsFile.EXPORTS, "a\nb\n", "b\na\n").findings())
                .singleElement()
                .satisfies(finding -> assertThat(finding.why()).contains("in another order"));
    }

    @Test
    void settingsCrossTheWireWhole() {
        NodeFiles files = files("m1", SettingsFile.EXPORTS, "* / rw\n");
        assertThat(NodeFiles.fromMap(files.toMap())).isEqualTo(files);
    }
}
