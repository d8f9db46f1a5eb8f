package org.mfsha.node.checks;

import java.util.List;
import java.util.Map;
import org.mfsha.node.status.Problem;

/**
 * Checks the kernel features that a candidate requires. The agent does not start if there is any finding.
 *
 * @param missing the features that this host lacks, with the error of each probe
 */
public record KernelCheck(Map<KernelFeature, String> missing) implements Check {
    /** Probes the kernel of this host. */
    public static KernelCheck ofThisHost() {
        return new KernelCheck(KernelFeature.missing(KernelFeature::probe));
    }

    @Override
    public String subject() {
        return "kernel";
    }

    @Override
    public List<Problem> findings() {
        return missing.entrySet().stream()
                .map(entry -> entry.getKey().finding(entry.getValue()))
                .toList();
    }
}
