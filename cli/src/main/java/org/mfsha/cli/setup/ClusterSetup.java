package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Guide;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.workers.Failures;

/**
 * Sets up all hosts of a new cluster for {@code mfsha init HOST...}. No host is changed until all have passed their
 * checks, and no agent starts until all are prepared. This host comes first, so that it has stored the cluster key
 * before any other host does. Not thread-safe.
 */
public final class ClusterSetup implements AutoCloseable {
    private final HostSetup local;
    private final List<SshHost> others = new ArrayList<>();
    private final Consumer<String> output;

    /**
     * Creates the setup without connecting to any host yet.
     *
     * @param specs the other nodes as the operator has named them, each as {@code NAME} or {@code NAME@ADDRESS}
     * @param user the user who logs in to them; any other than root uses sudo
     * @param output receives messages for the operator
     */
    public ClusterSetup(HostSetup local, List<String> specs, String user, Consumer<String> output)
            throws IOException, SetupException {
        this.local = local;
        this.output = output;
        Config config = local.node().config();
        if (config.cluster().isExternal()) {
            throw new SetupException("with ELECTION = external, the failover manager must be set up before the agents"
                    + " start: use --candidate instead of HOST, and then `mfsha invite` and `mfsha join`");
        }
        if (config.cluster().voters().size() < 3) {
            throw new SetupException("a cluster of two nodes cannot tolerate any failure: name a third host, or add a"
                    + " host that only votes, such as a chunkserver (--witness HOST)");
        }
        JoinToken token =
                JoinToken.of(config, local.node().settings(), local.node().key());
        for (Node peer : config.cluster().peers()) {
            others.add(new SshHost(
                    peer.name(),
                    SshHost.Login.as(user),
                    sshHost(peer, specs),
                    config.source().file(),
                    token.forNode(peer)));
        }
    }

    /**
     * Refuses {@code NAME@ADDRESS} where the operator has probably meant ssh's {@code USER@HOST}: if it is a host name
     * that does not contain the node's name, or if several hosts have the same name.
     */
    public static void requireNodeNames(List<String> specs) throws SetupException {
        for (String spec : specs) {
            String name = ClusterInit.nameOf(spec);
            String host = spec.substring(spec.indexOf('@') + 1);
            boolean isOtherName = host.matches("[A-Za-z][^:+]*") && !host.contains(name);
            boolean isRepeated = specs.stream().anyMatch(other -> other.startsWith(name + "@") && !other.equals(spec));
            if (spec.contains("@") && (isOtherName || isRepeated)) {
                throw new SetupException(spec + " would name the node " + name + ". To log in as " + name
                        + ", use --ssh-user " + name + ". Specify each host as NAME, or as NAME@ADDRESS with its own"
                        + " name and IP address, such as m2@10.77.0.12");
            }
        }
    }

    /** Prefers the operator's name for a host, because ssh finds its settings and the host key by that name. */
    static String sshHost(Node node, List<String> specs) {
        return specs.stream()
                .filter(spec -> ClusterInit.nameOf(spec).equals(node.name()))
                .map(spec -> spec.replaceFirst(".*@", "").replaceFirst("\\+.*", ""))
                .findFirst()
                .orElseGet(() -> Addresses.format(node.addresses().primary()));
    }

    /**
     * Returns whether this host and the given ones are members of a cluster that has elected a leader. The setup must
     * then change nothing: a member without data may have lost its votes, and must not just start again.
     *
     * @throws SetupException if that cluster lacks one of the hosts
     */
    public static boolean isComplete(Path file, List<String> specs)
            throws SetupException, ConfigException, IOException {
        if (!NewNode.isConfigured(file)) {
            return false;
        }
        Config config = new ConfigReader().read(file);
        if (!HostSetup.hasHadLeader(config.local().dataPath())) {
            return false;
        }
        for (String spec : specs) {
            if (config.cluster().node(ClusterInit.nameOf(spec)).isEmpty()) {
                throw new SetupException("this host already belongs to a cluster. To add " + spec + " to it, see "
                        + Guide.ADD_NODE.reference());
            }
        }
        return true;
    }

    private List<SetupHost> hosts() {
        return Stream.<SetupHost>concat(Stream.of(local), others.stream()).toList();
    }

    /**
     * Checks all hosts and prints the changes, without making any.
     *
     * @return whether any change is needed
     * @throws SetupException listing the obstacles on all hosts
     */
    public boolean check() throws SetupException, IOException, InterruptedException {
        List<String> obstacles = new ArrayList<>();
        Map<String, List<String>> changes = new LinkedHashMap<>();
        Optional<String> moosefs = Optional.empty();
        for (SetupHost host : hosts()) {
            output.accept("Checking " + host.name() + " ...");
            Consumer<String> refuse = obstacle -> obstacles.add("  " + host.name() + ": " + obstacle.strip());
            try {
                SetupHost.Outcome plan = host.execute(SetupHost.Stage.CHECK);
                moosefs = host.equals(local) ? plan.moosefs() : moosefs;
                SetupRules.versionObstacle(moosefs, plan.moosefs()).ifPresent(refuse);
                changes.put(host.name(), plan.changes());
            } catch (SetupException e) {
                Failures.message(e).lines().forEach(refuse);
            }
        }
        if (!obstacles.isEmpty()) {
            throw new SetupException(
                    "no host was changed, because of these problems:\n" + String.join("\n", obstacles));
        }
        output.accept("\n" + SetupReport.overview(local));
        changes.forEach((name, list) -> output.accept(SetupReport.changes(name, list)));
        return changes.values().stream().anyMatch(list -> !list.isEmpty());
    }

    /** Makes the changes that {@link #check} has printed, waits for the cluster, and prints what is left to do. */
    public void apply() throws SetupException, IOException, InterruptedException {
        Map<Problem, List<String>> findings = new LinkedHashMap<>();
        for (SetupHost host : hosts()) {
            output.accept("Setting up " + host.name() + " ...");
            for (Problem finding : execute(host, SetupHost.Stage.PREPARE).findings()) {
                findings.computeIfAbsent(finding, _ -> new ArrayList<>()).add(host.name());
            }
        }
        try {
            for (SetupHost host : hosts()) {
                output.accept("Starting the agent on " + host.name() + " ...");
                execute(host, SetupHost.Stage.START);
            }
            FirstStart.await(local.node().config(), output);
        } finally {
            output.accept(SetupReport.findingsByHost(findings)); // They may explain a failure.
        }
        output.accept(SetupReport.forCluster(local, findings.keySet()));
    }

    private static SetupHost.Outcome execute(SetupHost host, SetupHost.Stage stage)
            throws SetupException, InterruptedException {
        try {
            return host.execute(stage);
        } catch (SetupException e) {
            throw new SetupException(host.name() + ": " + e.getMessage() + SetupReport.INCOMPLETE, e);
        }
    }

    @Override
    public void close() {
        others.forEach(SshHost::close);
    }
}
