package org.mfsha.agent.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import org.mfsha.agent.status.Problem;

/** Provides the virtual IP and the assertion that the tests of the doctor checks share. */
final class CheckFixtures {
    static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.77.0.100");

    private CheckFixtures() {}

    static Problem onlyFinding(Check check) {
        assertThat(check.findings()).hasSize(1);
        return check.findings().getFirst();
    }
}
