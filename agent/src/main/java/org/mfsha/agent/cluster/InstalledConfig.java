package org.mfsha.agent.cluster;

import java.util.Optional;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.node.config.SharedConfig;

/**
 * Decides whether a candidate has the cluster's MooseFS configuration, and how the cluster gets its first version.
 * Performs no I/O.
 *
 * <p>Once a version exists, the latest one is the cluster's configuration. Until then, it is the configuration of the
 * leader that wrote the log. That leader publishes it as soon as it serves, but it may fail first, and a leader of
 * release 0.7.0 never does so. The other candidates then need a copy without a version.
 *
 * @param version the {@linkplain SharedConfig#version version} with which this node's mfsmaster would serve
 * @param digest the {@linkplain SharedConfig#digest() digest} of its files
 * @param digestWithAccounts the {@linkplain SharedConfig#digestWith digest} that also covers the IDs in the exports
 * @param fromOwnFiles whether it comes from this host's files, and was neither published nor received
 */
public record InstalledConfig(long version, long digest, long digestWithAccounts, boolean fromOwnFiles) {
    /** The state of a node without mfsmaster. */
    static final InstalledConfig NONE = new InstalledConfig(0, 0, 0, false);

    /**
     * What a candidate knows about the cluster.
     *
     * @param knownVersion the latest version that any message has mentioned
     * @param mode this node's {@code SYNCHRONOUS}
     * @param otherLeader the leader of the last epoch in this node's log; empty if that is this node, or if no leader
     *     has served yet
     */
    public record Knowledge(long knownVersion, Mode mode, Optional<String> otherLeader) {}

    /** Returns why this node must not take over, with the remedy; empty if it has the cluster's configuration. */
    public Optional<String> blocker(Knowledge cluster) {
        return missing(cluster)
                .map(what -> "the node has not yet fetched " + what + "; if no such candidate will return, update the "
                        + "node's files and run `mfsha apply` on it (without a quorum: `mfsha force-new-cluster`)");
    }

    private Optional<String> missing(Knowledge cluster) {
        long known = cluster.knownVersion();
        if (known == 0) {
            return fromOwnFiles
                    ? cluster.otherLeader()
                            .map(leader ->
                                    "the MooseFS configuration from a candidate that has served, such as " + leader)
                    : Optional.empty();
        }
        return known <= version || SharedConfig.isEquivalent(known, digestWithAccounts, cluster.mode())
                ? Optional.empty()
                : Optional.of("MooseFS configuration " + SharedConfig.generation(known) + " from another candidate");
    }

    /** Returns whether this node must give its configuration the cluster's first version. */
    public boolean mustPublish(Knowledge cluster, boolean serving) {
        return serving && cluster.knownVersion() == 0;
    }

    /** Returns whether this node must copy the configuration of the {@link Knowledge#otherLeader}, given its report. */
    public boolean mustCopy(Knowledge cluster, HealthReport leader) {
        boolean unversioned = version == 0 && leader.configVersion() == 0;
        // A copy must not replace files that equal those of a known version.
        boolean replaceable = cluster.knownVersion() == 0 || missing(cluster).isPresent();
        return unversioned && replaceable && (fromOwnFiles || digest != leader.configDigest());
    }
}
