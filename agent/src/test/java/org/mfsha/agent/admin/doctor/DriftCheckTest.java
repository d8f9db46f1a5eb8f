package org.mfsha.agent.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.Severity;

/** Tests the comparison of the MooseFS settings of two candidates. */
final class DriftCheckTest {
    private static NodeFiles files(String node, SettingsFile file, String text) {
        return new NodeFiles(node, "version: 3.0.117-1", Map.of(file, text));
    }

    private static DriftCheck check(SettingsFile file, String reference, String other) {
        return new DriftCheck("m1", files("m1", file, reference), files("m2", file, other), true);
    }

    @Test
    void ignoresCommentsAndWhitespace() {
        assertThat(check(SettingsFile.EXPORTS, "# all\n*\t/  rw\n", "* / rw\n\n")
                        .findings())
                .isEmpty();
    }

    @Test
    void differingExportsAreCriticalAndOnlyDifferingLinesAreShown() {
        assertThat(check(SettingsFile.EXPORTS, "* / rw\n* . rw\n", "* / ro\n* . rw\n")
                        .findings())
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
                    assertThat(finding.detail()).contains("only on m1:  * / rw", "only on m2:  * / ro");
                    assertThat(finding.detail()).doesNotContain("* . rw");
                    assertThat(finding.remedy()).isEqualTo("mfsha apply");
                });
    }

    @Test
    void remedyNamesReferenceNodeWhenCheckRunsOnOtherNode() {
        var check = new DriftCheck(
                "m2",
                files("m1", SettingsFile.TOPOLOGY, "10.0.0.0/8 1\n"),
                new NodeFiles("m2", "version: 3.0.117-1", Map.of()),
                true);
        assertThat(check.findings())
                .singleElement()
                .returns("on m1: mfsha apply", Problem::remedy)
                .returns(Severity.WARNING, Problem::severity);
    }

    @Test
    void remedyChoosesNoNodeUnlessReferenceIsLeader() {
        SettingsFile file = SettingsFile.EXPORTS;
        var check = new DriftCheck("m2", files("m1", file, "* / rw\n"), files("m2", file, "* / ro\n"), false);

        assertThat(check.findings())
                .singleElement()
                .returns("run `mfsha apply` on the candidate that has the correct file", Problem::remedy);
    }

    @Test
    void ignoresPathsAndSettingsManagedByMfsha() {
        assertThat(check(
                                SettingsFile.MASTER,
                                "DATA_PATH = /a\nMATOCL_LISTEN_HOST = *\nNICE_LEVEL = -19\n",
                                "NICE_LEVEL=-19\nDATA_PATH = /b\n")
                        .findings())
                .isEmpty();
    }

    @Test
    void reportsDifferingSecretWithoutRevealingIt() {
        assertThat(check(SettingsFile.MASTER, "AUTH_CODE = sesame\n", "AUTH_CODE = street\n")
                        .findings())
                .singleElement()
                .satisfies(finding ->
                        assertThat(finding.message()).contains("AUTH_CODE").doesNotContain("sesame", "street"));
    }

    @Test
    void reportsExportsInDifferentOrder() {
        assertThat(check(SettingsFile.EXPORTS, "a\nb\n", "b\na\n").findings())
                .singleElement()
                .satisfies(finding -> assertThat(finding.detail()).contains("in a different order"));
    }

    @Test
    void nodeFilesRoundTripThroughMap() {
        NodeFiles files = files("m1", SettingsFile.EXPORTS, "* / rw\n");
        assertThat(NodeFiles.of(files.toSettings(List.of()))).isEqualTo(files);
    }
}
