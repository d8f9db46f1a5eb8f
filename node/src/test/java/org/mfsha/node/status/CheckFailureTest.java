package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CheckFailureTest {
    private static final long SECOND = 1_000_000_000L;

    private final CheckFailure failure = new CheckFailure("the exports");

    @Test
    void reportsCheckThatKeepsFailingUntilItHasAResult() {
        failure.failed("first", 100 * SECOND);
        failure.failed("second", 110 * SECOND);
        assertThat(failure.problem()).isEmpty();

        failure.failed("third", 120 * SECOND);
        assertThat(failure.problem())
                .get()
                .returns(ProblemId.CHECK_FAILED, Problem::id)
                .returns("could not check the exports", Problem::summary)
                .returns("third", Problem::detail);

        failure.clear();
        assertThat(failure.problem()).isEmpty();
        failure.failed("again", 130 * SECOND);
        assertThat(failure.problem()).isEmpty();
    }
}
