package org.mfsha.agent.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.config.Host.AssignedAddress;

final class BootEditTest {
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.77.0.10");
    private static final Optional<AssignedAddress> OWN = Optional.of(AssignedAddress.parse("10.77.0.11/24 dev eth0"));

    @Test
    void printedCommandReplacesOnlyTheVirtualIp(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("Bob's connection 1"), "address1=10.77.0.10/24,10.77.0.100\n");
        String command = new BootEdit(VIRTUAL_IP, List.of(file), OWN)
                .instruction()
                .orElseThrow()
                .lines()
                .toList()
                .getLast();

        assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
        assertThat(file).hasContent("address1=10.77.0.11/24,10.77.0.100\n");
    }

    @Test
    void requiresEditUntilVirtualIpIsRemovedAndNewAddressIsAssigned() {
        assertThat(new BootEdit(VIRTUAL_IP, List.of(), OWN).instruction().orElseThrow())
                .contains("DHCP");
        assertThat(new BootEdit(VIRTUAL_IP, List.of(Path.of("/a")), Optional.empty())
                        .instruction()
                        .orElseThrow())
                .startsWith("Remove the virtual IP 10.77.0.10 from /a");
        assertThat(new BootEdit(VIRTUAL_IP, List.of(), Optional.empty()).instruction())
                .isEmpty();
    }
}
