package org.mfsha.agent.admin.operations;

import java.io.IOException;
import org.mfsha.agent.cluster.rpc.Api;
import org.mfsha.agent.cluster.rpc.Caller;
import org.mfsha.agent.cluster.rpc.Operation;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.storage.RejectedEntries;

/** Implements {@code mfsha skip-entry}. */
public record SkipEntryOperation(RejectedEntries rejected) implements Operation<Api.SkipEntry, String> {
    @Override
    public String run(Api.SkipEntry request, Caller caller) throws OperationException {
        try {
            return rejected.skip(request.version()).describe()
                    + ". It is skipped from now on, and the standby is being rebuilt.";
        } catch (IOException e) {
            throw new OperationException("nothing was skipped: " + e.getMessage());
        }
    }
}
