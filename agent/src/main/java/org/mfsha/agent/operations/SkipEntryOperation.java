package org.mfsha.agent.operations;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.control.Verb;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.store.RejectedEntries;

/**
 * Implements {@code mfsha skip-entry}.
 *
 * @param entries empty on a witness
 */
public record SkipEntryOperation(Optional<RejectedEntries> entries) implements Verb {
    @Override
    public Object run(Map<String, Object> arguments) throws VerbException {
        RejectedEntries own = entries.orElseThrow(() -> new VerbException("a witness has no changelog"));
        try {
            long version = Long.parseLong(ClusterVerb.text(arguments, "version"));
            return own.skip(version).describe() + ". It is skipped from now on, and the standby is being rebuilt.";
        } catch (IOException | NumberFormatException e) {
            throw new VerbException("nothing was skipped: " + e.getMessage());
        }
    }
}
