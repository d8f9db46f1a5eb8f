package org.mfsha.agent.operations.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.operations.settings.ConfigRollout.Observation;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;

/** The operator runs {@code mfsha apply} on m1. The quorum is two of m1, m2 and w1. */
final class ConfigRolloutTest {
    private static final long OLD = 1;
    private static final long NEW = 2;
    private static final Node M1 = new Node("m1", Addresses.parse("10.0.0.1"), NodeKind.CANDIDATE);
    private static final Node M2 = new Node("m2", Addresses.parse("10.0.0.2"), NodeKind.CANDIDATE);
    private static final Node W1 = new Node("w1", Addresses.parse("10.0.0.3"), NodeKind.WITNESS);
    private static final Node R1 = new Node("r1", Addresses.parse("10.0.0.4"), NodeKind.REMOTE);

    private final Map<String, HealthReport> reports = new HashMap<>();
    private ClusterConfig nodes = new ClusterConfig(M1, List.of(M1, M2, W1, R1), 9430, ElectionMode.MAJORITY, 0);
    private Set<String> voting = Set.of("m1", "m2", "w1");
    private SharedConfig config = config(NEW, SettingsFile.EXPORTS, "10.0.0.0/8 / ro");

    private static SharedConfig config(long version, SettingsFile file, String text) {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (SettingsFile each : SettingsFile.values()) {
            texts.put(each, each == file ? text : "");
        }
        return new SharedConfig(version, texts);
    }

    private ConfigRollout plan(String... reporting) throws IOException {
        return plan(Set.of(reporting), Set.of(reporting));
    }

    private ConfigRollout plan(Set<String> reporting, Set<String> reachable) throws IOException {
        return ConfigRollout.plan(nodes, reporting, reachable, voting, config(OLD, SettingsFile.MASTER, ""), config);
    }

    private void report(long persisted, long installed, String... names) {
        for (String name : names) {
            reports.put(name, new HealthReport(persisted, installed, 0, 0, List.of(), List.of(), Optional.empty(), 1));
        }
    }

    private Observation ledBy(String leader) {
        return new Observation(reports, Optional.of(leader), NEW);
    }

    @Test
    void refusesWithoutQuorumEvenIfRemoteStandbyIsReachable() {
        assertThatThrownBy(() -> plan("m1", "r1")).hasMessageContainingAll("nothing was changed", "only 1 of 3");
    }

    @Test
    void refusesIfQuorumDependsOnNodeWithLostDisk() {
        voting = Set.of("m1", "m2");

        assertThatThrownBy(() -> plan("m1", "w1")).hasMessageContaining("only 1 of 3");
    }

    @Test
    void refusesIfReachableNodeSendsNoReport() {
        assertThatThrownBy(() -> plan(Set.of("m1", "w1"), Set.of("m2", "w1")))
                .hasMessageContaining("m2 is still starting");
    }

    @Test
    void externalElectionNeedsOnlyThisNode() throws IOException {
        nodes = new ClusterConfig(M1, List.of(M1, M2), 9430, ElectionMode.EXTERNAL, 0);
        report(NEW, NEW, "m1");

        assertThat(plan("m1").isConfirmed(ledBy("m1"))).isTrue();
    }

    @Test
    void unreachableCandidateIsAnObstacleOnlyWithExternalElection() throws IOException {
        plan("m1", "w1").requireNoUninformedCandidate();
        nodes = new ClusterConfig(M1, List.of(M1, M2), 9430, ElectionMode.EXTERNAL, 0);
        plan("m1", "m2").requireNoUninformedCandidate();

        assertThatThrownBy(() -> plan("m1").requireNoUninformedCandidate())
                .hasMessageContainingAll("nothing was changed", "m2 cannot be reached", "--force");
    }

    @Test
    void validatesOnThisNodeEvenIfItsOwnReportIsLate() throws IOException {
        assertThat(plan("m2", "w1").recipients()).containsExactly(M1, M2, W1);
    }

    @Test
    void sendsFilesToReachablePeersThatHaveReplica() throws IOException {
        assertThat(plan("m1", "m2", "w1", "r1").pushTargets()).containsExactly(M2, R1);
        assertThat(plan("m1", "w1").pushTargets()).isEmpty();
    }

    @Test
    void isConfirmedOnlyWhenQuorumOfVotersHasPersistedTheVersion() throws IOException {
        ConfigRollout rollout = plan("m1", "w1", "r1");
        report(NEW, NEW, "m1", "r1", "removed");
        report(OLD, NEW, "w1");
        assertThat(rollout.isConfirmed(ledBy("m1"))).isFalse();

        report(NEW, NEW, "w1");
        assertThat(rollout.isConfirmed(ledBy("m1"))).isTrue();
    }

    @Test
    void isNotConfirmedWhileUnreachableLeaderMayServeOldExports() throws IOException {
        report(NEW, NEW, "m1", "w1");

        assertThat(plan("m1", "w1").isConfirmed(ledBy("m2"))).isFalse();
    }

    @Test
    void isNotConfirmedIfRecipientHasDisappeared() throws IOException {
        report(NEW, NEW, "m1", "w1");

        assertThat(plan("m1", "m2", "w1").isConfirmed(ledBy("m1"))).isFalse();
    }

    @Test
    void failsIfReturnedNodeKnowsOnlyTheVersionNumber() throws IOException {
        ConfigRollout rollout = plan("m1", "w1");
        report(NEW, NEW, "m1", "w1");
        report(NEW, OLD, "m2");

        assertThatThrownBy(() -> rollout.conclude(ledBy("m1")))
                .hasMessageContainingAll("a takeover may still use the previous one", "m2: NOT APPLIED");
    }

    @Test
    void failsIfConcurrentConfigurationHasWon() throws IOException {
        ConfigRollout rollout = plan("m1", "w1");
        report(NEW + 1, NEW + 1, "m1", "w1");

        assertThatThrownBy(() -> rollout.conclude(new Observation(reports, Optional.of("m1"), NEW + 1)))
                .hasMessageContaining("superseded");
    }

    @Test
    void reportsChangedFilesAndStateOfEachNode() throws IOException {
        report(NEW, NEW, "m1", "m2", "w1");

        assertThat(plan("m1", "m2", "w1").conclude(ledBy("m2")).lines())
                .containsExactly(
                        "Applied " + config + "; changed: mfsexports.cfg",
                        "m1: stored; takes effect from the first request after a takeover",
                        "m2: reloaded by the serving mfsmaster",
                        "w1: stored",
                        "r1: unreachable; it fetches the configuration when it returns");
    }

    @Test
    void warnsOfChangedReplayWhetherOrNotItSucceeds() throws IOException {
        config = config(NEW, SettingsFile.MASTER, "KEEP_EMPTY_FILES_IN_TRASH = 1\n");
        ConfigRollout rollout = plan("m1", "w1");
        String warning = "Rebuild each standby";

        assertThat(rollout.describeLocalFailure("disk full"))
                .contains("may be in effect on other nodes", "disk full", warning);
        assertThatThrownBy(() -> rollout.conclude(ledBy("m1"))).hasMessageContaining(warning);
        report(NEW, NEW, "m1", "w1");
        assertThat(rollout.conclude(ledBy("m1"))).contains("Applied", warning);
    }
}
