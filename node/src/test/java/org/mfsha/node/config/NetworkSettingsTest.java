package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.replica.SynchronousStandbys;

/** Tests the settings for several virtual IPs and for a second site. */
final class NetworkSettingsTest {
    private static final String NODES = "NODE_NAME = m1;CANDIDATES = m1@10.77.0.11, m2@10.77.0.12;";

    @TempDir
    private Path directory;

    private Config read(String lines) throws IOException, ConfigException {
        var host = new FakeHost();
        host.addresses.add(FakeHost.assigned("eth1", "10.79.0.11", 24));
        return new ConfigReader(host)
                .read(Files.writeString(directory.resolve("mfsha.cfg"), (NODES + lines).replace(';', '\n')));
    }

    @Test
    void findsInterfaceOfEachVirtualIpThatHasNone() throws Exception {
        assertThat(read("VIRTUAL_IP = 10.77.0.100/24, 10.79.0.100/24;INTERFACE = eth0")
                        .virtualIps())
                .extracting(VirtualIpConfig::interfaceName)
                .containsExactly("eth0", "eth1");
    }

    @Test
    void externalElectionFallsBackToAsynchronousReplicationWithWarning() throws Exception {
        String external = "VIRTUAL_IP = 10.77.0.100/24;ELECTION = external;";

        assertThat(read(external).synchronous()).isEqualTo(SynchronousStandbys.Mode.OFF);
        assertThat(read(external).warnings()).asString().contains("SYNCHRONOUS = on requires a quorum");
        assertThat(read(external + "SYNCHRONOUS = off").warnings()).asString().doesNotContain("SYNCHRONOUS");
        assertThatThrownBy(() -> read(external + "SYNCHRONOUS = strict"))
                .hasMessageContaining("strict requires a quorum");
    }

    @Test
    void remoteStandbyDoesNotCountTowardsQuorum() throws Exception {
        Config config = read("VIRTUAL_IP = 10.77.0.100/24;WITNESSES = w1@10.77.0.21;REMOTE_STANDBYS = r1@10.88.0.11");

        assertThat(config.cluster().quorumSize()).isEqualTo(2);
        assertThat(config.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            VIRTUAL_IP = 10.77.0.100/24, 10.77.0.100/24 | 3 | twice
            VIRTUAL_IP = 10.77.0.100/24, 10.79.0.100 | 3 | ADDRESS/PREFIX
            VIRTUAL_IP = 10.77.0.100/24, 10.79.0.100/24;INTERFACE = eth0, eth0 | 3 | outside the subnet
            VIRTUAL_IP = 10.77.0.100/24;INTERFACE = eth0, eth1 | 4 | more interfaces
            VIRTUAL_IP = 10.77.0.100/24, 10.79.0.100/24;ELECTION = external | 3 | not supported
            VIRTUAL_IP = 10.77.0.100/24;FAILBACK_SECONDS = 5;ELECTION = external | 4 | not supported
            VIRTUAL_IP = 10.77.0.100/24;REMOTE_STANDBYS = r1@10.88.0.11;ELECTION = external | 4 | not supported
            VIRTUAL_IP = 10.77.0.100/24;REMOTE_STANDBYS = m2@10.88.0.11 | 4 | more than once
            VIRTUAL_IP = 10.77.0.100/24;REMOTE_STANDBYS = r1@fd00::1 | 4 | IPv4
            VIRTUAL_IP = 10.77.0.100/24;DOWNLOAD_BYTES_PER_SECOND = 10 | 4 | less than 64 KiB
            VIRTUAL_IP = 10.77.0.100/24;METALOGGERS = 10.77.0.31, 10.77.1.0/33 | 4 | not an IPv4 address or network
            """)
    void rejectsInvalidSettingWithItsLine(String lines, int line, String message) {
        assertThatThrownBy(() -> read(lines))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        error -> assertThat(error.problems())
                                .anyMatch(problem -> problem.line() == line
                                        && problem.message().contains(message)));
    }

    @Test
    void acceptsFurtherVirtualIpWhoseInterfaceIsMissing() throws Exception {
        assertThat(read("VIRTUAL_IP = 10.77.0.100/24, 10.80.0.100/24;INTERFACE = eth0")
                        .virtualIps())
                .extracting(VirtualIpConfig::interfaceName)
                .containsExactly("eth0", VirtualIpConfig.UNKNOWN_INTERFACE);
        assertThat(read("VIRTUAL_IP = 10.77.0.100/24, 10.80.0.100/24;INTERFACE = eth0, eth9")
                        .virtualIps())
                .hasSize(2);
    }
}
