package org.mfsha.cli;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.mfsha.cli.commands.Cli;
import org.mfsha.node.control.Daemon;

/** Entry point of the {@code mfsha} executable. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        disableDigitGrouping();
        // Not the locale's encoding, which is ASCII under cron and would turn parts of a path into question marks.
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(Cli.run(config -> Daemon.installed().run(config), out, err, arguments));
    }

    /**
     * Formats numbers as 1234 instead of 1,234, because operators copy epochs, process IDs and versions from the log
     * into commands.
     */
    static void disableDigitGrouping() {
        Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("en-US-POSIX"));
    }
}
