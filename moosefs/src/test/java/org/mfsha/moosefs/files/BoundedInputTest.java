package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class BoundedInputTest {
    @Test
    void acceptsInputAtTheLimit() throws IOException {
        assertThat(BoundedInput.read(new ByteArrayInputStream(new byte[1024]), "input", 1024))
                .hasSize(1024);
    }

    @Test
    void refusesEndlessFileByItsNameAndLimit() {
        assertThatThrownBy(() -> BoundedInput.read(Path.of("/dev/zero"), 4096))
                .hasMessage("/dev/zero is larger than 4 KiB");
    }

    @Test
    void readsLinesUpToOneThatIsTooLong() throws IOException {
        var in = new StringReader("a\r\n\n" + "b".repeat(1024) + "\n" + "c".repeat(1025));

        assertThat(BoundedInput.readLine(in, "input", 1024)).contains("a");
        assertThat(BoundedInput.readLine(in, "input", 1024)).contains("");
        assertThat(BoundedInput.readLine(in, "input", 1024)).contains("b".repeat(1024));
        assertThatThrownBy(() -> BoundedInput.readLine(in, "input", 1024))
                .hasMessage("a line of input is larger than 1 KiB");
        assertThat(BoundedInput.readLine(in, "input", 1024)).isEmpty();
    }
}
