package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.monitoring.ReportedState;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.status.Role;
import org.mfsha.node.storage.Maintenance;

class HeartbeatBuilderTest {
    @TempDir
    private Path directory;

    private NodeKind kind = NodeKind.CANDIDATE;
    private Optional<String> dissolved = Optional.empty();

    @Test
    void reportsStandbyAsHotOnlyWhenItIsInInSyncSet() throws IOException {
        var before = buildHeartbeat(inSync("other"));
        assertThat(before.status().hot()).isFalse();
        assertThat(before.notReadyReason())
                .contains("may be missing changelog entries")
                .endsWith("other");

        var after = buildHeartbeat(inSync("other", Views.SELF.name()));
        assertThat(after.status().hot()).isTrue();
        assertThat(after.notReadyReason()).isEmpty();
    }

    @Test
    void neverReportsRemoteStandbyAsHot() throws IOException {
        kind = NodeKind.REMOTE;

        assertThat(buildHeartbeat(InSyncSet.UNKNOWN).status())
                .returns(Role.REMOTE, PeerStatus::role)
                .returns(false, PeerStatus::hot);
        assertThat(buildHeartbeat(inSync("other")).notReadyReason()).isEmpty();
    }

    @Test
    void standbyIsNotShownAsHotBeforeItHasCaughtUpWithItsLeader() throws IOException {
        var behind = new ReplicaStatus(Position.NONE, 1, true, false);

        assertThat(buildHeartbeat(Views.following("other", behind)).status())
                .returns(false, PeerStatus::hot)
                .returns("catching-up", PeerStatus::notReadyId);
        assertThat(buildHeartbeat(Views.idle(behind)).status().hot()).isTrue();
    }

    /** The status then does not count the cluster as redundant. */
    @Test
    void standbyWhoseLogIsInDoubtIsNotShownAsHot() throws IOException {
        var intact = new ReplicaStatus(Position.NONE, 1, true, true);
        ReplicaStatus damaged = intact.withDoubt(Optional.of(ReplicaStatus.Doubt.ENTRIES_LOST));

        assertThat(buildHeartbeat(Views.following("other", intact)).status().hot())
                .isTrue();
        assertThat(buildHeartbeat(Views.following("other", damaged)).status().hot())
                .isFalse();
    }

    /** The status would advise to end the maintenance if a node reported that role. */
    @Test
    void dissolutionReplacesEveryOtherReasonAndItsRemedy() throws IOException {
        Maintenance.open(directory.resolve("maintenance"), Views.SELF.name()).enable("root@m1");
        dissolved = Optional.of("the cluster was dissolved");

        assertThat(buildHeartbeat(inSync("other")).status())
                .returns(Role.STANDBY, PeerStatus::role)
                .returns(false, PeerStatus::hot)
                .returns("dissolved", PeerStatus::notReadyId);
        assertThat(buildHeartbeat(inSync("other")).notReadyReason()).isEqualTo("the cluster was dissolved");
    }

    private ReportedState buildHeartbeat(InSyncSet inSync) throws IOException {
        return buildHeartbeat(Views.following("other", inSync));
    }

    private ReportedState buildHeartbeat(Coordinator.View view) throws IOException {
        return new HeartbeatBuilder(
                        new CurrentView(view),
                        Views.SELF.name(),
                        MasterPorts.DEFAULT,
                        () -> kind,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(Maintenance.open(directory.resolve("maintenance"), Views.SELF.name())),
                        () -> dissolved)
                .build();
    }

    private static InSyncSet inSync(String... nodes) {
        return new InSyncSet(
                1, 1, Position.NONE, List.of(nodes).stream().map(NodeId::new).toList());
    }
}
