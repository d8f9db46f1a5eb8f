package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.storage.RejectedEntries;

/** Implements {@code mfsha skip-entry}. */
public record SkipEntryOperation(RejectedEntries rejected) implements Operation<Api.SkipEntry, Outcome> {
    @Override
    public Outcome run(Api.SkipEntry request, Caller caller) throws OperationException {
        try {
            return Outcome.of(rejected.skip(request.version()).describe()
                    + ". It is skipped from now on, and the standby is being rebuilt.");
        } catch (IOException e) {
            throw new OperationException("nothing was skipped: " + e.getMessage());
        }
    }

    /**
     * Skips the entry that blocks the standby. If the standby is still loading, waits up to five seconds for it to
     * reject an entry.
     */
    public Api.SkipState skipNext(Api.Empty request, Caller caller) throws OperationException, InterruptedException {
        Optional<RejectedEntry> entry;
        entry = rejected.awaitBlocking(Duration.ofSeconds(5));
        return new Api.SkipState(
                entry.isPresent()
                        ? Optional.of(run(new Api.SkipEntry(entry.get().version()), caller)
                                .message())
                        : Optional.empty(),
                rejected.isUnresolved());
    }
}
