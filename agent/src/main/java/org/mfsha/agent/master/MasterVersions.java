package org.mfsha.agent.master;

import java.util.Optional;
import org.mfsha.moosefs.wire.MasterRelease;

/**
 * Decides whether this node's mfsmaster may follow the leader's, and take over from it. A newer mfsmaster always may.
 * An older one needs two kinds of evidence: it {@linkplain MasterRelease#canLoadMetadataOf has the same metadata
 * format}, and it has rejected none of the leader's changelog entries. mfsmaster exits at an entry that it does not
 * understand (restore.c, restore_line, 4.59.2), so it cannot serve without having replayed them all. A release is empty
 * if it is unknown.
 *
 * @param installed the release of the installed binary
 * @param running the release of the standby's process; empty if no standby is running
 * @param leader the release of the leader's mfsmaster
 * @param rejected whether the most recent standby has rejected an entry that is not skipped
 */
public record MasterVersions(
        Optional<MasterRelease> installed,
        Optional<MasterRelease> running,
        Optional<MasterRelease> leader,
        boolean rejected) {
    /** Returns an explanation if the installed binary is too old to start a standby. */
    public Optional<String> installedTooOldReason() {
        return tooOldReason("the installed mfsmaster ", installed);
    }

    /** Returns an explanation if the running standby's mfsmaster is too old to take over. */
    public Optional<String> runningTooOldReason() {
        return tooOldReason("the running mfsmaster ", running);
    }

    /** Returns whether a different version that can run a standby was installed after the standby's process started. */
    public boolean isReplaced() {
        return running.isPresent()
                && installed.isPresent()
                && !installed.get().version().equals(running.get().version())
                && installedTooOldReason().isEmpty();
    }

    private Optional<String> tooOldReason(String subject, Optional<MasterRelease> release) {
        if (release.isEmpty() || leader.isEmpty()) {
            return Optional.empty();
        }
        MasterRelease local = release.get();
        MasterRelease newer = leader.get();
        if (local.version().compareTo(newer.version()) >= 0 || (local.canLoadMetadataOf(newer) && !rejected)) {
            return Optional.empty();
        }
        return Optional.of(subject + local.version() + " is older than the leader's " + newer.version() + ", and "
                + (rejected ? "has rejected its changes" : "is not known to read its metadata")
                + "; install MooseFS " + newer.version() + " on that node");
    }
}
