package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Tests that the connection of an mfsmount in a container on a candidate, behind Docker's masquerade rule, is reset
 * whenever the leader changes.
 */
@Tag("long")
class ContainerMountLabTest extends SharedClusterTests {
    private static final String HOST = "m1";
    private static final String OTHER_HOST = "m2";
    private static final String CONTAINER_ADDRESS = "172.17.0.2";

    private NetworkNamespace container;
    private Path mountPoint;
    private Path log;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 1, 1));
    }

    @BeforeAll
    void startContainer() throws Exception {
        Host host = cluster.lab().host(HOST);
        NetworkNamespace outside = host.namespace();
        container = new NetworkNamespace(outside.name() + "c");
        container.create();
        outside.ip("link", "add", "docker0", "type", "veth", "peer", "name", "eth0", "netns", container.name());
        outside.ip("addr", "add", "172.17.0.1/16", "dev", "docker0");
        outside.ip("link", "set", "docker0", "up");
        container.ip("addr", "add", CONTAINER_ADDRESS + "/16", "dev", "eth0");
        container.ip("link", "set", "eth0", "up");
        container.ip("route", "add", "default", "via", "172.17.0.1");
        Commands.run(outside.inside(List.of("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")));
        Commands.run(outside.inside(List.of("nft", """
                add table ip nat
                add chain ip nat post { type nat hook postrouting priority srcnat; }
                add rule ip nat post ip saddr 172.17.0.0/16 oifname != docker0 masquerade
                """.replace('\n', ';'))));

        mountPoint = Files.createDirectory(directory.resolve("mnt"));
        log = host.logDirectory().resolve("container-mfsmount.log");
        String mfsmount = host.moosefs().program("mfsmount").toString();
        Commands.start(container.inside(List.of(mfsmount, mountPoint.toString(), "-f", "-H", Cluster.VIRTUAL_IP)), log);
        Await.until("the container's mount", Cluster.TIMEOUT, () -> Mounts.isMountPoint(mountPoint));
    }

    @AfterAll
    void stopContainer() throws Exception {
        container.killAll();
        container.delete();
        Mounts.detach(mountPoint);
    }

    @Test
    void resetsTheMountWhenItsHostSwitchesOver() throws Exception {
        makeLeader(HOST);
        assertResetBy(() -> cluster.lab().switchover(Optional.of(OTHER_HOST)));
    }

    @Test
    void resetsTheMountWhenMfsmasterOnItsHostIsKilled() throws Exception {
        makeLeader(HOST);
        assertResetBy(() -> cluster.lab().kill(HOST, ProcessSelector.MFSMASTER));
    }

    @Test
    void resetsTheMountWhenItsHostBecomesTheLeader() throws Exception {
        makeLeader(OTHER_HOST);
        assertResetBy(() -> cluster.lab().switchover(Optional.of(HOST)));
    }

    @Test
    void doctorWarnsIfTheExportsAdmitOnlyTheHost() throws Exception {
        Path exports = cluster.lab().host(HOST).etc("mfsexports.cfg");
        String original = Files.readString(exports);
        assertThat(cluster.mfsha(HOST, "doctor").output()).doesNotContain(CONTAINER_ADDRESS);
        try {
            Files.writeString(exports, "10.77.0.0/24 / rw,alldirs,maproot=0\n");
            assertThat(cluster.mfsha(HOST, "doctor").output())
                    .contains("[not-exported]", CONTAINER_ADDRESS, "172.17.0.0/16");
        } finally {
            Files.writeString(exports, original);
        }
    }

    private interface Fault {
        void inject() throws Exception;
    }

    /** Without a reset, mfsmount reconnects only after 10 s, and logs a timeout (mastercomm.c, 4.57.5). */
    private void assertResetBy(Fault fault) throws Exception {
        long before = cluster.leader().epoch();
        int logOffset = Files.readString(log).length();
        long start = System.nanoTime();

        fault.inject();
        cluster.awaitLeaderAbove(before);
        useMount();

        System.out.println(
                "container mount: usable " + (System.nanoTime() - start) / 1_000_000 + " ms after the fault");
        assertThat(Files.readString(log).substring(logOffset))
                .contains("registered to master")
                .doesNotContain("tcp recv error: ETIMEDOUT");
    }

    /**
     * Makes the node the leader, and waits until the mount has a direct connection that is listed in the leader's
     * firewall rules.
     */
    private void makeLeader(String node) throws Exception {
        if (!leader.equals(node)) {
            cluster.lab().switchover(Optional.of(node));
        }
        cluster.restoreSteadyState();
        useMount();
        cluster.awaitStatus(node, "that its recovery has completed", status -> !status.recovering());
        useMount();
        Await.until(
                "the mount's connection in the leader's firewall",
                Cluster.TIMEOUT,
                () -> isConnectionInFirewallOf(node));
    }

    private boolean isConnectionInFirewallOf(String node) throws IOException, InterruptedException {
        String socket = Commands.run(container.inside(List.of("ss", "-Htn", "state", "established", "dport", "9421")));
        String port = socket.replaceFirst("(?s).*" + CONTAINER_ADDRESS + ":(\\d+).*", "$1");
        return !socket.isBlank()
                && cluster.on(node, "nft", "list", "ruleset").output().contains(" . " + port);
    }

    private void useMount() throws Exception {
        Files.createTempDirectory(mountPoint, "probe");
    }
}
