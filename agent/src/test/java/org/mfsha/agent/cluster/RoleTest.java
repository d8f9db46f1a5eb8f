package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.protocol.ReplicaStatus;

final class RoleTest {
    @ParameterizedTest
    @CsvSource({
        "ELECTED, preparing",
        "STARTING, preparing",
        "SERVING, leader",
        "SUSPENDED, suspended",
        "SWITCHING_OVER, leader",
        "SALVAGING, preparing"
    })
    void mapsLeaderStageToRole(LeaderStage stage, String label) {
        assertThat(Role.of(Views.leading(stage), NodeKind.CANDIDATE).label()).isEqualTo(label);
    }

    @Test
    void nonCandidateIsWitness() {
        assertThat(Role.of(Views.idle(ReplicaStatus.EMPTY), NodeKind.WITNESS)).isEqualTo(Role.WITNESS);
        assertThat(Role.of(Views.following("other"), NodeKind.WITNESS)).isEqualTo(Role.WITNESS);
    }

    @Test
    void hotCandidateIsStandbyWithOrWithoutLeader() {
        assertThat(Role.of(Views.idle(Views.HOT), NodeKind.CANDIDATE)).isEqualTo(Role.STANDBY);
        assertThat(Role.of(Views.following("other"), NodeKind.CANDIDATE)).isEqualTo(Role.STANDBY);
    }

    @Test
    void candidateWithoutHotStandbyIsRebuilding() {
        assertThat(Role.of(Views.idle(ReplicaStatus.EMPTY), NodeKind.CANDIDATE)).isEqualTo(Role.REBUILDING);
    }

    @Test
    void campaigningCandidateIsPreparing() {
        assertThat(Role.of(Views.campaigning("CatchUp"), NodeKind.CANDIDATE)).isEqualTo(Role.PREPARING);
    }
}
