package org.mfsha.node.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.config.VirtualIpConfig;

/** In the tables, {@code @} stands for the virtual IP, and {@code ~} for a line feed. */
final class FailoverManagerCheckTest {
    private static final String KEEPALIVED = "etc/keepalived/keepalived.conf";

    @TempDir
    private Path root;

    @BeforeEach
    void createProc() throws IOException {
        process("thread-self", "net:[1]", "java");
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        Files.writeString(root.resolve(name), text.replace("@", "10.77.0.10").replace('~', '\n'));
    }

    private void process(String pid, String network, String command) throws IOException {
        write("proc/" + pid + "/comm", command.split(" ", 2)[0] + "~");
        write("proc/" + pid + "/cmdline", command.replace(' ', '\0') + '\0');
        write("proc/" + pid + "/status", "Name: x~Uid:\t0\t0\t0\t0~");
        Path namespaces = Files.createDirectory(root.resolve("proc/" + pid + "/ns"));
        Files.createSymbolicLink(namespaces.resolve("net"), Path.of(network));
    }

    private Optional<String> refusal() throws IOException {
        return refusal(ElectionMode.MAJORITY);
    }

    private Optional<String> refusal(ElectionMode election) throws IOException {
        var self = new Node("m1", Addresses.parse("10.77.0.11"), NodeKind.CANDIDATE);
        Config config = new TestConfig(new ClusterConfig(self, List.of(self), 9_500, election, 1_200))
                .virtualIp(new VirtualIpConfig(Inet4Address.ofLiteral("10.77.0.10"), 24, "eth0"))
                .build();
        return FailoverManagerCheck.of(root, config).refusal();
    }

    @Test
    void acceptsKeepalivedOnlyWithExternalElection() throws IOException {
        write(
                KEEPALIVED,
                Files.readString(Path.of(
                                System.getProperty("mfsha.root"), "packaging/keepalived/keepalived.conf.example"))
                        .replace("10.77.0.100", "@"));

        assertThat(refusal(ElectionMode.MAJORITY)).isPresent();
        assertThat(refusal(ElectionMode.EXTERNAL)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            keepalived | etc/keepalived/keepalived.conf   | virtual_ipaddress {~10.77.0.5~@/24 dev eth0~}
            keepalived | etc/keepalived/keepalived.conf   | virtual_ipaddress_excluded~{~  @~}
            keepalived | etc/keepalived/keepalived.conf   | virtual_ipaddress { @ }
            keepalived | etc/keepalived/keepalived.conf   | $VIP=@~virtual_ipaddress {~$VIP~}
            ucarp      | etc/network/interfaces           | iface eth0 inet static~  ucarp-vip @
            ucarp      | etc/ucarp/vip-001.conf           | VIP_ADDRESS="@"
            ucarp      | etc/systemd/system/ucarp.service | ExecStart=/usr/sbin/ucarp -p secret --addr=@ -v 1
            ucarp      | etc/rc.local                     | ucarp -B -a @ -p secret
            Pacemaker  | var/lib/pacemaker/cib/cib.xml    | <nvpair id="a" name="ip" value="@"/>
            Pacemaker  | var/lib/pacemaker/cib/cib.xml    | <nvpair value="@" name="ip" id="a"/>
            Heartbeat  | etc/ha.d/haresources             | m1 IPaddr::@/24/eth0 mfsmaster
            CTDB       | etc/ctdb/public_addresses        | @/24 eth0
            """)
    void namesTheProgramAndItsFile(String program, String file, String text) throws IOException {
        write(file, text);

        assertThat(refusal().orElseThrow())
                .contains(program + " controls the virtual IP 10.77.0.10 (" + root.resolve(file) + ")")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            etc/keepalived/keepalived.conf     | virtual_ipaddress {~@0~! @~# @~}~unicast_peer {~@~}
            etc/keepalived/keepalived.conf     | virtual_server 10.77.0.5 80 {~real_server @ 80 {~}~}
            etc/keepalived/keepalived.conf     | virtual_ipaddress { 10.77.0.5 }~virtual_routes {~@/32 dev eth0~}
            etc/keepalived/keepalived.conf.old | virtual_ipaddress { @ }
            etc/rc.local                       | ucarp -s @ -a 10.77.0.5
            var/lib/pacemaker/cib/cib.xml      | <nvpair name="host_list" value="@"/>
            """)
    void ignoresMereMention(String file, String text) throws IOException {
        write(file, text);

        assertThat(refusal()).isEmpty();
    }

    @Test
    void findsTheFilesOfARunningKeepalived() throws IOException {
        process("7", "net:[1]", "keepalived -n --use-file=/srv/vrrp.conf");
        write("srv/vrrp.conf", "include conf.d/*.conf");
        write("srv/conf.d/mfs.conf", "virtual_ipaddress { @ }");

        assertThat(refusal().orElseThrow()).contains("srv/conf.d/mfs.conf");
    }

    @Test
    void refusesKeepalivedThatRunsWithoutItsFile() throws IOException {
        process("7", "net:[1]", "keepalived --dont-fork");

        assertThat(refusal().orElseThrow()).contains(KEEPALIVED + " is gone");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ucarp -a @", "keepalived"})
    void ignoresProcessOfAnOrdinaryUser(String command) throws IOException {
        process("7", "net:[1]", command);
        assertThat(refusal()).isPresent();

        write("proc/7/status", "Uid:\t1000\t0\t0\t0~");

        assertThat(refusal()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-a @", "-Ba@", "--addr=@", "--addr @"})
    void findsRunningUcarpOnlyInTheNetworkOfThisHost(String option) throws IOException {
        process("7", "net:[2]", "ucarp -p secret " + option);
        assertThat(refusal()).isEmpty();

        process("8", "net:[1]", "ucarp -p secret " + option);
        assertThat(refusal().orElseThrow()).contains("ucarp", "process 8").doesNotContain("secret");
    }
}
