package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class PromptTest {
    private final StringWriter out = new StringWriter();

    private Prompt promptWithInput(String input) {
        return new Prompt(new BufferedReader(new StringReader(input)), new PrintWriter(out));
    }

    @Test
    void emptyLineSelectsDefaultValue() throws Exception {
        Prompt prompt = promptWithInput("\n  other \n");
        assertThat(prompt.readValue("Node", Optional.of("m1"))).contains("m1");
        assertThat(prompt.readValue("Node", Optional.of("m1"))).contains("other");
        assertThat(out.toString()).isEqualTo("Node [m1]: Node [m1]: ");
    }

    @Test
    void splitsListAtSpacesAndCommas() throws Exception {
        assertThat(promptWithInput("m2, m3@10.77.0.13  m4\n").readList("Node"))
                .containsExactly("m2", "m3@10.77.0.13", "m4");
    }

    @Test
    void returnsEmptyListAtEndOfInput() throws Exception {
        assertThat(promptWithInput("").readList("Node")).isEmpty();
    }
}
