package org.mfsha.agent.master;

import java.util.Optional;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Checks whether this node's mfsmaster version is compatible with the leader's. An older mfsmaster cannot read the
 * metadata that the leader saves ("metadata in file have been stored by newer version of MFS", metadata.c), nor all of
 * the leader's changelog entries. A newer mfsmaster reads everything that an older one wrote, so the standbys are
 * upgraded first. A version is empty if it is unknown.
 *
 * @param installed the version of the installed binary
 * @param running the version of the standby's process; empty if no standby is running
 * @param leader the version of the leader's mfsmaster
 */
public record MasterVersions(
        Optional<MooseVersion> installed, Optional<MooseVersion> running, Optional<MooseVersion> leader) {

    /** Parses the three versions from the output of {@code mfsmaster -v}. */
    public static MasterVersions parse(String installed, String running, Optional<String> leader) {
        return new MasterVersions(
                MooseVersion.parse(installed), MooseVersion.parse(running), leader.flatMap(MooseVersion::parse));
    }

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
                && !installed.equals(running)
                && installedTooOldReason().isEmpty();
    }

    private Optional<String> tooOldReason(String subject, Optional<MooseVersion> local) {
        return local.flatMap(version -> leader.filter(newer -> version.compareTo(newer) < 0)
                .map(newer -> subject + version + " is older than the leader's " + newer + "; install MooseFS " + newer
                        + " on that node"));
    }
}
