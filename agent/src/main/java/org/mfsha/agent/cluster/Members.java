package org.mfsha.agent.cluster;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigEditor;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Workers;

/**
 * Tracks the current cluster membership. It comes from {@code mfsha.cfg} until a leader commits a different membership
 * with an epoch. From then on, the latest epoch that this node has accepted determines the names, kinds and priorities
 * of the members, and the file is updated to match. Thread-safe.
 *
 * <p>The addresses always come from the file, so that a stopped cluster can be renumbered. A membership carries
 * addresses only to announce a change that {@code mfsha member} has made; see {@link #addressesOf}.
 */
public final class Members {
    private static final Logger LOG = System.getLogger(Members.class.getName());
    private static final Problem REMOVED = ProblemId.NODE_REMOVED.local(
            "the node was removed from the cluster, or its addition did not finish",
            "stop its agent (`systemctl disable --now mfsha`), or add it again"
                    + " (run `mfsha member add` on another node)");

    private final Object fileLock = new Object();
    private volatile Config config;
    private volatile MemberSet memberSet;
    private volatile Consumer<Config> listener = _ -> {};
    private volatile Optional<Problem> writeFailure = Optional.empty();

    /**
     * @param accepted the membership of the latest accepted epoch; ignored with external election, where epochs carry
     *     no membership
     */
    public Members(Config configured, MemberSet accepted) {
        this.memberSet = configured.cluster().isExternal() ? MemberSet.CONFIGURED : accepted;
        this.config = withMembers(configured, memberSet, memberSet);
        updateConfigFile();
    }

    /** Sets the listener for membership changes. It is called in the core thread. */
    public void setListener(Consumer<Config> newListener) {
        listener = newListener;
    }

    /** Returns the configuration with the current membership. */
    public Config config() {
        return config;
    }

    public ClusterConfig cluster() {
        return config.cluster();
    }

    /** Returns whether the membership has ever been changed while the cluster was running. */
    public boolean wasChangedOnline() {
        return !memberSet.equals(MemberSet.CONFIGURED);
    }

    /** Applies a reloaded configuration, but keeps the current membership. */
    public synchronized void reconfigure(Config reloaded) {
        config = withMembers(reloaded, memberSet, memberSet); // The membership in the file may be outdated.
    }

    /** Applies the membership of an epoch that this node has accepted. */
    public synchronized void onEpochAccepted(MemberSet accepted) {
        if (!accepted.equals(memberSet)) {
            MemberSet previous = memberSet;
            memberSet = accepted;
            config = withMembers(config, previous, accepted);
            if (isRemoved()) {
                LOG.log(Level.INFO, "this node is not a member: it was removed, or is about to be added");
            } else {
                LOG.log(
                        Level.INFO,
                        "cluster membership changed to {0}",
                        cluster().nodes());
            }
            listener.accept(config);
            Workers.startVirtual("mfsha-members", this::updateConfigFile);
        }
    }

    /**
     * Converts nodes into a membership. Present members keep their first incarnations.
     *
     * @param incarnationOf returns the current incarnation of a node that is being added
     */
    public MemberSet toMemberSet(List<Node> nodes, ToLongFunction<NodeId> incarnationOf) {
        List<Member> result = new ArrayList<>();
        for (Node node : nodes) {
            var id = new NodeId(node.name());
            long first = cluster().node(node.name()).isEmpty()
                    ? incarnationOf.applyAsLong(id)
                    : memberSet.firstIncarnationOf(id);
            result.add(new Member(id, node.kind(), node.addresses().toString(), first));
        }
        return new MemberSet(result);
    }

    private static Config withMembers(Config config, MemberSet previous, MemberSet memberSet) {
        if (memberSet.equals(MemberSet.CONFIGURED)) {
            return config;
        }
        ClusterConfig old = config.cluster();
        Stream<Node> removedSelf = isMember(old.self(), memberSet) ? Stream.of() : Stream.of(old.self());
        List<Node> nodes = Stream.concat(
                        memberSet.members().stream()
                                .map(member -> new Node(
                                        member.id().name(), addressesOf(member, previous, old), member.kind())),
                        removedSelf)
                .sorted(Comparator.comparing(Node::kind))
                .toList();
        // This node's primary address must match the configuration, and it must still have a replica or none. A remote
        // standby becomes a candidate when a new cluster is forced on it.
        Node self = nodes.stream()
                .filter(node -> node.name().equals(old.self().name())
                        && node.kind().hasReplica() == old.self().kind().hasReplica()
                        && node.hasAddress(old.self().addresses().primary()))
                .findFirst()
                .orElse(old.self());
        var cluster = new ClusterConfig(self, nodes, old.agentPort(), old.election(), old.settleMillis());
        return config.withCluster(cluster, configValues(cluster));
    }

    /**
     * Returns the configured addresses of a member, unless it is new or a command has changed them. The addresses in a
     * membership may be from before a renumbering, so only their difference from the previous membership counts.
     */
    private static Addresses addressesOf(Member member, MemberSet previous, ClusterConfig configured) {
        Addresses listed = Addresses.parse(member.address());
        Optional<Addresses> known = configured
                .node(member.id().name())
                .filter(node -> node.kind().hasReplica() == member.kind().hasReplica())
                .map(Node::addresses);
        if (known.isEmpty()) {
            return listed;
        }
        boolean hasChanged = previous.equals(MemberSet.CONFIGURED)
                ? listed.primary().equals(known.get().primary()) // A command changes only the additional addresses.
                : previous.members().stream()
                        .noneMatch(earlier -> earlier.id().equals(member.id())
                                && earlier.address().equals(member.address()));
        return hasChanged ? listed : known.get();
    }

    private static boolean isMember(Node node, MemberSet memberSet) {
        return memberSet.members().stream()
                .anyMatch(member -> member.id().name().equals(node.name()));
    }

    /** Returns the membership problems that need the operator's attention. */
    public List<Problem> problems() {
        return Stream.concat(isRemoved() ? Stream.of(REMOVED) : Stream.of(), writeFailure.stream())
                .toList();
    }

    /** Returns the membership of the latest accepted epoch. */
    public MemberSet accepted() {
        return memberSet;
    }

    private boolean isRemoved() {
        return wasChangedOnline() && !isMember(cluster().self(), memberSet);
    }

    /**
     * Writes the current membership to the configuration file, for the next start and for the operator. The file of a
     * removed node is not changed.
     */
    private void updateConfigFile() {
        synchronized (fileLock) {
            if (!wasChangedOnline() || isRemoved()) {
                return;
            }
            ClusterConfig current = cluster();
            Path file = config.source().file();
            try {
                if (!ConfigReader.nodes(new ConfigReader().readExplicitSettings(file))
                        .equals(current.nodes())) {
                    ConfigEditor.update(file, configValues(current));
                    LOG.log(Level.INFO, "updated the membership in {0}; the previous file is saved as {0}.old", file);
                }
                writeFailure = Optional.empty();
            } catch (IOException | ConfigException e) {
                LOG.log(Level.ERROR, "could not write the new membership to the configuration file", e);
                writeFailure = Optional.of(ProblemId.MEMBERSHIP_NOT_SAVED.local(
                        file + " has an outdated membership and could not be updated (" + e.getMessage() + ")",
                        "set " + asSettings(configValues(current)) + " in that file"));
            }
        }
    }

    private static Map<String, String> configValues(ClusterConfig cluster) {
        return Stream.of(NodeKind.values())
                .collect(Collectors.toMap(ConfigReader::keyListing, kind -> format(cluster.nodes(kind))));
    }

    private static String asSettings(Map<String, String> values) {
        return values.entrySet().stream()
                .map(entry -> "`" + entry.getKey() + " = " + entry.getValue() + "`")
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private static String format(List<Node> nodes) {
        return nodes.stream().map(Node::toString).collect(Collectors.joining(", "));
    }
}
