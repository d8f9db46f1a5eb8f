package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.Views;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.storage.Dissolution;

/** m1 dissolves the cluster, and this node is another candidate. */
final class DissolveOperationTest {
    private final CurrentView view = new CurrentView(Views.idle(ReplicaStatus.EMPTY));

    @TempDir
    private Path data;

    @BeforeEach
    void dissolve() throws Exception {
        new Dissolution(data).recordLastLeader(1);
        assertThat(request("m1", true)).contains("m1 has dissolved the cluster");
    }

    /** Loads the state for each request, as after a restart. */
    private String request(String origin, boolean dissolved) throws IOException, OperationException {
        return new DissolveOperation(new Dissolution(data), new CoreClient(new EventQueue(), view))
                .run(Api.SetMaintenance.ofDissolution("m2", dissolved, "root"), Caller.LOCAL.onNode(origin))
                .message();
    }

    @Test
    void onlyTheNodeThatDissolvedTheClusterCanUndoItWhileThereIsNoLeader() throws Exception {
        assertThatThrownBy(() -> request("m2", false)).hasMessageContaining("may be serving on m1");
        assertThat(new Dissolution(data).blocker()).isPresent();

        request("m1", false);
        assertThat(new Dissolution(data).blocker()).isEmpty();
    }

    /** m1 was lost before it had dissolved m3, which then took over. */
    @Test
    void laterLeaderCanUndoIt() throws Exception {
        view.set(Views.following("m3", ReplicaStatus.EMPTY));

        request("m3", false);
        assertThat(new Dissolution(data).blocker()).isEmpty();
    }

    @Test
    void dissolvedNodeCannotCompleteItsOwnEarlierLeave() throws Exception {
        assertThat(new Dissolution(data).lastLeaderEpoch()).isEmpty();
    }
}
