package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.watch.ServingHosts;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Base class for tests of external election under client load. A real external failover manager chooses among three
 * candidates, using the scripts and configuration that mfsha ships for it.
 */
@RequiresLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ExternalElectionLabTests {
    /** The packaging directory of this checkout. */
    static final Path PACKAGING =
            Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath().resolve("packaging");

    static final String MFSHA = PACKAGING.resolveSibling("bin/mfsha").toString();

    private static final Pattern STATE = Pattern.compile("(?:Entering|Switching to state:) (\\w+)");

    private final ProcessSelector failoverManager;
    private final List<Long> startedPids = new ArrayList<>();
    private Cluster cluster;
    private ClientWorkload workload;
    private String leader;

    /** @param program process name of the external failover manager */
    ExternalElectionLabTests(String program) {
        this.failoverManager = new ProcessSelector.Named(program);
    }

    /**
     * Returns the command that starts the failover manager. Among the eligible hosts, the one with the lowest rank
     * becomes the leader.
     */
    abstract List<String> failoverManagerCommand(Host host, int rank) throws IOException;

    /** Makes the failover manager move the virtual IP away from a healthy host. */
    abstract void moveVirtualIpFrom(Host host, List<Long> pids) throws IOException, InterruptedException;

    /** Returns the text that appears in the failover manager's log when it releases the virtual IP because of mfsha. */
    abstract String releaseLogMessage();

    @BeforeAll
    void startCluster() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(3, 0, 2, 2));
        for (String name : cluster.candidates()) {
            cluster.set(name, "ELECTION", "external");
            cluster.lab().start(name);
        }
        cluster.awaitStatus(
                "m1",
                "that it is a hot standby",
                status -> status.node("m1").filter(AgentStatus.Node::hot).isPresent());
        Advice.forCluster(cluster, "m1", "not-promoted").follow("m1", "external-check");
        startFailoverManager("m1");
        awaitServing("m1");
        cluster.lab().start("cs1");
        cluster.lab().start("cs2");
        workload = new ClientWorkload(cluster);
    }

    @AfterAll
    void removeCluster() throws IOException {
        if (workload != null) {
            workload.close();
        }
        if (cluster != null) {
            cluster.close();
        }
        for (long pid : startedPids) {
            Files.deleteIfExists(Path.of("/run/mfsha-ucarp-" + pid + ".refusals")); // Lab hosts share /run.
        }
    }

    @BeforeEach
    void resetCluster() throws Exception {
        for (String name : cluster.candidates()) {
            cluster.lab().powerOn(name);
            startFailoverManager(name);
        }
        cluster.restoreSteadyState();
        leader = cluster.leader().node();
        for (String name : successors()) {
            awaitBackupState(name);
        }
        workload.awaitProgress();
    }

    private void startFailoverManager(String name) throws IOException {
        Host host = cluster.lab().host(name);
        if (cluster.lab().processes(name, failoverManager).isEmpty()) {
            startedPids.add(Commands.start(
                    host.namespace()
                            .inside(failoverManagerCommand(
                                    host, cluster.candidates().indexOf(name))),
                    failoverManagerLog(name)));
        }
    }

    private void stopFailoverManager(String name) throws Exception {
        failoverManagerPids(name).forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy));
        Await.until(
                "the failover manager on " + name + " to exit",
                Cluster.TIMEOUT,
                () -> failoverManagerPids(name).isEmpty());
    }

    /**
     * Waits until the failover manager on a host is in the BACKUP state, in which it would claim the virtual IP if it
     * were free.
     */
    private void awaitBackupState(String name) throws Exception {
        Await.until(
                name + " to enter the BACKUP state",
                Cluster.TIMEOUT,
                () -> STATE.matcher(Files.readString(failoverManagerLog(name)))
                        .results()
                        .reduce((_, last) -> last)
                        .filter(last -> last.group(1).equals("BACKUP"))
                        .isPresent());
    }

    private Path failoverManagerLog(String name) throws IOException {
        return cluster.lab().host(name).logDirectory().resolve("failover-manager.log");
    }

    @Test
    void switchoverLosesNothingAndFormerLeaderBecomesHotStandby(@TempDir Path directory) throws Exception {
        try (SplitBrainMonitor monitor = SplitBrainMonitor.start(cluster.lab(), directory.resolve("wire"))) {
            long switchoverStart = System.nanoTime();
            moveVirtualIpFrom(cluster.lab().host(leader), failoverManagerPids(leader));

            awaitAnotherServing();
            workload.assertNothingLostSince(switchoverStart);
            assertThat(monitor.overlaps()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        }
        assertThat(cluster.on(servingHosts().getFirst(), "ip", "route", "get", Cluster.VIRTUAL_IP)
                        .output())
                .as("source address of local connections on the new leader, which must be the node's own address")
                .doesNotContain("src " + Cluster.VIRTUAL_IP);
        assertThat(cluster.on(leader, "ip", "-4", "address").output())
                .as(
                        "addresses of the former leader, whose failover manager has logged:%n%s",
                        Files.readString(failoverManagerLog(leader)))
                .doesNotContain(Cluster.VIRTUAL_IP + "/");
        cluster.awaitHot(leader);
        awaitAnotherServing();
    }

    @Tag("long")
    @Test
    void thirdNodeTakesOverIfSecondCannotListenAndBothOthersRejoin() throws Exception {
        String second = successors().getFirst();
        String third = successors().getLast();
        occupyClientPort(second);
        cluster.expectIncident("EADDRINUSE");
        stopFailoverManager(third); // ucarp does not guarantee that the preferred host is the first to try.
        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);
        cluster.awaitLog(second, "takeover failed");
        startFailoverManager(third);

        awaitServing(third);
        workload.assertOnlyLastOperationsLostSince(fault);
        assertThat(failoverManagerLog(second)).content().contains(releaseLogMessage());

        cluster.lab().kill(second, new ProcessSelector.Named("perl"));
        resetCluster();
        assertThat(leader).isEqualTo(third);
    }

    @Tag("long")
    @Test
    @Order(Integer.MAX_VALUE) // It ends the workload.
    void rollbackKeepsLeaderAndRebuildsStandbys() throws Exception {
        // The hardest case: both hosts that the failover manager prefers must refuse the virtual IP.
        String last = cluster.candidates().getLast();
        for (String name : cluster.candidates()) {
            if (!name.equals(last) && !name.equals(leader)) {
                stopFailoverManager(name);
            }
        }
        if (!leader.equals(last)) {
            stopFailoverManager(leader);
        }
        awaitServing(last);
        resetCluster();
        assertThat(leader).isEqualTo(last);
        workload.close();
        workload = null;
        String version = cluster.mfsha(leader, "status").output().replaceFirst("(?s).*?\\(here\\).*?:([0-9]+).*", "$1");
        Path mistake = Files.createDirectory(cluster.lab().mount("client1").resolve("mistake"));

        Commands.Result result = cluster.mfsha(leader, "rollback", "--yes", "--version", version);

        assertThat(result.output()).contains(leader + " serves the restored metadata");
        Await.until("the directory to disappear", Cluster.TIMEOUT, () -> Files.notExists(mistake));
        cluster.restoreSteadyState();
    }

    final String leader() {
        return leader;
    }

    /** Returns the candidates other than the leader, in the failover manager's order of preference. */
    private List<String> successors() {
        return cluster.candidates().stream()
                .filter(name -> !name.equals(leader))
                .toList();
    }

    /** Returns the process IDs of the failover manager on a host. */
    final List<Long> failoverManagerPids(String name) throws IOException {
        return cluster.lab().processes(name, failoverManager).stream()
                .map(process -> process.pid())
                .toList();
    }

    /**
     * Binds the MooseFS client port without listening on it, so the conflict is not detected until mfsmaster needs the
     * port. The readiness probe briefly listens there too, and leaves closing connections behind.
     */
    private void occupyClientPort(String name) throws Exception {
        String program = "use Socket; socket(S, PF_INET, SOCK_STREAM, 0) or die $!;"
                + " setsockopt(S, SOL_SOCKET, SO_REUSEADDR, 1); alarm 20;"
                + " select(undef, undef, undef, 0.05) until bind(S, sockaddr_in(9421, INADDR_ANY)); alarm 0;"
                + " setsockopt(S, SOL_SOCKET, SO_REUSEADDR, 0); if (fork) { exit 0 }"
                + " open STDOUT, '>', '/dev/null'; open STDERR, '>', '/dev/null'; sleep 600";
        assertThat(cluster.on(name, "perl", "-e", program)).returns(0, result -> result.exit());
    }

    private List<String> servingHosts() throws IOException {
        return ServingHosts.among(cluster.lab(), cluster.candidates());
    }

    private void awaitServing(String name) throws Exception {
        Await.until(name + " to serve", Cluster.TIMEOUT, () -> servingHosts().equals(List.of(name)));
    }

    /** Waits until exactly one host is serving and it is not the leader from the start of the test. */
    final void awaitAnotherServing() throws Exception {
        Await.until("a serving master on a host other than " + leader, Cluster.TIMEOUT, () -> {
            List<String> servingHosts = servingHosts();
            return servingHosts.size() == 1 && !servingHosts.contains(leader);
        });
    }
}
