package org.mfsha.agent.admin.operations;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.rpc.Operation;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.storage.RejectedEntries;

/**
 * Implements {@code mfsha skip-entry}.
 *
 * @param entries empty on a witness
 */
public record SkipEntryOperation(Optional<RejectedEntries> entries) implements Operation {
    @Override
    public Object run(Map<String, Object> arguments) throws OperationException {
        RejectedEntries rejected = entries.orElseThrow(() -> new OperationException("a witness has no changelog"));
        try {
            long version = Long.parseLong(RoutedOperation.stringArgument(arguments, "version"));
            return rejected.skip(version).describe() + ". It is skipped from now on, and the standby is being rebuilt.";
        } catch (IOException | NumberFormatException e) {
            throw new OperationException("nothing was skipped: " + e.getMessage());
        }
    }
}
