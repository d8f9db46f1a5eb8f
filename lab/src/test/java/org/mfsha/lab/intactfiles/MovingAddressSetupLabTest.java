package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.Router;
import org.mfsha.lab.fixture.StandaloneMaster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;

/** Tests the setup of a master's host that has a chunkserver and other services at the address that is to move. */
@RequiresLab
@Tag("long")
class MovingAddressSetupLabTest {
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");
    private static final InetAddress VIRTUAL_IP = InetAddress.ofLiteral(Lab.VIRTUAL_IP);

    @AutoClose
    private Cluster cluster;

    @Test
    void initAndAdoptRefuseUntilTheChunkserverListensOnAllAddresses(@TempDir Path directory) throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 0, 1));
        Lab lab = cluster.lab();
        Host m1 = lab.host("m1");
        m1.namespace().ip("address", "flush", "dev", "eth0"); // The virtual IP is to be the primary address.
        StandaloneMaster unmanaged = StandaloneMaster.startOnVirtualIp(m1);
        m1.namespace().ip("address", "add", m1.address() + "/24", "dev", "eth0");
        lab.installChunkserver("m1");
        Path cfg = m1.etc("mfschunkserver.cfg");
        String original = Files.readString(cfg);
        Files.writeString(cfg, "CSSERV_LISTEN_HOST = " + Lab.VIRTUAL_IP + "\n", StandardOpenOption.APPEND);
        String line = cfg + ":" + (original.lines().count() + 1) + ": CSSERV_LISTEN_HOST is a virtual IP";
        for (String node : List.of("m1", "m2", "w1")) {
            lab.start(node);
        }
        awaitChunkserverAt(Lab.VIRTUAL_IP);
        cluster.awaitNotReady("m1", "m1", "awaiting-adoption");
        cluster.awaitStatus(
                "m1",
                "that all nodes are reachable",
                status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable));

        try (var _ = m1.namespace().call(() -> new ServerSocket(8006, 1, VIRTUAL_IP));
                var _ = m1.namespace().call(() -> new DatagramSocket(5405, VIRTUAL_IP))) {
            String[] others = {"TCP 10.77.0.100:8006 (java ", "UDP 10.77.0.100:5405 (java "};
            for (Commands.Result refused : List.of(
                    init(directory, "--candidate", "m2@10.77.0.12"),
                    init(directory, "m2@10.77.0.12"),
                    cluster.mfsha("m1", "init", "--import", "--yes"),
                    cluster.mfsha("m1", "adopt"),
                    cluster.mfsha("m1", "adopt", "--force"))) {
                assertThat(refused.output()).contains(line, "restart").contains(others);
                assertThat(refused.exit()).isNotZero();
            }
            assertThat(directory).isEmptyDirectory();

            Files.writeString(cfg, original);
            assertThat(cluster.mfsha("m1", "adopt").output()).contains("10.77.0.100:9422 (mfschunkserver ");
            assertThat(unmanaged.isRunning()).isTrue();

            lab.kill("m1", CHUNKSERVER);
            Await.until(
                    "the end of the chunkserver",
                    Cluster.TIMEOUT,
                    () -> connected().isEmpty());
            lab.start("m1");
            awaitChunkserverAt(Lab.VIRTUAL_IP); // As in the quick start, it connects from that address.
            for (Commands.Result accepted : List.of(
                    init(directory, "--candidate", "m2@10.77.0.12", "--dry-run"), cluster.mfsha("m1", "adopt"))) {
                assertThat(accepted.output()).contains(others).doesNotContain(":9421");
                assertThat(accepted.exit()).as(accepted.output()).isZero();
            }
        }
        awaitChunkserverAt(m1.address());

        Files.writeString(m1.etc("mfsipmap.cfg"), "10.77.0.0/24\n10.77.0.11 : 10.77.0.100\n");
        assertThat(cluster.mfsha("m1", "apply").output()).contains("mfsipmap.cfg:2: a chunkserver is mapped");
    }

    @Test
    void chunkserverBesideARoutedVirtualIpNeedsNoBindHostIfItsHostHasOneAddress() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 0, 1));
        Router router = Router.addTo(cluster);
        Lab lab = cluster.lab();
        for (String node : List.of("m1", "m2", "w1")) {
            lab.start(node);
        }
        Host leader = lab.host(cluster.leader().node());
        router.namespace().ip("route", "replace", Router.VIRTUAL_IP_CIDR, "via", leader.address());

        lab.installChunkserver(leader.name());
        lab.start(leader.name());

        awaitChunkserverAt(leader.address());
        assertThat(cluster.on(leader.name(), "ss", "-Htn", "src", Lab.VIRTUAL_IP, "dst", Lab.VIRTUAL_IP + ":9420")
                        .output())
                .as("its connection from the virtual IP")
                .contains("ESTAB");
    }

    /** Runs {@code mfsha init} on m1 for a new configuration in the given directory. */
    private Commands.Result init(Path directory, String... arguments) throws Exception {
        Host m1 = cluster.lab().host("m1");
        List<String> command = new ArrayList<>(List.of(
                cluster.lab().spec().agentProgram().toString(),
                "init",
                "--yes",
                "--name=m1",
                "--virtual-ip=" + Lab.VIRTUAL_IP,
                "--witness=w1@10.77.0.21",
                "--config=" + directory.resolve("mfsha.cfg"),
                "--set=KEY_FILE=" + directory.resolve("mfsha.key"),
                "--set=DATA_PATH=" + directory.resolve("data"),
                "--set=MASTER_CFG=" + m1.etc("mfsmaster.cfg"),
                "--set=MASTER_DATA_PATH=" + m1.var("mfs")));
        command.addAll(List.of(arguments));
        return cluster.on("m1", command.toArray(String[]::new));
    }

    private List<String> connected() throws IOException, InterruptedException {
        return cluster.chunkservers().servers().stream()
                .filter(Chunkserver::connected)
                .map(Chunkserver::address)
                .toList();
    }

    private void awaitChunkserverAt(String address) throws Exception {
        Await.until("a chunkserver", Cluster.TIMEOUT, () -> !connected().isEmpty());
        assertThat(connected()).containsExactly(address);
    }
}
