package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/** Tests with a real Prometheus that the procedures of the guide raise no critical alert. */
@Tag("long")
final class MaintenanceAlertsLabTest extends SharedClusterTests {
    /** Longer than any outage needs to raise its alert. */
    private static final Duration REBOOT = Duration.ofSeconds(65);

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 1, 1));
    }

    @Test
    @Timeout(600)
    void switchoverUpgradeAndRebootsRaiseNoCriticalAlert() throws Exception {
        Prometheus prometheus = Prometheus.start(cluster);

        cluster.lab().switchover(Optional.empty());
        cluster.restoreSteadyState();
        // In this order, each candidate is the leader when its turn comes.
        List<String> nodes = List.of(standby, leader, "w1");
        for (String node : nodes) {
            stepDownAndStop(node);
            cluster.restoreSteadyState();
        }
        for (String node : nodes) {
            stepDownAndStop(node);
            cluster.lab().powerOff(node);
            Thread.sleep(REBOOT); // The passing of time is the subject of the test.
            cluster.restoreSteadyState();
        }
        // An alert that has yet to fire is pending.
        prometheus.await("count(up == 1) == 3", true, Cluster.TIMEOUT);
        prometheus.await("ALERTS{severity='critical'}", false, Cluster.TIMEOUT);

        assertThat(prometheus.query("max_over_time(ALERTS{alertname='MfshaNoFailover', alertstate='pending'}[1h])"))
                .as("evidence that the rules were evaluated")
                .isNotEmpty();
        assertThat(prometheus.query("max_over_time(ALERTS{severity='critical', alertstate='firing'}[1h])"))
                .isEmpty();
    }

    /** Stops the agent as the package and systemd do. */
    private void stepDownAndStop(String node) throws Exception {
        assertThat(cluster.mfsha(node, "step-down")).returns(0, Commands.Result::exit);
        Cluster.terminateAgent(cluster.lab(), node);
    }
}
