package org.mfsha.agent.operations.mounts;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api.Mount;

/**
 * Decides which mounts of this host have ended, and is the content of {@code DATA_PATH/local-mounts}. Immutable.
 *
 * <p>Only a reboot ends a mount here. If mfsmount alone is killed, the programs that have taken its locks keep running.
 * A clone of this host also has another boot ID, so the ledger is valid only for the node that has written it.
 *
 * @param bootId the boot in which the current mounts were seen
 * @param current the mounts of that boot whose sessions may still exist
 * @param former the mounts of earlier boots whose sessions may still exist
 * @param node the name of the node; empty in a file from release 0.7.0
 */
record MountLedger(String bootId, List<Mount> current, List<Mount> former, Optional<String> node) {
    /** The limit of each list, so that it fits into one request. Further mounts need {@code mfsha evict}. */
    static final int MAX_MOUNTS = 100;

    MountLedger {
        current = current.stream().distinct().limit(MAX_MOUNTS).toList();
        former = former.stream().distinct().limit(MAX_MOUNTS).toList();
    }

    static MountLedger empty(String bootId, Node self) {
        return new MountLedger(bootId, List.of(), List.of(), Optional.of(self.name()));
    }

    /**
     * Returns the ledger for an agent of the given node, without the mounts that may be those of another host. If the
     * ledger does not name its node, only the address of a mount can show its host.
     */
    MountLedger onNode(Node self) {
        Predicate<Mount> isOwn = mount -> node.map(self.name()::equals)
                .orElseGet(() -> Addresses.parseLiteral(mount.address())
                        .filter(self::hasAddress)
                        .isPresent());
        return new MountLedger(
                bootId,
                current.stream().filter(isOwn).toList(),
                former.stream().filter(isOwn).toList(),
                Optional.of(self.name()));
    }

    /** Returns the ledger for an agent that starts in the given boot. */
    MountLedger inBoot(String runningBootId) {
        return runningBootId.equals(bootId)
                ? this
                : new MountLedger(
                        runningBootId,
                        List.of(),
                        Stream.concat(current.stream(), former.stream()).toList(),
                        node);
    }

    /**
     * Replaces the current mounts. A former mount among them has been given the same session after a rollback.
     *
     * <p>A mount also stays listed with its earlier addresses. With the export option {@code dynamicip}, a change is
     * not logged, so the next leader knows only the first address (sessions.c, sessions_attach_session).
     */
    MountLedger withCurrent(List<Mount> mounts) {
        Stream<Mount> moved =
                current.stream().filter(earlier -> mounts.stream().anyMatch(mount -> hasSameSession(mount, earlier)));
        return new MountLedger(
                bootId,
                Stream.concat(mounts.stream(), moved).toList(),
                former.stream().filter(mount -> !mounts.contains(mount)).toList(),
                node);
    }

    private static boolean hasSameSession(Mount mount, Mount other) {
        return mount.metadataId() == other.metadataId()
                && mount.session() == other.session()
                && mount.mountPoint().equals(other.mountPoint());
    }

    /** Forgets the former mounts, except for the given ones. */
    MountLedger retainFormer(Collection<Mount> remaining) {
        return new MountLedger(
                bootId, current, former.stream().filter(remaining::contains).toList(), node);
    }
}
