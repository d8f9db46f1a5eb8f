package org.mfsha.agent.operations.settings;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;

/**
 * Decides whether {@code mfsha apply} may start, which nodes receive the configuration, and whether it has succeeded.
 * Performs no I/O.
 *
 * <p>It succeeds once a quorum has persisted the new version number. Every later election includes a voter from that
 * quorum, whose vote carries the number, and a candidate that lacks that version does not serve. So no later takeover
 * uses older exports.
 *
 * @param recipients the nodes that must validate the configuration and confirm it, including this one
 * @param previous the configuration that is in effect on this node
 */
record ConfigRollout(ClusterConfig nodes, List<Node> recipients, SharedConfig previous, SharedConfig config) {
    private static final String REBUILD_WARNING = "\nWARNING: KEEP_EMPTY_FILES_IN_TRASH has changed, so the standbys no"
            + " longer replay deletions as the leader executes them. Rebuild each standby now; see"
            + " docs/reference/readiness.md";

    /**
     * The state of the cluster at one time.
     *
     * @param reports the recent health reports, by node name
     * @param knownVersion the latest configuration version that any message has mentioned
     */
    record Observation(Map<String, HealthReport> reports, Optional<String> leader, long knownVersion) {}

    /**
     * Selects the recipients. All sets contain node names.
     *
     * @param reporting the nodes with a recent health report
     * @param reachable the peers with a recent heartbeat
     * @param voting the nodes that can vote, which excludes those with a lost disk
     * @throws IOException if the configuration cannot be applied now
     */
    static ConfigRollout plan(
            ClusterConfig nodes,
            Set<String> reporting,
            Set<String> reachable,
            Set<String> voting,
            SharedConfig previous,
            SharedConfig config)
            throws IOException {
        for (Node peer : nodes.peers()) {
            if (reachable.contains(peer.name()) && !reporting.contains(peer.name())) {
                throw new IOException("nothing was changed: " + peer.name() + " is still starting; try again");
            }
        }
        List<Node> recipients = nodes.nodes().stream()
                .filter(node -> node.equals(nodes.self()) || reporting.contains(node.name()))
                .toList();
        long voters =
                recipients.stream().filter(node -> voting.contains(node.name())).count();
        if (voters < quorum(nodes)) {
            throw new IOException("nothing was changed: only " + voters + " of "
                    + nodes.voters().size() + " nodes are reachable and can vote, but a quorum requires "
                    + quorum(nodes));
        }
        return new ConfigRollout(nodes, recipients, previous, config);
    }

    /**
     * Returns how many nodes must learn of a configuration change. With external election, this node alone is enough;
     * see {@link #requireNoUninformedCandidate}.
     */
    private static int quorum(ClusterConfig nodes) {
        return nodes.isExternal() ? 1 : nodes.quorumSize();
    }

    /**
     * Fails if a candidate would miss the change, and could take over without learning of it. That is possible only
     * with external election, which has no votes.
     */
    void requireNoUninformedCandidate() throws IOException {
        String missing = nodes.candidates().stream()
                .filter(node -> !recipients.contains(node))
                .map(Node::name)
                .collect(Collectors.joining(", "));
        if (nodes.isExternal() && !missing.isEmpty()) {
            throw new IOException("nothing was changed: " + missing + " cannot be reached, and with ELECTION = external"
                    + " could later take over with the previous configuration. Start mfsha there, or add --force and"
                    + " keep the failover manager stopped there until `mfsha status` shows a hot standby");
        }
    }

    /**
     * Returns the peers to which the files are sent. Witnesses are left out, because they fetch their settings
     * themselves.
     */
    List<Node> pushTargets() {
        return recipients.stream()
                .filter(node -> node.kind().hasReplica() && !node.equals(nodes.self()))
                .toList();
    }

    /** Returns whether a quorum has persisted the version number, and every node that could use it has installed it. */
    boolean isConfirmed(Observation seen) {
        long persisted = seen.reports().entrySet().stream()
                .filter(report ->
                        nodes.isVoter(report.getKey()) && report.getValue().knownConfigVersion() >= config.version())
                .count();
        return persisted >= quorum(nodes)
                && nodes.nodes().stream()
                        // The leader counts even without a report, because it may still be serving the old exports.
                        .filter(node -> recipients.contains(node)
                                || seen.reports().containsKey(node.name())
                                || isLeader(node, seen))
                        .allMatch(node -> hasInstalled(node, seen));
    }

    private boolean hasInstalled(Node node, Observation seen) {
        HealthReport report = seen.reports().get(node.name());
        return report != null && report.configVersion() >= config.version();
    }

    private static boolean isLeader(Node node, Observation seen) {
        return seen.leader().equals(Optional.of(node.name()));
    }

    /**
     * Returns the final report, with one line for each node.
     *
     * @throws IOException if the configuration was superseded or is not confirmed
     */
    String conclude(Observation seen) throws IOException {
        if (seen.knownVersion() > config.version()) {
            throw new IOException(config + " was superseded by a configuration that another operator applied at the"
                    + " same time; this host's files are kept as FILE.old");
        }
        String outcome = nodes.nodes().stream()
                        .map(node -> node.name() + ": " + outcome(node, seen))
                        .collect(Collectors.joining("\n"))
                + warning();
        if (!isConfirmed(seen)) {
            throw new IOException(config + " was not confirmed within " + ConfigRequests.TIMEOUT.toSeconds()
                    + " s, so a takeover may still use the previous one. The nodes keep trying.\n" + outcome);
        }
        String files = config.differences(previous).stream()
                .map(SettingsFile::defaultName)
                .collect(Collectors.joining(", "));
        return "Applied " + config + (files.isEmpty() ? "" : "; changed: " + files) + "\n" + outcome;
    }

    /** Returns the message for a failure of this node to install the configuration, after it was sent to the peers. */
    String describeLocalFailure(String reason) {
        return config + " may be in effect on other nodes, but this node could not complete its installation: " + reason
                + "; fix that, and run `mfsha apply` again" + warning();
    }

    /**
     * Returns the warning that the standbys must be rebuilt, if the change requires that. It is appended to error
     * messages too. The configuration may still reach the other nodes after an error, and a second {@code mfsha apply}
     * would then find no change to warn about.
     */
    private String warning() {
        return config.replaysDifferentlyFrom(previous) ? REBUILD_WARNING : "";
    }

    private String outcome(Node node, Observation seen) {
        if (!seen.reports().containsKey(node.name())) {
            return "unreachable; it fetches the configuration when it returns";
        }
        if (!hasInstalled(node, seen)) {
            return "NOT APPLIED; see its log";
        }
        if (!node.kind().hasReplica()) {
            return "stored";
        }
        return isLeader(node, seen)
                ? "reloaded by the serving mfsmaster"
                : "stored; takes effect from the first request after a takeover";
    }
}
