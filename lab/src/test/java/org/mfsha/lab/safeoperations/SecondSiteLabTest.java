package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Link;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests failback, and a remote standby m3 that has its own virtual IP, from its addition to a forced new cluster. */
@Tag("long")
@RequiresLab
@Timeout(300)
class SecondSiteLabTest {
    private static final String REMOTE = "m3";
    private static final String REMOTE_VIRTUAL_IP = "10.77.0.101";
    private static final List<String> PRIMARY_SITE = List.of("m1", "m2", "w1");
    private static final long FILES = 10_000;
    private static final long DOWNLOAD_BYTES_PER_SECOND = 200_000;

    @AutoClose
    private Cluster cluster;

    private Lab lab;

    /** Configures m3 as if it had used a join token. It is not yet a member. */
    @BeforeEach
    void prepare() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(3, 1, 2, 2).withFiles(FILES));
        lab = cluster.lab();
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                cluster.set(host.name(), "CANDIDATES", member("m1") + ", " + member("m2"));
            }
        }
        cluster.set(REMOTE, "REMOTE_STANDBYS", member(REMOTE));
        cluster.set(REMOTE, "VIRTUAL_IP", REMOTE_VIRTUAL_IP + "/24");
    }

    private String member(String host) throws IOException {
        return host + "@" + lab.host(host).address();
    }

    private String mfsha(String host, int expectedExit, String... arguments) throws Exception {
        Commands.Result result = cluster.mfsha(host, arguments);
        assertThat(result.exit()).as(result.output()).isEqualTo(expectedExit);
        return result.output();
    }

    private void addRemoteStandby() throws Exception {
        assertThat(mfsha("m1", 0, "member", "add", member(REMOTE), "--remote")).contains("1 of 3 voters can fail");
        cluster.awaitLog(REMOTE, "replicating from the serving mfsmaster");
        cluster.awaitNoProblemAbout("m1", REMOTE);
    }

    @Test
    void distantStandbyAffectsNeitherClientsNorFailback(@TempDir Path directory) throws Exception {
        Link.of(lab.host(REMOTE)).delay(60, 2);

        cluster.setOnCandidates("FAILBACK_SECONDS", "3");
        lab.startAll();
        cluster.awaitHot("m2");

        addRemoteStandby();

        try (var workload = new ClientWorkload(cluster)) {
            lab.awaitSynchronous(Cluster.TIMEOUT);
            assertThat(cluster.leader().synchronous()).containsExactly("m2");
            long fault = System.nanoTime();
            lab.freeze(REMOTE, ProcessSelector.ALL);
            long epoch = cluster.leader().epoch();
            lab.powerOff("m1");
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo("m2");
            lab.thaw(REMOTE, ProcessSelector.ALL);

            // This pauses the appenders. A failback awaits the recovery, which they can prolong by keeping a lock.
            workload.assertNothingLostSince(fault);
            lab.powerOn("m1");
            awaitLeader("m1");
            workload.assertNothingLostSince(fault);
            assertThat(cluster.log("m2")).contains("failback: switching over to m1");
            mfsha("w1", 0, "member", "prefer", "m2");
            awaitLeader("m2");
            workload.assertNothingLostSince(fault);
        }
        long epoch = cluster.leader().epoch();
        cluster.awaitLog(REMOTE, "m2 is the leader in epoch " + epoch);
        cluster.awaitNoProblemAbout("m2", REMOTE);
        assertThat(mfsha("m2", 1, "switchover", REMOTE)).contains("is not a candidate");
        assertThat(mfsha(REMOTE, 1, "force-new-cluster", "--yes")).contains("m2 is the leader");
    }

    @Test
    void remoteStandbyCopiesWithinLimitAndRefusesNewClusterAfterMissingItsRemoval() throws Exception {
        cluster.set(REMOTE, "DOWNLOAD_BYTES_PER_SECOND", Long.toString(DOWNLOAD_BYTES_PER_SECOND));
        lab.startAll();
        cluster.awaitHot("m2");
        long start = System.nanoTime();
        addRemoteStandby();
        long bytes = Files.size(lab.generatedMetadata());
        assertThat(Duration.ofNanos(System.nanoTime() - start))
                .as("time to download %d bytes", bytes)
                .isGreaterThan(Duration.ofMillis(900 * bytes / DOWNLOAD_BYTES_PER_SECOND));

        lab.powerOff(REMOTE);
        mfsha("m1", 0, "member", "remove", REMOTE);
        lab.powerOn(REMOTE);

        Await.until(
                "the removed node to see the leader",
                Cluster.TIMEOUT,
                () -> cluster.mfsha(REMOTE, "force-new-cluster").output().contains("m1 is the leader"));
    }

    @Test
    void doesNotFailBackWhileEachNodePrefersTheOther() throws Exception {
        cluster.set("m1", "CANDIDATES", member("m2") + ", " + member("m1"));
        cluster.setOnCandidates("FAILBACK_SECONDS", "1");
        lab.startAll();

        cluster.awaitLog(cluster.leader().node(), "the order of CANDIDATES is");
    }

    private void awaitLeader(String host) throws Exception {
        cluster.awaitStatus(host, "that it is the leader", AgentStatus::isLeader);
    }

    @Test
    void forcedClusterServesExistingFilesAndFencesOldSiteOnContact() throws Exception {
        lab.startAll();
        cluster.awaitHot("m2");
        Files.writeString(lab.mount("client1").resolve("before"), "written at the primary site");
        addRemoteStandby();

        cluster.set("m1", "MASTER_HANG_MILLIS", "7001");
        cluster.set(REMOTE, "LOG_LEVEL", "loud");
        assertThat(mfsha("m1", 1, "apply")).contains("nothing was changed", REMOTE + ": ");
        assertThat(lab.host("m2").etc("mfsha.cfg")).content().doesNotContain("= 7001");
        cluster.set(REMOTE, "LOG_LEVEL", "info");
        mfsha("m1", 0, "apply");
        assertThat(lab.host(REMOTE).etc("mfsha.cfg")).content().contains("= 7001", REMOTE_VIRTUAL_IP);

        // The worst case: the primary site is only cut off, and keeps serving.
        String oldNodes =
                String.join(", ", PRIMARY_SITE.stream().map(this::address).toList());
        String partition = "add table ip fault; add chain ip fault incoming { type filter hook input priority -10; };"
                + " add rule ip fault incoming ip saddr { " + oldNodes + " } drop;"
                + " add chain ip fault outgoing { type filter hook output priority -10; };"
                + " add rule ip fault outgoing ip daddr { " + oldNodes + " } drop";
        assertThat(cluster.on(REMOTE, "nft", partition).exit()).isZero();
        Await.until(
                "the command to ask for confirmation",
                Cluster.TIMEOUT,
                () -> cluster.mfsha(REMOTE, "force-new-cluster").output().contains("no terminal"));
        assertThat(lab.agent(REMOTE).status().isLeader()).isFalse();
        assertThat(mfsha(REMOTE, 1, "apply")).contains("a quorum requires");

        Advice.ofRefusal(cluster, REMOTE, "failover").follow(REMOTE, "force-new-cluster");
        assertThat(mfsha(REMOTE, 0, "force-new-cluster", "--yes"))
                .contains("will be LOST", "m1, m2, w1 will be excluded", "m3 is the leader in epoch 1000000001");
        moveToRemoteVirtualIp();
        assertThat(lab.mount("client2").resolve("before")).hasContent("written at the primary site");
        Files.writeString(lab.mount("client2").resolve("after"), "written at the second site");
        assertThat(lab.hasVirtualIp("m1")).isTrue();

        cluster.on(REMOTE, "nft", "delete table ip fault");
        for (String host : PRIMARY_SITE) {
            cluster.awaitProblem(host, "node-superseded", host);
        }
        Await.until("m1 to stop serving", Cluster.TIMEOUT, () -> !lab.hasVirtualIp("m1"));
        assertThat(mfsha(REMOTE, 1, "member", "add", member("m2"))).contains("choose another name");

        // Both outcomes survive a restart without contact.
        for (String host : List.of("m1", "m2", "w1", REMOTE)) {
            lab.powerOff(host);
        }
        for (String host : PRIMARY_SITE) {
            lab.powerOn(host);
        }
        Advice.forCluster(cluster, "m1", "superseded").mentions("on another node");
        // The guide advises this command. It must get as far as its question.
        Advice.ofRefusal(cluster, "m2", "leave").mentions("no terminal");
        lab.powerOn(REMOTE);
        awaitLeader(REMOTE);
        assertThat(lab.mount("client2").resolve("after")).hasContent("written at the second site");
        assertThat(lab.hasVirtualIp("m1") || lab.hasVirtualIp("m2")).isFalse();
        addWipedHostAsCandidate("m2", "m4");
    }

    private String address(String host) {
        return lab.hosts().stream()
                .filter(each -> each.name().equals(host))
                .findFirst()
                .orElseThrow()
                .address();
    }

    /** Does what a change of the name mfsmaster in DNS would do. */
    private void moveToRemoteVirtualIp() throws Exception {
        for (String host : List.of("cs1", "cs2", "client2")) {
            lab.powerOff(host);
            lab.setMasterHost(host, REMOTE_VIRTUAL_IP);
            lab.powerOn(host);
        }
    }

    private void addWipedHostAsCandidate(String host, String name) throws Exception {
        lab.powerOff(host);
        Files.move(lab.host(host).var("mfsha"), lab.host(host).var("mfsha.old"));
        String added = name + "@" + address(host);
        cluster.set(host, "NODE_NAME", name);
        cluster.set(host, "CANDIDATES", member(REMOTE) + ", " + added);
        cluster.set(host, "VIRTUAL_IP", REMOTE_VIRTUAL_IP + "/24");
        Path cfg = lab.host(host).etc("mfsha.cfg");
        Files.writeString(cfg, Files.readString(cfg).replaceAll("(?m)^(WITNESSES|REMOTE_STANDBYS) =.*", ""));
        lab.powerOn(host);

        Await.until(
                "the node to be added",
                Cluster.TIMEOUT,
                () -> cluster.mfsha(REMOTE, "member", "add", added).exit() == 0);

        cluster.awaitStatus(
                REMOTE, "a synchronous standby", status -> status.synchronous().equals(List.of(name)));
    }
}
