package org.mfsha.agent.admin.doctor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.linux.net.InterfaceAddresses;

/**
 * Checks the kernel features and settings that a candidate requires. The agent does not start if any finding is
 * critical.
 *
 * @param nonlocalBind whether programs may bind to addresses that are not assigned to this host
 * @param missing the features that this host lacks, with the error of each probe
 */
public record KernelCheck(boolean nonlocalBind, Map<KernelFeature, String> missing) implements Check {
    /** Probes the kernel of this host. */
    public static KernelCheck ofThisHost() throws IOException {
        return new KernelCheck(InterfaceAddresses.nonlocalBindAllowed(), KernelFeature.missing(KernelFeature::probe));
    }

    @Override
    public String subject() {
        return "kernel";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        if (nonlocalBind) {
            findings.add(ProblemId.NONLOCAL_BIND.local(
                    "net.ipv4.ip_nonlocal_bind is 1 on this host",
                    "mfsmaster could listen on the virtual IP while this host does not hold it",
                    "run `sysctl -w net.ipv4.ip_nonlocal_bind=0`, and check "
                            + "/etc/sysctl.d for a file that enables the setting"));
        }
        missing.forEach((feature, error) -> findings.add(feature.finding(error)));
        return List.copyOf(findings);
    }
}
