package org.mfsha.lab.bench;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/**
 * Describes one named measurement. {@link Cells} lists them.
 *
 * @param kind determines the format of the parameters and results
 * @param planned the number of results that complete the cell
 * @param defaultSeconds the estimated duration of a trial with its set-up, until one has been recorded
 */
record Cell(
        String name,
        String kind,
        int planned,
        int defaultSeconds,
        Map<String, Object> parameters,
        Measurement measurement) {
    /** Runs one trial of a cell. */
    interface Measurement {
        /** Measures the trial with this number, which starts at 1. */
        Result run(TrialRunner runner, int trial) throws IOException, InterruptedException, TimeoutException;
    }
}
