package org.mfsha.cli.undelete;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.files.FileName;

class ExactArgumentTest {
    @Test
    void recoversInvalidBytesFromTheCommandLine() {
        byte[] commandLine = "java\0undelete\0a\u00ff\0--to=b\u00fe\0".getBytes(ISO_8859_1);

        assertThat(FileName.bytes(ExactArgument.of("a\ufffd", commandLine))).containsExactly('a', 0xff);
        assertThat(FileName.bytes(ExactArgument.of("b\ufffd", commandLine))).containsExactly('b', 0xfe);
    }

    @Test
    void refusesToGuessBetweenTwoArguments() {
        byte[] commandLine = "a\u00ff\0a\u00fe\0".getBytes(ISO_8859_1);

        assertThatIllegalArgumentException().isThrownBy(() -> ExactArgument.of("a\ufffd", commandLine));
    }
}
