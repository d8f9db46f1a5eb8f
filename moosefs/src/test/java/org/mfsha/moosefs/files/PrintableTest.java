package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PrintableTest {
    @ParameterizedTest
    @ValueSource(ints = {0x1b, 0x0d, 0x9b, 0x061c, 0x200b, 0x200f, 0x2028, 0x202e, 0x2066, 0xe0041})
    void replacesCharacterThatControlsTerminalOrDisguisesText(int codePoint) {
        String text = "a" + Character.toString(codePoint) + "b";

        assertThat(Printable.of(text)).isEqualTo("a?b");
        assertThat(Printable.lines(text)).isEqualTo("a?b");
    }

    @Test
    void keepsLettersOfAnyScriptAndOnlyInMessagesTheLayout() {
        String letters = "\u00e4\u05d0\u4e2d";

        assertThat(Printable.of(letters + "\n\t")).isEqualTo(letters + "??");
        assertThat(Printable.lines(letters + "\n\t")).isEqualTo(letters + "\n\t");
    }
}
