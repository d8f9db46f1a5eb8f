package org.mfsha.agent.admin.mounts;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.agent.control.Api.Mount;

/**
 * Decides which mounts of this host have ended, and is the content of {@code DATA_PATH/local-mounts}. Immutable.
 *
 * <p>Only a reboot ends a mount here. If mfsmount alone is killed, the programs that have taken its locks keep running.
 *
 * @param bootId the boot in which the current mounts were seen
 * @param current the mounts of that boot whose sessions may still exist
 * @param former the mounts of earlier boots whose sessions may still exist
 */
record MountLedger(String bootId, List<Mount> current, List<Mount> former) {
    /** The limit of each list, so that it fits into one request. Further mounts need {@code mfsha evict}. */
    static final int MAX_MOUNTS = 100;

    MountLedger {
        current = current.stream().distinct().limit(MAX_MOUNTS).toList();
        former = former.stream().distinct().limit(MAX_MOUNTS).toList();
    }

    static MountLedger empty(String bootId) {
        return new MountLedger(bootId, List.of(), List.of());
    }

    /** Returns the ledger for an agent that starts in the given boot. */
    MountLedger inBoot(String runningBootId) {
        return runningBootId.equals(bootId)
                ? this
                : new MountLedger(
                        runningBootId,
                        List.of(),
                        Stream.concat(current.stream(), former.stream()).toList());
    }

    /** Replaces the current mounts. A former mount among them has been given the same session after a rollback. */
    MountLedger withCurrent(List<Mount> mounts) {
        return new MountLedger(
                bootId,
                mounts,
                former.stream().filter(mount -> !mounts.contains(mount)).toList());
    }

    /** Forgets the former mounts, except for the given ones. */
    MountLedger retainFormer(Collection<Mount> remaining) {
        return new MountLedger(
                bootId, current, former.stream().filter(remaining::contains).toList());
    }
}
