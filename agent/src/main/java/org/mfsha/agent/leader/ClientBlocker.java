package org.mfsha.agent.leader;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import org.mfsha.agent.leader.tasks.RetryUntilDone;

/**
 * Blocks all clients during a switchover, and unblocks them if the switchover is cancelled. Unblocking is retried until
 * the firewall accepts it, because blocked clients hang. Thread-safe.
 */
final class ClientBlocker {
    private final RetryUntilDone.Attempt blockAction;
    private final RetryUntilDone.Attempt unblockAction;
    private final RetryUntilDone retries;

    @GuardedBy("this")
    private boolean blocked;

    ClientBlocker(RetryUntilDone.Attempt blockAction, RetryUntilDone.Attempt unblockAction, RetryUntilDone retries) {
        this.blockAction = blockAction;
        this.unblockAction = unblockAction;
        this.retries = retries;
    }

    /**
     * Blocks all clients.
     *
     * @throws IOException if clients may still be able to reach mfsmaster
     */
    synchronized void block() throws IOException {
        blocked = true;
        blockAction.run();
    }

    /** Unblocks the clients in the background and returns immediately. */
    void unblock() {
        synchronized (this) {
            blocked = false;
        }
        retries.unblockClients("could not unblock the clients", this::unblockUnlessBlockedAgain);
    }

    /** Unblocks the clients, unless a later switchover has blocked them again and depends on that. */
    private synchronized void unblockUnlessBlockedAgain() throws IOException {
        if (!blocked) {
            unblockAction.run();
        }
    }
}
