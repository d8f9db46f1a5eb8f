package org.mfsha.moosefs.takeover.replay;

import org.mfsha.moosefs.files.ChangelogEntry;

/**
 * A changelog entry that mfsmaster has refused to replay.
 *
 * @param version its metadata version
 * @param head its timestamp and operation, such as {@code 1798282800|FLOCK}; empty if mfsmaster did not report them.
 *     The arguments are omitted because they contain file names, and status is unauthenticated
 * @param reason mfsmaster's error, such as {@code error: 32 (Data mismatch)}
 */
public record RejectedEntry(long version, String head, String reason) {
    /** Returns whether this is the given entry, as opposed to an entry with the same version in a diverged history. */
    public boolean matches(ChangelogEntry entry) {
        return entry.version() == version && entry.text().startsWith(head);
    }

    /**
     * Returns whether the entry had no effect on the leader either. mfsmaster logs the end of a write before it finds
     * that the chunk has been deleted (filesystem.c, fs_writeend, 3.0.117 to 4.59.2; error 13 is MFS_ERROR_NOCHUNK).
     */
    public boolean hadNoEffect() {
        return head.endsWith("|UNLOCK") && reason.startsWith("error: 13 ");
    }

    /** Returns a copy whose reason also names the client that has caused the entry. */
    public RejectedEntry causedBy(String client) {
        return new RejectedEntry(version, head, reason + "; client " + client);
    }

    /** Returns a one-line description for status output and logs. */
    public String describe() {
        String operation = head.substring(head.indexOf('|') + 1);
        return "mfsmaster cannot replay changelog entry " + version + " (" + (head.isEmpty() ? "" : operation + ", ")
                + reason + ")";
    }
}
