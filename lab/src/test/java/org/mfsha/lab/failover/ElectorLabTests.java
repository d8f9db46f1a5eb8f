package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.watch.ServingHosts;
import org.mfsha.lab.watch.Watch;

/** A real elector decides among three failover machines, with what mfsha ships for it, while applications work. */
@RequiresLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ElectorLabTests {
    /** What is shipped, as it is in this checkout. */
    static final Path PACKAGING =
            Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath().resolve("packaging");

    static final String MFSHA = PACKAGING.resolveSibling("bin/mfsha").toString();

    private static final Pattern STATE = Pattern.compile("(?:Entering|Switching to state:) (\\w+)");

    private final ProcessSelector elector;
    private Cluster cluster;
    private Applications applications;
    private String leader;

    /** @param program the elector's process */
    ElectorLabTests(String program) {
        this.elector = new ProcessSelector.Named(program);
    }

    /** The command that starts the elector; of machines that could lead the one with the lowest place does. */
    abstract List<String> elector(Host host, int place) throws IOException;

    /** Has the elector take the address from this healthy machine. */
    abstract void takeTheAddressFrom(Host host, List<Long> electors) throws IOException, InterruptedException;

    /** What the elector's log says when it gives the address up because of mfsha. */
    abstract String steppingBack();

    @BeforeAll
    void makeCluster() throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(3, 0, 2, 2));
        for (String name : cluster.candidates()) {
            cluster.set(name, "ELECTION", "external");
            cluster.lab().start(name);
        }
        cluster.awaitStatus(
                "m1",
                "that it is ready",
                status -> status.node("m1").filter(AgentStatus.Node::hot).isPresent());
        startElector("m1");
        awaitServing("m1");
        cluster.lab().start("cs1");
        cluster.lab().start("cs2");
        applications = new Applications(cluster);
    }

    @AfterAll
    void removeCluster() throws IOException {
        if (applications != null) {
            applications.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void calm() throws Exception {
        for (String name : cluster.candidates()) {
            cluster.lab().powerOn(name);
            startElector(name);
        }
        cluster.calm();
        leader = cluster.leader().node();
        for (String name : successors()) {
            awaitCandidate(name);
        }
        applications.awaitProgress();
    }

    private void startElector(String name) throws IOException {
        Host host = cluster.lab().host(name);
        if (cluster.lab().processes(name, elector).isEmpty()) {
            Commands.start(
                    host.namespace().inside(elector(host, cluster.candidates().indexOf(name))), electorLog(name));
        }
    }

    /** Waits until the elector there would take the address if it were free. */
    private void awaitCandidate(String name) throws Exception {
        Await.until(
                name + " as a candidate",
                Cluster.LIMIT,
                () -> STATE.matcher(Files.readString(electorLog(name)))
                        .results()
                        .reduce((_, last) -> last)
                        .filter(last -> last.group(1).equals("BACKUP"))
                        .isPresent());
    }

    private Path electorLog(String name) throws IOException {
        return cluster.lab().host(name).logDirectory().resolve("elector.log");
    }

    @Test
    void aPlannedHandoverLosesNothingAndTheFormerLeaderIsAHotStandby(@TempDir Path directory) throws Exception {
        try (Watch watch = Watch.begin(cluster.lab(), directory.resolve("wire"))) {
            long handover = System.nanoTime();
            takeTheAddressFrom(cluster.lab().host(leader), electors(leader));

            awaitAnotherServing();
            applications.assertNothingLostSince(handover);
            assertThat(watch.together()).as(Cluster.PROMISE_BROKEN).isEmpty();
        }
        assertThat(cluster.on(serving().getFirst(), "ip", "route", "get", Cluster.SHARED_ADDRESS)
                        .output())
                .as("what runs there comes from the address that stays")
                .doesNotContain("src " + Cluster.SHARED_ADDRESS);
        assertThat(cluster.on(leader, "ip", "-4", "address").output()).doesNotContain(Cluster.SHARED_ADDRESS + "/");
        cluster.awaitHot(leader);
        awaitAnotherServing();
    }

    @Tag("long")
    @Test
    void theThirdMachineReplacesALostOneWhenTheSecondOnesMasterCannotListenAndBothAreCandidatesAgain()
            throws Exception {
        String second = successors().getFirst();
        String third = successors().getLast();
        occupyAPort(second);
        long loss = System.nanoTime();
        cluster.lab().powerOff(leader);

        awaitServing(third);
        applications.assertOnlyLastMomentLostSince(loss);
        assertThat(cluster.log(second)).contains("takeover failed");
        assertThat(electorLog(second)).content().contains(steppingBack());

        cluster.lab().kill(second, new ProcessSelector.Named("perl"));
        calm();
        assertThat(leader).isEqualTo(third);
    }

    final String leader() {
        return leader;
    }

    /** The machines that do not lead, in the order in which the elector takes them. */
    private List<String> successors() {
        return cluster.candidates().stream()
                .filter(name -> !name.equals(leader))
                .toList();
    }

    /** The elector's processes there. */
    final List<Long> electors(String name) throws IOException {
        return cluster.lab().processes(name, elector).stream()
                .map(process -> process.pid())
                .toList();
    }

    /** A program has MooseFS's port for clients and does not listen there: nobody sees it before mfsmaster needs the port. */
    private void occupyAPort(String name) throws Exception {
        String program = "use Socket; socket(S, PF_INET, SOCK_STREAM, 0) or die $!;"
                + " bind(S, sockaddr_in(9421, INADDR_ANY)) or die $!; if (fork) { exit 0 }"
                + " open STDOUT, '>', '/dev/null'; open STDERR, '>', '/dev/null'; sleep 600";
        assertThat(cluster.on(name, "perl", "-e", program)).returns(0, result -> result.exit());
    }

    private List<String> serving() throws IOException {
        return ServingHosts.among(cluster.lab(), cluster.candidates());
    }

    private void awaitServing(String name) throws Exception {
        Await.until(name + " to serve", Cluster.LIMIT, () -> serving().equals(List.of(name)));
    }

    /** One machine serves, and it is not the one that led when the test began. */
    final void awaitAnotherServing() throws Exception {
        Await.until("another master than " + leader, Cluster.LIMIT, () -> {
            List<String> serving = serving();
            return serving.size() == 1 && !serving.contains(leader);
        });
    }
}
