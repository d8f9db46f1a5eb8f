package org.mfsha.cli.undelete;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StageTextTest {
    @Test
    void showsTheShareOnlyOfAStageWhoseTotalIsKnown() {
        var text = new StageText();

        text.progress("restoring", 1, 3);
        assertThat(text.format()).hasValue("restoring, 33%");

        text.progress("opening", 0, 0);
        assertThat(text.format()).hasValue("opening");
    }
}
