package org.mfsha.agent.hooks;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import org.mfsha.moosefs.files.Printable;

/** Copies the output of a hook to the agent's log, prefixed with the hook's name, and retains the last line. */
final class HookOutput {
    private static final Logger LOG = System.getLogger(HookOutput.class.getName());
    private static final int MAX_LINES = 200;
    private static final int MAX_LINE_BYTES = 500;

    private final String name;
    private int lines;
    private volatile String lastLine = "";

    HookOutput(String name) {
        this.name = name;
    }

    /** Returns the last non-blank line, or an empty string if there was none. */
    String lastLine() {
        return lastLine;
    }

    /**
     * Reads the stream to its end. Output beyond the line count and line length limits is read and discarded, so that
     * the hook does not block.
     */
    void read(InputStream in) {
        var line = new ByteArrayOutputStream();
        try (var bytes = new BufferedInputStream(in)) {
            for (int next = bytes.read(); next >= 0; next = bytes.read()) {
                if (next == '\n') {
                    finishLine(line);
                } else if (line.size() < MAX_LINE_BYTES) {
                    line.write(next);
                }
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> "could not read the output of hook " + name + ": " + e);
        }
        finishLine(line);
    }

    private void finishLine(ByteArrayOutputStream line) {
        String text = Printable.of(line.toString(StandardCharsets.UTF_8).strip());
        line.reset();
        if (text.isEmpty()) {
            return;
        }
        lastLine = text;
        lines++;
        if (lines <= MAX_LINES) {
            LOG.log(Level.INFO, "hook {0}: {1}", name, text);
        } else if (lines == MAX_LINES + 1) {
            LOG.log(
                    Level.WARNING,
                    "hook {0} printed more than {1} lines; further output is not logged",
                    name,
                    MAX_LINES);
        }
    }
}
