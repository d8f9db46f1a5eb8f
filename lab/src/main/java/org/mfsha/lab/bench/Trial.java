package org.mfsha.lab.bench;

import java.util.Locale;

/**
 * Describes one measurement of the stall that the loss of the leader's host causes.
 *
 * @param run the number within the cell, starting at 1
 */
record Trial(int run, Tool tool, long files) {
    /** A failover tool to compare. */
    enum Tool {
        /** mfsha with its built-in election. */
        MFSHA,
        /** ucarp with metaloggers and scripts. */
        HOW_TO,
        /** keepalived with metaloggers and scripts. */
        KEEPALIVED
    }

    /** Returns the name of a constant in cell names and records. */
    static String id(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the name of the trial's log directory. */
    @Override
    public String toString() {
        return id(tool) + "-" + files + "-" + run;
    }
}
