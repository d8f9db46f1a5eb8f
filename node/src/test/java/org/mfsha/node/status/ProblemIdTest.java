package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.config.Guide;

/** Checks that the documentation, the lab tests and the Ansible role agree with the IDs. */
final class ProblemIdTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final Path PAGE = ROOT.resolve("docs/reference/problems.md");

    /** Rewrites the page unless the environment variable CI is set, just as the build reformats the code. */
    @Test
    void listOfProblemsMatchesGeneratedText() throws IOException {
        GeneratedFile.assertCurrent(PAGE, ProblemsPage.text());
    }

    @Test
    void eachProblemHasCausesAndEitherARemedyOrAProcedure() {
        assertThat(ProblemId.values())
                .filteredOn(id -> id.scope() != Scope.DOCTOR)
                .allSatisfy(id -> {
                    assertThat(id.description()).as(id.label()).contains("\n\nUsual causes: ");
                    if (id.guide() == Guide.PROBLEM_LIST) {
                        assertThat(id.description()).as(id.label()).contains("\n\nRemedy: ");
                    }
                });
    }

    @Test
    void findingsOfTheDoctorDoNotLeadToTheListOfProblemsWhichLacksThem() {
        assertThat(ProblemId.values())
                .filteredOn(id -> id.scope() == Scope.DOCTOR)
                .noneMatch(id -> id.guide() == Guide.PROBLEM_LIST);
    }

    @Test
    void problemLeadsToItsProcedureOrElseToItsOwnEntry() {
        assertThat(ProblemId.NODE_UNREACHABLE.guideReference())
                .isEqualTo("/usr/share/doc/mfsha/docs/guide/troubleshooting.md (section \"A host is down\")");
        assertThat(ProblemId.MASTER_BUSY.guideReference())
                .isEqualTo("/usr/share/doc/mfsha/docs/reference/problems.md (section \"master-busy\")");
    }

    /** A wait for the absence of a misspelled ID would always succeed, and most lab tests run only weekly. */
    @Test
    void labTestsUseOnlyExistingIds() throws IOException {
        String sources = contentOf("lab/src");

        assertUsesOnly(
                ProblemId.values(),
                "(?:await(?:No)?Problem\\([^,]+,|hasProblem\\(|problems\\()\\s*\"([^\"]*)",
                sources);
        assertUsesOnly(ProblemId.values(), "awaitDegradation\\([^,]+,[^,]+,\\s*\"([^\"]*)", sources);
        assertUsesOnly(ProblemId.values(), "\"\\[([a-z]+(?:-[a-z]+)+)]\"", sources);
        assertUsesOnly(Reason.values(), "(?:[.]awaitNotReady\\([^,]+,|isNotReady\\()[^,]+,\\s*\"([^\"]*)", sources);
        assertUsesOnly(NoLeaderId.values(), "hasNoLeader\\(\\s*\"([^\"]*)", sources);
    }

    @Test
    void ansibleRoleUsesOnlyExistingIds() throws IOException {
        String role = contentOf("packaging/ansible/roles/mfsha");

        assertUsesOnly(ProblemId.values(), "'([^']*)' (?:not )?in mfsha_problem_ids", role);
    }

    private static void assertUsesOnly(Enum<?>[] ids, String usage, String text) {
        assertThat(Pattern.compile(usage).matcher(text).results().map(match -> match.group(1)))
                .isNotEmpty()
                .isSubsetOf(Stream.of(ids).map(RecordJson::label).toList());
    }

    private static String contentOf(String directory) throws IOException {
        var content = new StringBuilder();
        try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                content.append(Files.readString(file, StandardCharsets.ISO_8859_1));
            }
        }
        return content.toString();
    }
}
