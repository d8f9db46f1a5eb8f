package org.mfsha.agent.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.config.ResultId;
import org.mfsha.core.replica.Eligibility.Reason;

/** Checks that the documentation, the lab tests and the Ansible role agree with the IDs. */
final class ProblemIdTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final Path PAGE = ROOT.resolve("docs/reference/problems.md");

    /** Matches a third-level heading and the text up to the next heading. */
    private static final Pattern ENTRY = Pattern.compile("(?ms)^### (\\S+)$(.*?)(?=^#|\\z)");

    private static List<MatchResult> entries() throws IOException {
        return ENTRY.matcher(Files.readString(PAGE)).results().toList();
    }

    @Test
    void documentationHasExactlyOneEntryForEachId() throws IOException {
        assertThat(entries().stream().map(entry -> entry.group(1)).toList())
                .containsExactlyInAnyOrderElementsOf(Stream.of(ProblemId.values())
                        .filter(id -> id.scope() != Scope.DOCTOR)
                        .map(ProblemId::label)
                        .toList());
    }

    @Test
    void eachEntryStatesSeverityScopeAndGuideOfTheTableAndCausesAndARemedy() throws IOException {
        for (MatchResult entry : entries()) {
            ProblemId id =
                    ProblemId.valueOf(entry.group(1).toUpperCase(Locale.ROOT).replace('-', '_'));
            String severity = id.impact() == Impact.MINOR
                    ? "warning"
                    : "critical, because [^(]+ \\(`" + RecordJson.label(id.impact()) + "`\\)";
            String scope = switch (id.scope()) {
                case LOCAL, DOCTOR -> "each node that detects it.";
                case SHARED -> "all nodes.";
                case DEGRADATION -> "all nodes; the affected node is";
            };

            assertThat(entry.group(2).replaceAll("\\s+", " "))
                    .as(id.label())
                    .containsPattern("Severity:\\*\\* " + severity + "\\.")
                    .contains("**Severity:** " + RecordJson.label(id.severity()))
                    .contains("**Listed on:** " + scope, "**Usual causes:** ", "**Remedy:** ")
                    .containsPattern(
                            "Guide:\\*\\* \\[[^]]+]\\(\\.\\./" + id.guide().file());
        }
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
        assertUsesOnly(ResultId.values(), "(?:'\\\\?|\\|\\\\)\\[([a-z-]+)[:\\\\\\]]", role);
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
