package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.mfsha.node.checks.ConfigurationCheck;
import org.mfsha.node.config.ConfigProblem;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Scope;
import org.mfsha.node.status.Severity;

/** Tests the configuration check, and that every doctor check has examples for the reference documentation. */
final class ChecksTest {
    /**
     * The reference documentation is generated from these examples. Checks that have no message texts of their own are
     * exempt.
     */
    @Test
    void findingExamplesCoverEveryCheck() throws IOException {
        List<String> withoutOwnMessages =
                List.of("ConfigurationCheck", "OldestClientCheck", "CheckFailed", "NotChecked", "MasterPortsCheck");
        Path root = Path.of(System.getProperty("mfsha.root"));
        try (Stream<Path> own = Files.list(root.resolve("cli/src/main/java/org/mfsha/cli/doctor"));
                Stream<Path> shared = Files.list(root.resolve("node/src/main/java/org/mfsha/node/checks"))) {
            for (Path file : Stream.concat(own, shared).toList()) {
                String name = file.getFileName().toString().replace(".java", "");
                if (Files.readString(file).contains("implements Check {") && !withoutOwnMessages.contains(name)) {
                    assertThat(FindingExamples.checks())
                            .filteredOn(
                                    check -> check.getClass().getSimpleName().equals(name))
                            .as(name)
                            .isNotEmpty()
                            .allSatisfy(check -> assertThat(check.findings()).isNotEmpty());
                }
            }
        }
    }

    @Test
    void everyIdOfTheDoctorHasAnExample() {
        assertThat(FindingExamples.ofDoctor())
                .map(Problem::id)
                .hasSameElementsAs(Stream.of(ProblemId.values())
                        .filter(id -> id.scope() == Scope.DOCTOR)
                        .toList());
    }

    @Nested
    final class Configuration {
        private static final Path FILE = Path.of("/etc/mfs/mfsha.cfg");

        @Test
        void mapsConfigurationProblemsToCriticalOrWarningFindings() {
            var critical = new ConfigProblem(
                    FILE, 7, "a cluster with 2 voter(s) cannot tolerate any failure", "add a witness", true);
            var warning =
                    new ConfigProblem(FILE, 0, "4 voters tolerate no more failures than 3", "add a witness", false);
            assertThat(new ConfigurationCheck(List.of(critical, warning), "").findings())
                    .extracting(Problem::severity)
                    .containsExactly(Severity.CRITICAL, Severity.WARNING);
        }
    }
}
