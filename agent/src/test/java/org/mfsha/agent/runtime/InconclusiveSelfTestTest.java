package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.runtime.CandidateFixture.Settings;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.node.testing.Await;

/** Tests a standby that has loaded the interposer, although its self-test had no result. */
final class InconclusiveSelfTestTest {
    @TempDir
    private Path root;

    @Test
    void standbyTakesOverOnlyAfterTheSelfTestHasPassed() throws Exception {
        try (var node = new CandidateFixture(root, Settings.DEFAULT, fake -> fake.selfTestIsConclusive = false)) {
            FakeGuard first = node.guard;
            assertThat(node.replica.status().hot()).isFalse();
            node.execute(new Action.StartServing(CandidateFixture.elected(2), CandidateFixture.inHours(1), false));
            assertThat(node.nextEvent())
                    .isInstanceOf(Event.MasterFailed.class)
                    .asString()
                    .contains("self-test has not passed");

            node.selfTestIsConclusive = true;

            Await.until("a hot standby", () -> node.replica.status().hot());
            assertThat(node.guard).isSameAs(first);
        }
    }
}
