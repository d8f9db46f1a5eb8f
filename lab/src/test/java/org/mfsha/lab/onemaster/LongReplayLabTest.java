package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/** Tests changes of leader while the standby has received all entries, but needs seconds to replay them. */
@Tag("long")
class LongReplayLabTest extends SharedClusterTests {
    /** Keeps mfsmaster busy for 15 s with snapshots of 130,000 directories. */
    private static final String SNAPSHOTS = """
            set -e
            cd "$(mktemp -d -p "$1")"
            mkdir 0
            for i in {1..16}; do
                mkdir $i
                mfsmakesnapshot $((i-1)) $i/a
                mfsmakesnapshot $((i-1)) $i/b
            done
            while ((SECONDS < 15)); do mfsmakesnapshot 16 copy; mfsrmsnapshot copy; done
            """;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> prepared.setOnCandidates("START_TIMEOUT_MILLIS", "1000"));
    }

    @BeforeEach
    void createBacklog() throws Exception {
        cluster.lab().freeze(standby, ProcessSelector.MFSMASTER);
        Path script = Files.writeString(directory.resolve("snapshots"), SNAPSHOTS);
        Path mount = cluster.lab().mount("client1");
        Commands.Result result = cluster.on("client1", "bash", script.toString(), mount.toString());
        assertThat(result.exit()).as(result.output()).isZero();
    }

    private void awaitLaggingStandby(boolean hot) throws Exception {
        cluster.awaitStatus(leader, "a standby that has all entries, but lags", status -> {
            AgentStatus.Node node = status.node(standby).orElseThrow();
            return node.hot() == hot
                    && node.lagEntries() > 0
                    && node.positionVersion()
                            == status.node(leader).orElseThrow().positionVersion();
        });
    }

    @Test
    void switchoverStopsLeaderOnlyAfterReplay() throws Exception {
        cluster.lab().thaw(standby, ProcessSelector.MFSMASTER);
        awaitLaggingStandby(true);

        Commands.Result result = cluster.mfsha(leader, "switchover");

        assertThat(result.exit()).as(result.output()).isZero();
        assertThat(replayInTakeover()).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void takeoverOutlastsStartTimeoutWhileReplayAdvances() throws Exception {
        awaitLaggingStandby(false);

        cluster.lab().powerOff(leader);
        // Only now, because a busy machine may need longer for the step above than for the replay.
        cluster.lab().thaw(standby, ProcessSelector.MFSMASTER);

        assertThat(replayInTakeover()).isGreaterThan(Duration.ofSeconds(1));
        assertThat(cluster.log(standby)).doesNotContain("takeover failed");
    }

    private Duration replayInTakeover() throws Exception {
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        return Duration.of(
                cluster.lab().takeoverSince(epoch).orElseThrow().phaseMicros().get("open-gate-to-listening"),
                ChronoUnit.MICROS);
    }
}
