package org.mfsha.node.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import org.mfsha.node.status.Problem;

/** Provides the virtual IP and the assertion that the tests of the doctor checks share. */
public final class CheckFixtures {
    public static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.77.0.100");

    private CheckFixtures() {}

    public static Problem onlyFinding(Check check) {
        assertThat(check.findings()).hasSize(1);
        return check.findings().getFirst();
    }
}
