package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostFaults.Directory;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that a faulty directory service neither blocks mfsmaster or a takeover, nor changes the exports. */
@RequiresLab
@Tag("long")
final class DirectoryServiceLabTest {
    private static final int WEB = 4711;

    /** The first export is unrelated. The others have each form that mfsmaster would look up. */
    private static final List<String> EXPORTS = List.of(
            "10.77.0.71 / rw,alldirs,maproot=0:0", "10.77.0.72 / rw,alldirs,mapall=web", "10.9.9.9 / rw,maproot=0:web");

    private static final String NUMERIC_USER = "10.9.9.8 / rw,maproot=" + WEB;

    private interface Step {
        void run() throws Exception;
    }

    private static void prepare(Lab lab, String... furtherExports) throws IOException {
        HostFaults.enable(lab);
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            HostFaults.setDirectoryAccount(host, WEB);
            Files.write(host.etc("mfsexports.cfg"), EXPORTS);
            Files.write(host.etc("mfsexports.cfg"), List.of(furtherExports), StandardOpenOption.APPEND);
        }
    }

    private static void setDirectory(Lab lab, Directory state) throws IOException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            HostFaults.setDirectory(host, state);
        }
    }

    /** Returns the user and group of a file that a new mount of the mapped export creates. */
    private static List<Object> mappedOwner(Lab lab) throws Exception {
        try (Lab.TemporaryMount mount = lab.mountTemporarily("client2")) {
            Path file = Files.createTempFile(mount.path(), "mapped", "");
            return List.of(Files.getAttribute(file, "unix:uid"), Files.getAttribute(file, "unix:gid"));
        }
    }

    /** Runs a step while the unrelated mount creates files, and prints the slowest creation. */
    private static void measure(Lab lab, String name, Step step) throws Exception {
        Path mount = lab.mount("client1");
        var done = new AtomicBoolean();
        var slowestNanos = new FutureTask<>(() -> {
            long slowest = 0;
            while (!done.get()) {
                long start = System.nanoTime();
                Files.createTempFile(mount, "unrelated", "");
                slowest = Math.max(slowest, System.nanoTime() - start);
                Thread.sleep(20); // Limits the load.
            }
            return slowest;
        });
        Thread.ofPlatform().daemon().start(slowestNanos);
        try {
            step.run();
        } finally {
            done.set(true);
        }
        long nanos = slowestNanos.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        System.out.println(name + ": an unrelated mount waited for " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms");
    }

    private static void restartChunkserver(Lab lab) throws Exception {
        Host chunkserver = lab.chunkserverHosts().getFirst();
        String host = chunkserver.name();
        String program = chunkserver.moosefs().program("mfschunkserver").toString();
        Commands.run(program, "-c", chunkserver.etc("mfschunkserver.cfg").toString(), "stop");
        Await.until(
                "the exit of the chunkserver",
                Cluster.TIMEOUT,
                () -> lab.processes(host, ProcessSelector.ALL).isEmpty());
        lab.start(host);
        lab.awaitChunkserverDisks(Cluster.TIMEOUT);
    }

    private static void awaitEndOfRecovery(Cluster cluster, String leader) throws Exception {
        cluster.awaitStatus(leader, "the end of the recovery", status -> !status.recovering());
    }

    /** Returns when the standby has reloaded for the last time in its takeover. */
    private static void takeOver(Cluster cluster, AgentStatus leader) throws Exception {
        cluster.lab().powerOff(leader.node());
        AgentStatus next = cluster.awaitLeaderAbove(leader.epoch());
        awaitEndOfRecovery(cluster, next.node());
        assertThat(cluster.leader().epoch()).isEqualTo(next.epoch());
    }

    @ParameterizedTest
    @EnumSource(names = {"SILENT", "FAILING"})
    void outageChangesNothingInAReloadARebootOrATakeover(Directory fault) throws Exception {
        // The agent examines all processes when it starts, and must not look up their users.
        Process ofDirectoryUser = new ProcessBuilder("setpriv", "--reuid=" + WEB, "cat").start();
        try (Cluster cluster = Cluster.start(Cluster.spec(), prepared -> prepare(prepared.lab(), NUMERIC_USER))) {
            Lab lab = cluster.lab();
            AgentStatus leader = cluster.leader();
            String standby = cluster.otherCandidate(leader.node());
            awaitEndOfRecovery(cluster, leader.node());
            setDirectory(lab, fault);

            measure(lab, fault + ", restart of a chunkserver", () -> restartChunkserver(lab));
            assertThat(mappedOwner(lab)).containsExactly(WEB, WEB);

            Files.writeString(lab.host(standby).etc("mfsmaster.cfg"), "BACK_LOGS = 40\n", StandardOpenOption.APPEND);
            measure(
                    lab,
                    fault + ", mfsha apply",
                    () -> assertThat(cluster.mfsha(standby, "apply").output()).contains(leader.node() + ": reloaded"));
            assertThat(mappedOwner(lab)).containsExactly(WEB, WEB);
            assertThat(cluster.leader().epoch()).isEqualTo(leader.epoch());

            lab.powerOff(standby);
            cluster.awaitProblem(leader.node(), "node-unreachable", standby);
            lab.powerOn(standby);
            cluster.awaitHot(standby);
            cluster.awaitProblem(leader.node(), "account-unresolved", standby, "user web");
            cluster.restoreSteadyState();
            measure(lab, fault + ", loss of the leader's host", () -> takeOver(cluster, leader));
            assertThat(mappedOwner(lab)).containsExactly(WEB, WEB);

            setDirectory(lab, Directory.WORKING);
            cluster.awaitNoProblem(standby, "account-unresolved");
        } finally {
            ofDirectoryUser.destroy();
        }
    }

    /** The control: it prints the wait with which the one above is compared. */
    @ParameterizedTest
    @EnumSource(names = {"SILENT", "FAILING"})
    void plainMooseFsIsUnaffectedByAnOutageWhileAChunkserverRestarts(Directory fault) throws Exception {
        try (Lab lab = Lab.up(Cluster.spec().asBare(), prepared -> prepare(prepared, NUMERIC_USER))) {
            setDirectory(lab, fault);

            measure(lab, fault + ", restart of a chunkserver without mfsha", () -> restartChunkserver(lab));

            assertThat(mappedOwner(lab)).containsExactly(WEB, WEB);
        }
    }

    @Test
    void standbyThatHasNeverResolvedAnAccountUsesTheIdsOfTheLeader() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec(), prepared -> prepare(prepared.lab()))) {
            Lab lab = cluster.lab();
            AgentStatus leader = cluster.leader();
            String standby = cluster.otherCandidate(leader.node());
            cluster.stopAgent(standby);
            Files.deleteIfExists(lab.host(standby).var("mfsha").resolve("export-accounts"));
            setDirectory(lab, Directory.FAILING);

            lab.start(standby);
            cluster.awaitProblem(leader.node(), "account-unresolved", standby, "user web");
            cluster.restoreSteadyState();
            takeOver(cluster, leader);

            assertThat(mappedOwner(lab)).containsExactly(WEB, WEB);
        }
    }

    @Test
    void standbyWhoseAccountHasOtherIdsUsesThoseOfTheLeader() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec(), prepared -> {
            prepare(prepared.lab());
            HostFaults.setDirectoryAccount(prepared.lab().host("m2"), WEB + 1);
        })) {
            takeOver(cluster, cluster.leader());

            assertThat(mappedOwner(cluster.lab())).containsExactly(WEB, WEB);
        }
    }

    @Test
    void changedIdTakesEffectOnlyWhenItIsApplied() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec(), prepared -> prepare(prepared.lab()))) {
            Lab lab = cluster.lab();
            AgentStatus leader = cluster.leader();
            String standby = cluster.otherCandidate(leader.node());
            for (Host host : lab.hosts(HostKind.CANDIDATE)) {
                HostFaults.setDirectoryAccount(host, WEB + 1);
            }
            cluster.awaitProblem(standby, "config-not-applied", "group web");

            takeOver(cluster, leader);
            assertThat(mappedOwner(lab)).containsExactly(WEB, WEB);

            Commands.Result applied = cluster.mfsha(standby, "apply");
            assertThat(applied.output()).contains(standby + ": reloaded");
            assertThat(mappedOwner(lab)).containsExactly(WEB + 1, WEB + 1);
            cluster.awaitNoProblem(standby, "config-not-applied");
        }
    }

    /** Returns the checksums of the exports that a host's changelogs record for sessions (sessions.c, 3.0.117). */
    private static List<String> exportChecksums(Host host, String directory) throws IOException, InterruptedException {
        String pattern = "SES(ADD\\(|CHANGED\\([0-9]+,)#\\K[0-9]+";
        String path = host.var(directory).toString();
        return Commands.tryRun(List.of("grep", "-rhoaPs", "--include=changelog.0.mfs", pattern, path))
                .output()
                .lines()
                .toList();
    }

    @Tag("moosefs")
    @Test
    void adoptionKeepsTheChecksumOfTheExportsAndNeedsForceToOmitOne() throws Exception {
        try (Cluster cluster = Cluster.prepare(Cluster.spec())) {
            Lab lab = cluster.lab();
            Host master = lab.host("m1");
            // The unmanaged mfsmaster has no directory service, so it ignores the same lines as its successor.
            prepare(lab, "10.77.0.72 / rw,mapall=daemon", "10.9.9.7 / rw,maproot=2,mapall=bin:daemon");
            setDirectory(lab, Directory.FAILING);
            cluster.startAwaitingAdoption();
            lab.mount("client1");
            String checksum = Await.value(
                    "the entry of the session",
                    Cluster.TIMEOUT,
                    () -> exportChecksums(master, "mfs").stream().findFirst());

            assertThat(cluster.mfsha("m1", "adopt").output()).contains("could not resolve user web");
            assertThat(cluster.mfsha("m1", "adopt", "--force").exit()).isZero();
            int before = exportChecksums(master, "mfsha/replicas").size();

            assertThat(mappedOwner(lab)).containsExactly(1, 1);
            assertThat(exportChecksums(master, "mfsha/replicas"))
                    .hasSizeGreaterThan(before)
                    .containsOnly(checksum);
        }
    }

    @Test
    void takeoverDoesNotLookUpTheUserOfMfsmaster() throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec(), prepared -> {
            prepare(prepared.lab());
            for (Host host : prepared.lab().hosts(HostKind.CANDIDATE)) {
                Files.write(host.etc("mfsexports.cfg"), List.of("* / rw,mapall=" + WEB + ":" + WEB));
                Files.write(
                        host.etc("mfsmaster.cfg"),
                        List.of("WORKING_USER = web", "WORKING_GROUP = web"),
                        StandardOpenOption.APPEND);
            }
        })) {
            AgentStatus leader = cluster.leader();
            setDirectory(cluster.lab(), Directory.SILENT);

            takeOver(cluster, leader);

            assertThat(mappedOwner(cluster.lab())).containsExactly(WEB, WEB);
        }
    }
}
