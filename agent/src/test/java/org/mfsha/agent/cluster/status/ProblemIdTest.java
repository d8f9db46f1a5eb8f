package org.mfsha.agent.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

    private static final Pattern CLASSIFICATION = Pattern.compile("\\s*\\*([^*]+)\\.\\* ");
    private static final Set<Enum<?>> DEFAULTS = Set.of(Impact.MINOR, Scope.LOCAL);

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
    void eachEntryStatesImpactAndScopeOfTheTableAndARemedy() throws IOException {
        for (MatchResult entry : entries()) {
            ProblemId id =
                    ProblemId.valueOf(entry.group(1).toUpperCase(Locale.ROOT).replace('-', '_'));
            String expected = Stream.<Enum<?>>of(id.impact(), id.scope())
                    .filter(value -> !DEFAULTS.contains(value))
                    .map(RecordJson::label)
                    .collect(Collectors.joining(", "));
            Matcher stated = CLASSIFICATION.matcher(entry.group(2));

            assertThat(stated.lookingAt() ? stated.group(1) : "").as(id.label()).isEqualToIgnoringCase(expected);
            assertThat(entry.group(2)).as(id.label()).contains("**Remedy:** ");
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

    @Test
    void documentationStatesTheSeverityOfEachImpact() {
        Stream.of(ProblemId.values())
                .filter(id -> id.scope() != Scope.DOCTOR)
                .forEach(id -> assertThat(PAGE)
                        .content()
                        .containsPattern("\\| %s \\|.*\\| %s \\|"
                                .formatted(RecordJson.label(id.impact()), RecordJson.label(id.severity()))));
    }
}
