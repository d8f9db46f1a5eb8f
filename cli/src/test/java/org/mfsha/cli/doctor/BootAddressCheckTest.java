package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.status.Problem;

/** In the tables, {@code @} stands for the virtual IP, and {@code ~} for a line feed. */
final class BootAddressCheckTest {
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.77.0.10");

    @TempDir
    private Path root;

    private List<Problem> findings(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        Files.writeString(root.resolve(name), text.replace("@", "10.77.0.10").replace('~', '\n'));
        return BootAddressCheck.of(root, VIRTUAL_IP).findings();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            etc/network/interfaces                    | iface eth0 inet static~  address @~  netmask 255.0.0.0
            etc/network/interfaces.new                | address @/24 # from Proxmox VE's web page
            etc/network/interfaces.d/eth0             | post-up /sbin/ip -4 addr add @/24 dev eth0
            etc/network/if-up.d/master                | ifconfig eth0:1 @ up
            etc/rc.local                              | ip a add dev eth0 @/24
            etc/systemd/system/master-ip.service      | [Service]~ExecStart=ip address replace @/24 dev eth0
            etc/netplan/a.yaml                        | nameservers:~ addresses: []~addresses: [fd00::1/64, @/24]
            etc/netplan/a.yaml                        | addresses:~- 10.0.0.1/8:~    label: eth0:a~- "@/24"
            etc/netplan/a.yaml                        | {"eth0": {"addresses": ["@/24"], "gateway4": "10.77.0.1"}}
            etc/systemd/network/a.network             | [Match]~Name=eth0~[Network]~Address = @/24
            etc/systemd/network/a.network.d/b.conf    | [Address]~Address=@/24
            etc/NetworkManager/system-connections/a   | [ipv4]~address2=@/24,10.77.0.1
            etc/sysconfig/network-scripts/ifcfg-eth0  | IPADDR1="@"
            etc/sysconfig/network/ifcfg-eth0          | IPADDR_1='@/24'
            etc/dhcpcd.conf                           | static ip_address=@/24
            """)
    void findsAssignment(String name, String text) throws IOException {
        assertThat(findings(name, text)).singleElement().asString().contains(name + " assigns the virtual IP");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            etc/network/interfaces                       | address 10.77.0.11 # was @~#address @
            etc/network/interfaces                       | address @0/24~address 1@/24
            etc/network/interfaces                       | gateway @~dns-nameservers @~up ip route add @/32 dev eth0
            etc/network/interfaces                       | pre-down ip addr del @/24 dev eth0
            etc/network/interfaces.bak                   | address @/24
            etc/netplan/a.yaml                           | addresses: [10.77.0.11/24]~nameservers:~  addresses: [@]
            etc/netplan/a.yaml                           | addresses: [10.77.0.11/24]~routes:~- to: @/32~  via: @
            etc/netplan/a.yaml.old                       | addresses: [@/24]
            etc/systemd/network/a.network                | [Network]~DNS=@~Gateway=@~;Address=@/24
            etc/systemd/network/a.network                | [Network]~[Neighbor]~Address=@
            etc/NetworkManager/system-connections/a      | [ipv4]~address1=10.77.0.11/24,@~dns=@;~route1=@/32
            etc/sysconfig/network-scripts/ifcfg-eth0     | GATEWAY=@~DNS1=@
            etc/sysconfig/network-scripts/ifcfg-eth0.bak | IPADDR=@
            etc/sysconfig/network-scripts/route-eth0     | ADDRESS0=@
            """)
    void ignoresMereMention(String name, String text) throws IOException {
        assertThat(findings(name, text)).isEmpty();
    }

    @Test
    void readsFileWithByteOrderMarkAndCarriageReturns() throws IOException {
        assertThat(findings("etc/systemd/network/a.network", "\uFEFF[Network]\r~Address=@/24\r~"))
                .hasSize(1);
    }

    @Test
    void followsIncludedFilesOnlyOnce() throws IOException {
        findings("srv/net/eth0", "source ../../etc/network/interfaces~address @/24");

        assertThat(findings("etc/network/interfaces", "source-directory /srv/net~source /srv/n*/*"))
                .singleElement()
                .asString()
                .contains("srv/net/eth0");
    }
}
