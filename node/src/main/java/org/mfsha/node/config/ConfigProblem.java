package org.mfsha.node.config;

import java.nio.file.Path;

/**
 * An error or warning in the configuration, with its location and remedy.
 *
 * @param file the configuration file
 * @param line the line number, starting at 1; 0 if the problem has no line, such as a missing key
 * @param message a description of the problem
 * @param remedy the action that the operator should take
 * @param critical whether the problem prevents failover; always true if it prevents the agent from starting
 */
public record ConfigProblem(Path file, int line, String message, String remedy, boolean critical) {
    /** Masks a cluster key, which an operator may have pasted into a value that the message quotes. */
    public ConfigProblem {
        message = message.replaceAll("[0-9a-fA-F]{64}", "(not shown)");
    }

    /** Creates a critical problem. */
    public ConfigProblem(Path file, int line, String message, String remedy) {
        this(file, line, message, remedy, true);
    }

    /** Returns a copy that is only a warning. */
    ConfigProblem asWarning() {
        return new ConfigProblem(file, line, message, remedy, false);
    }

    /** Returns the file and, if known, the line number: {@code /etc/mfs/mfsha.cfg:7}. */
    public String location() {
        return file + (line > 0 ? ":" + line : "");
    }

    @Override
    public String toString() {
        return location() + ": " + message + "; " + remedy;
    }
}
