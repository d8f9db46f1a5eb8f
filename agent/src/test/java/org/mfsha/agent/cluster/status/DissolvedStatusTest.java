package org.mfsha.agent.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.rpc.Api;

final class DissolvedStatusTest {
    @Test
    void olderCommandsGetTheReasonWithoutTheIdThatTheyWouldReject() {
        Map<String, Object> members =
                RecordJson.toMap(StatusExamples.of("m2", Optional.empty(), "the reason", 2, List.of(), List.of()));
        members.put("noLeaderId", "dissolved");
        Status status = RecordJson.read(Status.class, members);

        assertThat(status.forRelease(Api.THIS_RELEASE.release()).noLeaderId()).contains(NoLeaderId.DISSOLVED);
        assertThat(status.forRelease(Optional.of("0.2.0")))
                .returns(Optional.empty(), Status::noLeaderId)
                .returns(Optional.of("the reason"), Status::noLeaderReason);
    }
}
