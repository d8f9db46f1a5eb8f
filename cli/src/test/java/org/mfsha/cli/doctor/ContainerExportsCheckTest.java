package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Severity;

final class ContainerExportsCheckTest {
    /** Creates a check for host 10.77.0.11 with a container mount at 172.17.0.2 and one export per address pattern. */
    static ContainerExportsCheck check(String... patterns) {
        return new ContainerExportsCheck(
                Path.of("/etc/mfs/mfsexports.cfg"),
                Stream.of(patterns).map(pattern -> pattern + " / rw").toList(),
                List.of(Inet4Address.ofLiteral("10.77.0.11")),
                List.of(new ContainerExportsCheck.Mount(Inet4Address.ofLiteral("172.17.0.2"), "172.17.0.0/16")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.77.0.11", "10.77.0.0/24", "10.77.0.0/255.255.0.0", "10.77.0.1-10.77.0.11"})
    void warnsIfOnlyTheHostIsAdmitted(String host) {
        assertThat(check(host, "172.17.0.3", "172.18.0.0/16", "0.0.0.0/0", "invalid")
                        .findings())
                .singleElement()
                .returns(Severity.WARNING, Problem::severity)
                .extracting(Problem::message)
                .asString()
                .contains("10.77.0.11", "172.17.0.2", "172.17.0.0/16");
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "0.0.0.0/0.0.0.0", "172.17.0.2", "172.16.0.0/12", "100.0.0.0-200.0.0.0"})
    void acceptsExportsThatAdmitBothAddresses(String container) {
        assertThat(check("10.77.0.0/24", container).findings()).isEmpty();
    }

    @Test
    void ignoresAContainerWhoseHostIsNotAdmittedEither() {
        assertThat(check("192.168.0.0/24").findings()).isEmpty();
    }
}
