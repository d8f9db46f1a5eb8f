package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ExactJsonTest {
    @Test
    void escapesWhatCouldControlATerminalOrIsNotUtf8AndReadsItBack() {
        String path = "/ż😀\n\u007f\u009b\u202e\udce9";
        String json = "\"/ż😀\\n\\u007F\\u009B\\u202E\\uDCE9\"";

        assertThat(RecordJson.toLine(path)).isEqualTo(json);
        assertThat(RecordJson.pretty(path)).isEqualTo(json);
        assertThat(RecordJson.parse(String.class, json)).isEqualTo(path);
    }
}
