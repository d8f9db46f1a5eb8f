package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assumptions.assumeThatCode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;

/** Tests that a stock metalogger continues by itself, although its connection has ended without a FIN or a reset. */
@Tag("long")
class MetaloggerLabTest extends SharedClusterTests {
    private static final String METALOGGER = "ml1";

    @Override
    protected Cluster startCluster() throws Exception {
        assumeThatCode(() -> MooseFs.version("testing"))
                .as("Debian testing is available")
                .doesNotThrowAnyException();
        // A metalogger before 4.57.7 notices its timeout, and would pass without any help.
        return Cluster.start(
                Cluster.spec().withHosts(2, 1, 0, 1).withMetaloggers(1),
                prepared -> prepared.lab().install(METALOGGER, MooseFs.version("testing")));
    }

    @Test
    void continuesAfterAllAgentsHaveStoppedAndStarted() throws Exception {
        awaitSteadyMetalogger("before-stop");

        cluster.stopAgent(standby);
        cluster.lab().kill("w1", ProcessSelector.AGENT);
        cluster.lab().shutDown(leader);
        cluster.restoreSteadyState();

        awaitBackupOf("after-stop");
    }

    @Test
    void continuesAfterPowerCutOfAllNodes() throws Exception {
        awaitSteadyMetalogger("before-cut");

        // The lab's kernel keeps the closed sockets, whose FIN must not arrive after the boot.
        cluster.on(leader, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries");
        cluster.lab().powerOff(leader, standby, "w1");
        String port = ":" + cluster.lab().spec().ports().metaloggers();
        Await.until("the end of the closed sockets", Cluster.TIMEOUT, () -> {
            String sockets = cluster.on(leader, "ss", "-Htn").output();
            return !sockets.contains(Cluster.VIRTUAL_IP + port);
        });
        cluster.restoreSteadyState();

        awaitBackupOf("after-cut");
    }

    @Test
    void isReportedWhileCutOffDuringTakeoverAndContinuesAfterwards() throws Exception {
        awaitSteadyMetalogger("before-takeover");

        cluster.lab().cut(METALOGGER);
        cluster.lab().powerOff(leader);
        cluster.awaitLeaderAbove(epoch);
        Await.until(
                "the problem in the witness's status",
                Cluster.TIMEOUT.plus(Duration.ofMinutes(1)),
                () -> cluster.mfsha("w1", "status").output().contains("metalogger-stalled"));
        cluster.lab().heal(METALOGGER);

        awaitBackupOf("after-takeover");
        cluster.awaitNoProblem("w1", "metalogger-stalled");
    }

    /** Waits until the metalogger receives changes, and the leader has recorded its connection. */
    private void awaitSteadyMetalogger(String name) throws Exception {
        awaitBackupOf(name);
        Await.until("the metalogger's connection in the files of all candidates", Cluster.TIMEOUT, () -> {
            String port = cluster.on(METALOGGER, "ss", "-Htn", "state", "established")
                    .output()
                    .replaceFirst("(?s)[^:]*:(\\d+).*", "$1");
            for (String candidate : cluster.candidates()) {
                Path file = cluster.lab().host(candidate).var("mfsha").resolve("metaloggers");
                if (port.isBlank()
                        || !Files.exists(file)
                        || !Files.readString(file).contains(port)) {
                    return false;
                }
            }
            return true;
        });
        cluster.awaitOutput("w1", "status", " connected, at position ");
    }

    /** Makes changes until one of them is in the metalogger's changelog. */
    private void awaitBackupOf(String name) throws Exception {
        Path probe = cluster.lab().mount("client1").resolve(name);
        Path changelog = cluster.lab().host(METALOGGER).var("mfs").resolve("changelog_ml.0.mfs");
        Await.until("the change " + name + " in the metalogger's changelog", Cluster.TIMEOUT.multipliedBy(2), () -> {
            Files.delete(Files.createFile(probe));
            return cluster.on(METALOGGER, "grep", "-qs", name, changelog.toString())
                            .exit()
                    == 0;
        });
    }
}
