package org.mfsha.lab.load;

import java.util.List;

/**
 * The result of verifying a {@link Workload}.
 *
 * @param anomalies the acknowledged operations whose effect is missing or wrong
 * @param hanging the operations that had not returned; their paths were not verified
 */
public record VerificationOutcome(List<Anomaly> anomalies, List<FileOperation> hanging) {
    /** Makes defensive copies of the lists. */
    public VerificationOutcome {
        anomalies = List.copyOf(anomalies);
        hanging = List.copyOf(hanging);
    }
}
