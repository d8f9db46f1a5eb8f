package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.checks.Assignment;
import org.mfsha.node.checks.BootEdit;
import org.mfsha.node.config.Host.AssignedAddress;

final class BootEditTest {
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.77.0.10");
    private static final Optional<AssignedAddress> OWN = Optional.of(AssignedAddress.parse("10.77.0.11/24 dev eth0"));

    @TempDir
    private Path root;

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        return Files.writeString(root.resolve(name), text);
    }

    private Optional<String> instruction(Optional<AssignedAddress> own) throws IOException {
        return new BootEdit(VIRTUAL_IP, Assignment.atBoot(root, VIRTUAL_IP), own).instruction();
    }

    /** Runs the indented line of the instruction, with its paths in /etc moved below the test's root. */
    private void follow(String instruction) throws Exception {
        String command = instruction
                .lines()
                .filter(line -> line.startsWith("  "))
                .findFirst()
                .orElseThrow();
        var shell = new ProcessBuilder("sh", "-c", command.replaceAll("(?<=[ >])/etc/", "etc/"));
        assertThat(shell.directory(root.toFile()).start().waitFor()).isZero();
    }

    @Test
    void printedCommandReplacesOnlyTheAssignedVirtualIp() throws Exception {
        String text = "[ipv4]\naddress1=%s/24,10.77.0.100\ndns=10.77.0.10;\n";
        Path file = write("etc/NetworkManager/system-connections/Bob's connection 1", text.formatted("10.77.0.10"));
        Path script = write("etc/rc.local", "ip addr add 10.77.0.10/24 dev eth0\n");

        follow(instruction(OWN).orElseThrow());

        assertThat(file).hasContent(text.formatted("10.77.0.11"));
        assertThat(script).hasContent("ip addr add 10.77.0.11/24 dev eth0\n");
    }

    @Test
    void requiresEditUntilVirtualIpIsRemovedAndNewAddressIsAssigned() throws Exception {
        assertThat(instruction(OWN).orElseThrow()).contains("DHCP");
        assertThat(instruction(Optional.empty())).isEmpty();
        Path file = write("etc/network/interfaces", "address 10.77.0.10/24\n");
        assertThat(instruction(Optional.empty()).orElseThrow())
                .startsWith("Remove the virtual IP 10.77.0.10 from " + file);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            etc/netplan/50-cloud-init.yaml | addresses: [%s/24]                                  | cloud-init
            etc/netplan/01.yaml            | #Written by cloud-init~addresses: [%s/24]           | cloud-init
            etc/network/interfaces.d/50    | #information provided by the datasource~address %s  | cloud-init
            etc/network/interfaces         | address %s                                          | Proxmox VE
            """)
    void advisesToEditAGeneratedFileOnlyOnceItsGeneratorIsDisabled(String name, String text, String generator)
            throws Exception {
        write("etc/hosts", "# --- BEGIN PVE ---\n");
        Path file = write(name, text.replace('~', '\n').formatted("10.77.0.10"));

        String first = instruction(OWN).orElseThrow();
        assertThat(first).startsWith(generator + " writes").doesNotContain("sed");
        assertThat(BootAddressCheck.of(root, VIRTUAL_IP).findings().getFirst().remedy())
                .startsWith("first keep " + generator + " from rewriting");
        follow(first);
        follow(instruction(OWN).orElseThrow());

        assertThat(file).hasContent(text.replace('~', '\n').formatted("10.77.0.11"));
    }
}
