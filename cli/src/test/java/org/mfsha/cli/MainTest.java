package org.mfsha.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.text.MessageFormat;
import java.util.Locale;
import org.junit.jupiter.api.Test;

final class MainTest {
    @Test
    void formatsNumbersInLogMessagesWithoutGrouping() {
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        try {
            Main.disableDigitGrouping();
            assertThat(MessageFormat.format("`mfsha history --lost {0}` lists them", 1_234L))
                    .isEqualTo("`mfsha history --lost 1234` lists them");
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }
}
