package org.mfsha.node.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.linux.net.Listeners.Bound;
import org.mfsha.linux.net.Listeners.Listener;
import org.mfsha.node.checks.MovingAddressCheck.Setting;

final class MovingAddressCheckTest {
    private static final Inet4Address FIRST = Inet4Address.ofLiteral("10.77.0.100");
    private static final Inet4Address SECOND = Inet4Address.ofLiteral("10.79.0.100");
    private static final Bound COROSYNC = new Bound("UDP", FIRST, new Listener(5405, 812, "corosync"));

    @TempDir
    private Path etc;

    private Path write(String name, String text) throws IOException {
        Path file = etc.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    @Test
    void findsTheEffectiveLinesOfAllChunkserversForNamesAndAllVirtualIps() throws IOException {
        Path ipMap = write("map", "10.79.0.0/24\n10.77.0.11:10.79.0.100\n");
        Path master = write("mfs/mfsmaster.cfg", "MULTILAN_IPMAP_FILENAME = " + ipMap);
        Path first = write("mfs/mfschunkserver.cfg", "CSSERV_LISTEN_HOST = *\n\nCSSERV_LISTEN_HOST = m1\n");
        write("mfs/mfschunkserver2.cfg", "CSSERV_LISTEN_HOST = m1\nCSSERV_LISTEN_HOST = own\n# BIND_HOST = m1\n");
        write("mfs/mfschunkserver.cfg.sample", "CSSERV_LISTEN_HOST = m1\n");
        Path instance = write("mfs-ssd/mfschunkserver.cfg", "BIND_HOST = second\n");
        Map<String, Inet4Address> names =
                Map.of("m1", FIRST, "second", SECOND, "own", Inet4Address.ofLiteral("10.77.0.11"));

        assertThat(MovingAddressCheck.settings(
                        master, List.of(FIRST, SECOND), name -> Optional.ofNullable(names.get(name))))
                .containsExactlyInAnyOrder(
                        new Setting(first, 3, "CSSERV_LISTEN_HOST"),
                        new Setting(instance, 1, "BIND_HOST"),
                        new Setting(ipMap, 2, ""));
    }

    @Test
    void otherProgramsAreListedWithoutARefusal() {
        var check = new MovingAddressCheck(List.of(), List.of(COROSYNC), List.of());

        assertThat(check.refusal()).isEmpty();
        assertThat(check.warning().orElseThrow()).contains("UDP 10.77.0.100:5405 (corosync 812)");
    }

    @Test
    void registrationWithoutALocalCauseIsRefused() {
        var check = new MovingAddressCheck(List.of(), List.of(COROSYNC), List.of("10.77.0.100:9522"));

        assertThat(check.refusal().orElseThrow()).contains("10.77.0.100:9522", "corosync");
    }
}
