package org.mfsha.agent.operations;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.workers.Failures;

/** Implements {@code mfsha rotate-key finish}: drops this node's old key, but only if no member still needs it. */
public final class FinishKeyRotationOperation implements Operation<Api.Empty, Outcome> {
    /** A node that has just added the key reports it with its next heartbeat. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(3);

    private final Supplier<Config> config;
    private final KeyRing ring;

    public FinishKeyRotationOperation(Supplier<Config> config, KeyRing ring) {
        this.config = config;
        this.ring = ring;
    }

    @Override
    public synchronized Outcome run(Api.Empty request, Caller caller) throws OperationException, InterruptedException {
        try {
            Path file = config.get().local().keyFile();
            ClusterKey newest = KeyFile.read(file).getFirst();
            List<String> peers =
                    config.get().cluster().peers().stream().map(Node::name).toList();
            List<String> lacking = ring.awaitPeers(peers, newest, REPORT_TIMEOUT);
            if (!lacking.isEmpty()) {
                throw new OperationException("nothing was changed: " + String.join(", ", lacking)
                        + " did not report the key " + newest.fingerprint()
                        + ". Run `mfsha rotate-key start` there, or remove a lost node with `mfsha member remove`");
            }
            KeyFile.dropOldKey(file);
            ring.replace(List.of(newest));
            return Outcome.of("this node accepts only the key " + newest.fingerprint());
        } catch (KeyException e) {
            throw new OperationException(Failures.message(e));
        }
    }
}
