package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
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

    private static String advice(String hostName, String... namesInUse) {
        return FakeHostNetworks.host(hostName, "10.77.0.100")
                .nameAdvice(
                        List.of(Inet4Address.ofLiteral("10.77.0.100")),
                        Inet4Address.ofLiteral("10.77.0.11"),
                        Stream.of(namesInUse))
                .orElseThrow();
    }

    @Test
    void nameByWhichClientsFindTheMasterStaysAtTheVirtualIp() {
        assertThat(advice("mfsmaster")).startsWith("Keep the name mfsmaster at the virtual IP 10.77.0.100");
        assertThat(advice("files", "Files.example.org")).startsWith("Keep the name files at the virtual IP");
    }

    @Test
    void otherNameMovesToTheOwnAddressWithoutItsAlias() {
        assertThat(advice("m1", "mfsmaster"))
                .startsWith("Point the name m1 to 10.77.0.11")
                .endsWith("give mfsmaster its own entry for 10.77.0.100.");
    }
}
