package org.mfsha.node.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Describes the data loss that a forced failover to a node would cause.
 *
 * @param node the node that would become the leader
 * @param reason the reason why the node is ineligible; the client sends this text back to accept the loss
 * @param lastChange the time of the node's last changelog entry, by the clock of the master that wrote it
 * @param mounts the mounts that the node knows, one on each line
 */
public record FailoverPreview(String node, String reason, Optional<Instant> lastChange, List<String> mounts) {
    /** Returns the warning that the operator sees before confirming the failover. */
    public String format(Instant now) {
        return node + " cannot become the leader without data loss: " + reason + ".\n"
                + describeLoss(lastChange, now)
                + ", unless a reachable node can send them.\nIf the previous leader comes back, "
                + "run `mfsha history --lost EPOCH` on it to list the lost changes.\n"
                + describeMounts(mounts);
    }

    /** Lists the mounts that the operator must stop, because the loss may exceed the reserved inode numbers. */
    static String describeMounts(List<String> mounts) {
        return "A mount that has a lost file open can OVERWRITE ANOTHER FILE if millions "
                + "of files were lost, or if it returns after more than a day."
                + " Before you continue, unmount these clients and any that were mounted later:\n  "
                + (mounts.isEmpty() ? "(this node knows of no mounts)" : String.join("\n  ", mounts));
    }

    /** Describes the changes that a node lacks, given the time of its last changelog entry. */
    static String describeLoss(Optional<Instant> lastChange, Instant now) {
        return lastChange
                .map(last -> "Its last changelog entry was written at " + last + ", "
                        + formatDuration(Duration.between(last, now)) + " ago. All later changes will be LOST")
                .orElse("All changes that it does not have will be LOST");
    }

    private static String formatDuration(Duration time) {
        if (time.toMinutes() < 2) {
            return Math.max(0, time.toSeconds()) + " s";
        }
        return time.toHours() < 2
                ? time.toMinutes() + " min"
                : time.toDays() < 2 ? time.toHours() + " hours" : time.toDays() + " days";
    }
}
