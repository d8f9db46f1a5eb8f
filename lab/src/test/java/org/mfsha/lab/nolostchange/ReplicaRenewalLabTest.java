package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests the renewal of a replica. {@code mfsha reinit} starts the same procedure as the maximum age does. */
@RequiresLab
class ReplicaRenewalLabTest {
    private static final int MAX_RENEWALS = 12;
    private static final int RENEWALS_IN_A_ROW = 4;

    @AutoClose
    private Cluster cluster;

    /**
     * Regression test for the renewal in {@code ReplicaCoordinator} and {@code StandbyController}: the old replica
     * stays in use until the new one is loaded.
     */
    @Test
    void keepsOldReplicaLoadedUntilItIsRenewed() throws Exception {
        cluster = Cluster.start(Cluster.spec().withHosts(3, 0, 0, 0));
        AgentStatus before = cluster.leader();
        List<String> standbys = cluster.candidates().stream()
                .filter(name -> !name.equals(before.node()))
                .toList();
        List<Integer> logOffsets = new ArrayList<>();
        for (String standby : standbys) {
            logOffsets.add(cluster.log(standby).length());
        }
        List<String> oldReplicas = new ArrayList<>();
        for (String standby : standbys) {
            oldReplicas.addAll(replicas(standby));
            startRenewal(standby);
        }

        Await.until("new replicas on " + standbys, Cluster.TIMEOUT, () -> {
            boolean renewed = true;
            for (String standby : standbys) {
                renewed &= replicas(standby).stream().noneMatch(oldReplicas::contains);
            }
            AgentStatus now = cluster.lab().agent(before.node()).status();
            // On an overloaded machine, both standbys may switch too slowly to stay in the in-sync set.
            assertThat(now.nodes())
                    .filteredOn(node -> standbys.contains(node.name()))
                    .extracting(AgentStatus.Node::notReadyId)
                    .as("a loaded replica on every standby in %s", now)
                    .isSubsetOf("", "entries-missing", "catching-up");
            return renewed;
        });
        cluster.restoreSteadyState();
        for (String standby : standbys) {
            String newLog = cluster.log(standby).substring(logOffsets.get(standbys.indexOf(standby)));
            assertThat(newLog)
                    .contains("to replace the current replica")
                    .doesNotContain("stopping the standby on replica");
        }
        assertThat(cluster.leader()).returns(before.epoch(), AgentStatus::epoch);
        cluster.lab().powerOff(before.node());
        assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isIn(standbys);
    }

    /** Without a synchronous standby, the loss of the leader would lose acknowledged operations. */
    @Tag("long")
    @Test
    @Timeout(400)
    void onlyStandbyStaysSynchronousDuringRenewalUnderLoad() throws Exception {
        cluster = Cluster.start(Cluster.spec());
        AgentStatus before = cluster.leader();
        String leader = before.node();
        String standby = cluster.otherCandidate(leader);
        long start = System.nanoTime();
        try (var workload = new ClientWorkload(cluster)) {
            // The leader rightly removes a standby that an overloaded machine delays, so some renewals may fail.
            for (int renewals = 0, inARow = 0; inARow < RENEWALS_IN_A_ROW; renewals++) {
                assertThat(renewals)
                        .as("renewals without %d in a row in sync", RENEWALS_IN_A_ROW)
                        .isLessThan(MAX_RENEWALS);
                inARow = staysSynchronousDuringRenewal(leader, standby, workload) ? inARow + 1 : 0;
            }

            // Confirms that the log would have shown a removal.
            int offset = cluster.log(leader).length();
            cluster.lab().freeze(standby, ProcessSelector.AGENT);
            Await.until(
                    "the leader to log the removal",
                    Cluster.TIMEOUT,
                    () -> cluster.log(leader).substring(offset).contains("has not acknowledged entries"));
            cluster.lab().thaw(standby, ProcessSelector.AGENT);
            awaitSynchronousStandby(leader);
            cluster.lab().powerOff(leader);

            assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isEqualTo(standby);
            workload.assertNothingLostSince(start);
        }
    }

    private boolean staysSynchronousDuringRenewal(String leader, String standby, ClientWorkload workload)
            throws Exception {
        awaitSynchronousStandby(leader);
        int leaderOffset = cluster.log(leader).length();
        int standbyOffset = cluster.log(standby).length();
        startRenewal(standby);
        Await.until(
                "a renewal",
                Cluster.TIMEOUT,
                () -> cluster.log(standby)
                        .substring(standbyOffset)
                        .matches("(?s).*to replace the current replica.*hot standby "
                                + "is loaded.*moved a replaced replica.*"));
        workload.awaitProgress();
        return !cluster.log(leader).substring(leaderOffset).contains("synchronous replication is");
    }

    private void awaitSynchronousStandby(String leader) throws Exception {
        cluster.awaitStatus(
                leader, "a synchronous standby", status -> !status.synchronous().isEmpty());
    }

    private void startRenewal(String standby) throws Exception {
        Host host = cluster.lab().host(standby);
        String program = cluster.lab().spec().agentProgram().toString();
        Commands.start(
                host.namespace()
                        .inside(List.of(
                                program,
                                "reinit",
                                "--yes",
                                "-c",
                                host.etc("mfsha.cfg").toString())),
                host.logDirectory().resolve("reinit.log"));
    }

    /** Returns the directories of a host's replicas. There are two while a new one is being built. */
    private List<String> replicas(String host) throws IOException {
        try (var all = Files.list(cluster.lab().host(host).var("mfsha").resolve("replicas"))) {
            return all.map(Path::toString).toList();
        }
    }
}
