package org.mfsha.node.status;

import java.util.List;

/**
 * The result of {@code mfsha evict}, which {@code --json} prints. Immutable.
 *
 * @param host the name or address that the operator has given
 * @param addresses the host's dotted IPv4 addresses
 * @param signsOfLife the observations for which the eviction is refused, as text for people; empty if there is none
 * @param mounts the mounts to be removed. If the eviction is refused, only those that are not connected
 * @param evicted whether their sessions have been removed
 */
public record Eviction(
        String host, List<String> addresses, List<String> signsOfLife, List<Mount> mounts, boolean evicted) {
    /** Copies the lists. */
    public Eviction {
        addresses = List.copyOf(addresses);
        signsOfLife = List.copyOf(signsOfLife);
        mounts = List.copyOf(mounts);
    }

    /**
     * A mount of that host. Its paths are exact, so they can contain control characters.
     *
     * @param session the ID of its session in mfsmaster
     * @param lockedFiles the paths of the files on which it holds a {@code flock} or a POSIX lock, from the root of the
     *     file system
     * @param complete false if it may have locked further files, because there were too many to list
     */
    public record Mount(long session, String address, String mountPoint, List<String> lockedFiles, boolean complete) {
        /** Copies the list. */
        public Mount {
            lockedFiles = List.copyOf(lockedFiles);
        }
    }
}
