package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.messages.PeerMessage.VoterReport;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.ProblemId;

/** Tests how a voter without promises distinguishes a new cluster from the loss of its own disk. */
final class VoterTableTest {
    private static final VoterState BLANK = new VoterState(0, new Lineage(List.of()));
    private static final VoterState PROMISED = new VoterState(1, new Lineage(List.of()));

    private final ClusterConfig cluster =
            new ClusterConfig(node(1), List.of(node(1), node(2), node(3)), 9430, ElectionMode.MAJORITY, 1_200);
    private final VoterTable table = new VoterTable();

    private static Node node(int number) {
        return new Node("m" + number, Addresses.parse("127.0.0." + number), NodeKind.CANDIDATE);
    }

    @Test
    void clusterIsNewOnlyWhenAllOtherVotersSaySo() {
        table.accept("m2", new VoterReport(false, false));
        assertThat(table.isNew(cluster)).isFalse();
        assertThat(table.problems(cluster, BLANK)).asString().contains("empty voter state");

        table.accept("m2", new VoterReport(false, false));
        table.accept("m3", new VoterReport(false, false));
        assertThat(table.problems(cluster, BLANK)).isEmpty();
    }

    @Test
    void incompleteStandbyPresumesNoOpens() {
        var health = new HealthTable();
        assertThat(health.allCandidatesPresumeOpens(cluster)).isTrue();

        var incomplete = ProblemId.STANDBY_TRACKING_INCOMPLETE.problem("m3", "too many open files", "");
        PeerStatuses.report(health, "m3", incomplete);
        assertThat(health.allCandidatesPresumeOpens(cluster)).isFalse();
    }

    @Test
    void blankVoterOfEstablishedClusterHasLostItsDisk() {
        table.accept("m2", new VoterReport(true, false));

        assertThat(table.problems(cluster, BLANK)).asString().contains("m1 has lost its voter state");
        assertThat(table.problems(cluster, PROMISED)).isEmpty();
    }

    @Test
    void reportsPeerThatHasLostItsDisk() {
        table.accept("m3", new VoterReport(false, true));

        assertThat(table.problems(cluster, PROMISED)).asString().contains("m3 has lost its voter state");
    }

    @Test
    void twoBlankVotersDoNotCountWhileTheThirdIsUnreachable() {
        table.accept("m2", new VoterReport(false, false));
        assertThat(cluster.nodes()).noneMatch(node -> table.counts(node, cluster, BLANK));

        table.accept("m2", new VoterReport(false, false));
        table.accept("m3", new VoterReport(false, false));
        assertThat(cluster.nodes()).allMatch(node -> table.counts(node, cluster, BLANK));
    }
}
