package org.mfsha.agent.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when the setup asks the operator to change DNS. */
final class HostNetworkTest {
    @ParameterizedTest
    @CsvSource({
        "mfsmaster, 10.77.0.100, true",
        "localhost, 10.77.0.100, true",
        "unknown, 10.77.0.100, true",
        "localhost, 10.77.0.11, false",
        "m2, 10.77.0.100, false"
    })
    void nameThatIsNotResolvedOrIsLoopbackMayPointToAnyAddressOfTheHost(String name, String address, boolean expected) {
        HostNetwork network = FakeHostNetworks.host(name, address);

        assertThat(network.nameMayPointTo(List.of(Inet4Address.ofLiteral("10.77.0.100"))))
                .isEqualTo(expected);
    }
}
