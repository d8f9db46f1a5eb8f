package org.mfsha.agent.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.agent.leader.tasks.RetryUntilDone;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.testing.Await;

@Timeout(60)
final class ClientBlockerTest {
    private final AtomicBoolean firewallBusy = new AtomicBoolean(true);
    private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    private final RetryUntilDone retries = new RetryUntilDone(new CountDownLatch(1));
    private final ClientBlocker blocker = new ClientBlocker(() -> calls.add("blocked"), this::unblock, retries);

    private void unblock() throws IOException {
        boolean refused = firewallBusy.get();
        calls.add(refused ? "refused" : "unblocked");
        if (refused) {
            throw new IOException("the firewall is busy");
        }
    }

    private String next() throws InterruptedException {
        return calls.poll(30, TimeUnit.SECONDS);
    }

    @Test
    void retriesUnblockUntilFirewallAcceptsIt() throws Exception {
        blocker.unblock();
        assertThat(next()).isEqualTo("refused");
        assertThat(next()).isEqualTo("refused");
        firewallBusy.set(false);

        Await.until("the clients to be unblocked", () -> calls.contains("unblocked"));
    }

    @Test
    void blockCancelsPendingUnblockRetry() throws Exception {
        blocker.unblock();
        assertThat(next()).isEqualTo("refused");
        Await.until("the failure to be reported", () -> !retries.problems().isEmpty());
        assertThat(retries.problems()).map(Problem::id).containsExactly(ProblemId.CLIENTS_BLOCKED);
        blocker.block();
        firewallBusy.set(false);

        Await.until("the last retry to finish", () -> retries.problems().isEmpty());
        assertThat(calls).endsWith("blocked").doesNotContain("unblocked");
    }
}
