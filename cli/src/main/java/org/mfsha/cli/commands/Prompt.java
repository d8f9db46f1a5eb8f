package org.mfsha.cli.commands;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.BoundedInput;

/** Prompts the operator for input, one line per question. An empty line or the end of the input selects the default. */
final class Prompt {
    private final BufferedReader in;
    private final PrintWriter out;

    Prompt(BufferedReader in, PrintWriter out) {
        this.in = in;
        this.out = out;
    }

    /** Returns a prompt that reads the standard input. */
    static Prompt ofStandardInput(PrintWriter out) {
        return new Prompt(new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())), out);
    }

    /** Asks whether the command may do what it has just described. */
    boolean confirm() throws IOException {
        return readValue("Continue? (yes/no)", Optional.of("no")).orElseThrow().matches("(?i)y|yes");
    }

    /** Prompts for a single value. */
    Optional<String> readValue(String question, Optional<String> defaultValue) throws IOException {
        out.print(question + defaultValue.map(text -> " [" + text + "]").orElse("") + ": ");
        out.flush();
        return BoundedInput.readLine(in, "the standard input", BoundedInput.MIB)
                .map(String::strip)
                .filter(answer -> !answer.isEmpty())
                .or(() -> defaultValue);
    }

    /** Prompts for a list of values separated by spaces or commas. */
    List<String> readList(String question) throws IOException {
        return readValue(question, Optional.empty()).stream()
                .flatMap(answer -> List.of(answer.split("[\\s,]+", -1)).stream())
                .filter(value -> !value.isEmpty())
                .toList();
    }
}
