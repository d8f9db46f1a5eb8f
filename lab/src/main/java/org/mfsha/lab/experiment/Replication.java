package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;

/** The settings of a cluster that decide which changes a takeover may lose. */
public enum Replication {
    /** Plain MooseFS, the control. */
    PLAIN,
    /** {@code SYNCHRONOUS = off}, or {@code ELECTION = external}. */
    ASYNCHRONOUS,
    /** {@code SYNCHRONOUS = on}, the default. */
    ON,
    /** {@code SYNCHRONOUS = strict}. */
    STRICT;

    /** Reads the settings from the configuration file of the first candidate. It does not ask an agent. */
    public static Replication of(Lab lab) throws IOException {
        return lab.spec().bare()
                ? PLAIN
                : of(Files.readAllLines(lab.hosts(HostKind.CANDIDATE).getFirst().etc("mfsha.cfg")));
    }

    /** Returns the settings in these lines of {@code mfsha.cfg}, which must have the form {@code KEY = value}. */
    static Replication of(List<String> lines) {
        if (lines.contains("ELECTION = external") || lines.contains("SYNCHRONOUS = off")) {
            return ASYNCHRONOUS;
        }
        return lines.contains("SYNCHRONOUS = strict") ? STRICT : ON;
    }

    /** Returns whether the leader waits for a standby that keeps up. */
    public boolean isSynchronous() {
        return this == ON || this == STRICT;
    }
}
