package org.mfsha.agent.standby.stream;

import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Lineage.Relation;
import org.mfsha.core.history.Position;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;

/**
 * Fetches the changelog entries that a campaigning node's standby lacks from a node that has them.
 *
 * @param observer gets each of these entries
 */
public record TailFetch(LogFetchClient client, NodeId from, Position upTo, Consumer<ChangelogEntry> observer) {
    /**
     * Appends entries until the standby reaches the target position or the fetch is abandoned.
     *
     * @throws IOException if the other node does not have the entries, or if they do not continue the standby's log
     */
    public void applyTo(Standby standby, BooleanSupplier isStillNeeded) throws IOException {
        while (isStillNeeded.getAsBoolean() && standby.position().isBehind(upTo)) {
            long next = standby.nextVersion();
            append(standby, client.fetch(from, next), next);
        }
    }

    /** Appends the entries of a reply up to the target position. Beyond it, the other node's log may have diverged. */
    private void append(Standby standby, LogFetchClient.LogFetchReply reply, long requestedVersion) throws IOException {
        if (!(reply.lineage().relationOf(standby.position()) instanceof Relation.Prefix)) {
            throw new IOException("the log of " + from + " has diverged from this node's log");
        }
        for (ChangelogEntry line : reply.lines()) {
            if (line.version() >= upTo.version()) {
                break;
            }
            switch (standby.append(line)) {
                case ChangelogFile.AppendResult.Gap _, ChangelogFile.AppendResult.Diverged _ ->
                    throw new IOException("changelog entry " + line.version() + " from " + from
                            + " does not continue this node's log");
                default -> observer.accept(line);
            }
        }
        Lineage fetched = reply.lineage().fetchedUpTo(upTo);
        if (RollbackVersion.follows(standby.position(), fetched)) {
            // In the later epoch, the standby would be eligible, and its takeover would discard the rollback.
            throw new IOException(from + " has rolled the metadata back, so no entries lead to its version");
        }
        boolean entered = fetched.epoch() > standby.lineage().epoch();
        if (entered) {
            standby.enterEpoch(fetched);
        }
        // An empty reply is not an error if the replication stream has appended entries in the meantime.
        if (standby.nextVersion() == requestedVersion && !entered) {
            throw new IOException(from + " has no changelog entries starting at version " + requestedVersion);
        }
    }
}
