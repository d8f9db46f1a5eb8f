package org.mfsha.node.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.core.history.Position;

/**
 * Describes the consequences of forcing a new cluster on a node.
 *
 * @param node the node that would become the only member
 * @param position its log position; the client sends it back to confirm the command
 * @param lastChange the time of its last changelog entry, by the clock of the master that wrote it
 * @param excluded the other members
 * @param virtualIps the addresses at which the node would serve
 * @param strict whether SYNCHRONOUS is strict, which blocks the clients of a cluster without a standby
 * @param configChanges the differences between the node's files, which the new cluster uses, and its active
 *     configuration
 * @param mounts the mounts that the node knows, one on each line
 */
public record NewClusterPreview(
        String node,
        Position position,
        Optional<Instant> lastChange,
        List<String> excluded,
        List<String> virtualIps,
        boolean strict,
        List<String> configChanges,
        List<String> mounts) {

    /** Returns the warning that the operator sees before confirming the command. */
    public String format(Instant now) {
        return node + " will serve at " + String.join(", ", virtualIps) + " as the only member of a new cluster.\n"
                + "- It continues from log position " + position + ". " + FailoverPreview.describeLoss(lastChange, now)
                + ".\n- Files whose chunks are only on lost chunkservers will be unreadable, "
                + "and files that were written since then may need mfsfilerepair.\n"
                + "- " + String.join(", ", excluded) + " will be excluded permanently, and stop serving as soon as one"
                + " of them can reach " + node + ".\n"
                + "- If they are still serving now, there will be TWO MASTERS until then, and the changes that they"
                + " accept will be LOST."
                + "\n- It uses this host's configuration files."
                + configChanges.stream().map(change -> "\n  " + change).collect(Collectors.joining())
                + (strict ? "\n- Clients will be blocked until you set SYNCHRONOUS = on and run `mfsha reload`." : "")
                + "\n- " + FailoverPreview.describeMounts(mounts);
    }
}
