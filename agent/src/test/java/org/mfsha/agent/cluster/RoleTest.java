package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.node.status.Role;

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
        assertThat(Role.of(Views.leading(stage), NodeKind.CANDIDATE, false).label())
                .isEqualTo(label);
    }

    @Test
    void nonCandidateIsWitness() {
        assertThat(Role.of(Views.idle(ReplicaStatus.EMPTY), NodeKind.WITNESS, false))
                .isEqualTo(Role.WITNESS);
        assertThat(Role.of(Views.following("other"), NodeKind.WITNESS, false)).isEqualTo(Role.WITNESS);
    }

    @Test
    void hotCandidateIsStandbyWithOrWithoutLeader() {
        assertThat(Role.of(Views.idle(Views.HOT), NodeKind.CANDIDATE, false)).isEqualTo(Role.STANDBY);
        assertThat(Role.of(Views.following("other"), NodeKind.CANDIDATE, false)).isEqualTo(Role.STANDBY);
    }

    @Test
    void candidateWithoutHotStandbyIsRebuilding() {
        assertThat(Role.of(Views.idle(ReplicaStatus.EMPTY), NodeKind.CANDIDATE, false))
                .isEqualTo(Role.REBUILDING);
    }

    @Test
    void loadedCandidateIsStandbyAlthoughItCannotTakeOver() {
        assertThat(Role.of(Views.idle(ReplicaStatus.EMPTY), NodeKind.CANDIDATE, true))
                .isEqualTo(Role.STANDBY);
    }

    @Test
    void campaigningCandidateIsPreparing() {
        assertThat(Role.of(Views.campaigning("CatchUp"), NodeKind.CANDIDATE, false))
                .isEqualTo(Role.PREPARING);
    }
}
