package org.mfsha.agent.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the documentation and the problem IDs match. */
final class ProblemIdTest {
    private static final Path PAGE = Path.of(System.getProperty("mfsha.root"), "docs/reference/problems.md");

    /** Matches a third-level heading and the text up to the next heading. */
    private static final Pattern ENTRY = Pattern.compile("(?ms)^### (\\S+)$(.*?)(?=^#|\\z)");

    private static List<MatchResult> entries() throws IOException {
        return ENTRY.matcher(Files.readString(PAGE)).results().toList();
    }

    @Test
    void documentationHasExactlyOneEntryForEachId() throws IOException {
        assertThat(entries().stream().map(entry -> entry.group(1)).toList())
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(ProblemId.values()).map(ProblemId::label).toList());
    }

    @Test
    void eachEntryStatesMeaningConsequenceAndRemedy() throws IOException {
        for (MatchResult entry : entries()) {
            assertThat(entry.group(2))
                    .as(entry.group(1))
                    .containsSubsequence("- **Meaning:** ", "- **Consequence:** ", "- **Remedy:** ");
        }
    }
}
