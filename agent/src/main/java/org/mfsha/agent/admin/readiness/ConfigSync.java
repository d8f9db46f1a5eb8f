package org.mfsha.agent.admin.readiness;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.config.SharedConfig;
import org.mfsha.agent.master.ConfigStore;
import org.mfsha.agent.master.ExportAccounts;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.linux.BootClock;

/**
 * Distributes the MooseFS configuration to all candidates, and validates it on this host.
 *
 * <p>{@link #apply} succeeds once a quorum has persisted the new version number. Every later election includes a voter
 * from that quorum, whose vote carries the number, and a candidate that lacks that version does not serve. So no later
 * takeover uses older exports. Thread-safe.
 */
public final class ConfigSync {
    private static final Logger LOG = System.getLogger(ConfigSync.class.getName());
    private static final String VALIDATE = "validate-config";
    private static final String INSTALL = "install-config";
    private static final String FETCH = "fetch-config";

    /** The names of the requests that {@link #handle} accepts. */
    public static final Set<String> REQUESTS = Set.of(VALIDATE, INSTALL, FETCH);

    /** Four files of at most 1 MiB each, in Base64. */
    private static final int MAX_MESSAGE_BYTES = 6 << 20;

    private static final String REBUILD_WARNING =
            "\nWARNING: KEEP_EMPTY_FILES_IN_TRASH has changed, so the standbys no longer"
                    + " replay deletions as the leader executes them. Rebuild each standby now; see docs/reference/readiness.md";

    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final Duration HOST_CHECK_INTERVAL = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final HealthTable health;
    private final MasterLauncher launcher;
    private final ConfigStore store;
    private final Supplier<CompletableFuture<Void>> reloadMaster;
    private final Object applyLock = new Object();

    private volatile State state;
    private volatile Optional<Problem> problem = Optional.empty();
    private Optional<Map<String, String>> accounts = Optional.empty();
    private boolean validated;
    private long nextHostCheck = BootClock.nanos();

    /**
     * The configuration that this node's mfsmaster uses.
     *
     * @param accountsDigest the digest of the user and group IDs in the exports; 0 until they are resolved
     * @param warnings the warnings that mfsmaster prints for this configuration on this host
     */
    record State(long version, long digest, long accountsDigest, List<String> warnings) {}

    /** @param reloadMaster makes a serving mfsmaster reload the configuration */
    public ConfigSync(Cluster cluster, MasterLauncher launcher, Supplier<CompletableFuture<Void>> reloadMaster)
            throws IOException {
        this.cluster = cluster;
        this.health = cluster.health();
        this.launcher = launcher;
        this.store = launcher.configStore();
        this.reloadMaster = reloadMaster;
        SharedConfig current = store.current();
        this.state = new State(current.version(), current.digest(), 0, List.of());
        health.configInstalled(current.version());
    }

    State state() {
        return state;
    }

    /** Returns a problem report if the operator's configuration files have edits that were not applied. */
    public Optional<Problem> problem() {
        return problem;
    }

    /** Returns whether the operator's files currently differ from the active configuration. */
    public boolean hasUnappliedEdits() throws IOException {
        return !store.current().differences(store.readOperatorFiles()).isEmpty();
    }

    /**
     * Applies this host's configuration files to the cluster.
     * @param withoutQuorum whether to proceed even if no quorum can record the new version
     * @return a report with one line for each node
     * @throws IOException with a message that states whether anything has changed
     */
    public String apply(boolean withoutQuorum) throws IOException, InterruptedException {
        synchronized (applyLock) {
            ClusterConfig nodes = cluster.members().cluster();
            SharedConfig config = store.readOperatorFiles().asSuccessorOf(health.knownConfigVersion());
            // With external election there is no quorum, and no guarantee for a node that is unreachable.
            int quorum = withoutQuorum ? 0 : nodes.isExternal() ? 1 : nodes.quorumSize();
            List<Node> candidates = reachableCandidates(nodes, quorum);
            validate(config, candidates);
            List<SettingsFile> changed = config.differences(store.current());
            // Install on this node last. If it is the leader and fails midway, its successor then has the files and not
            // only their version number.
            for (Node node : candidates) {
                if (!node.equals(nodes.self())) {
                    push(node, config);
                }
            }
            boolean needsRebuild = config.replaysDifferentlyFrom(store.current());
            install(config);
            return awaitOutcome(config, changed, nodes, candidates, quorum) + (needsRebuild ? REBUILD_WARNING : "");
        }
    }

    private List<Node> reachableCandidates(ClusterConfig nodes, int quorum) throws IOException {
        Set<String> reporting = health.current().keySet();
        for (Node peer : nodes.peers()) {
            if (!reporting.contains(peer.name())
                    && cluster.peers()
                            .of(new NodeId(peer.name()))
                            .filter(lastSeen -> lastSeen.isReachable())
                            .isPresent()) {
                throw new IOException("nothing was changed: " + peer.name()
                        + " is still starting or runs an older version of mfsha; try again, or upgrade it");
            }
        }
        long voters = reporting.stream().filter(nodes::isVoter).count();
        if (voters < quorum) {
            throw new IOException("nothing was changed: only " + voters + " of "
                    + nodes.voters().size() + " nodes are reachable, but a quorum requires " + quorum);
        }
        return nodes.nodes().stream()
                .filter(node -> node.kind() == NodeKind.CANDIDATE || node.equals(nodes.self()))
                .filter(node -> reporting.contains(node.name()))
                .toList();
    }

    private void validate(SharedConfig config, List<Node> candidates) throws IOException, InterruptedException {
        List<String> failures = new ArrayList<>();
        for (Node node : candidates) {
            try {
                (node.equals(cluster.members().cluster().self())
                                ? launcher.validator().warnings(config)
                                : request(node.name(), VALIDATE, config.encode()))
                        .forEach(warning -> failures.add(node.name() + ": " + warning));
            } catch (IOException e) {
                failures.add(node.name() + ": could not validate the configuration files: " + e.getMessage());
            }
        }
        if (!failures.isEmpty()) {
            throw new IOException("nothing was changed:\n" + String.join("\n", failures));
        }
    }

    private void push(Node node, SharedConfig config) {
        try {
            request(node.name(), INSTALL, config.encode());
        } catch (IOException e) {
            // The node fetches the configuration on its own, and the final report shows whether it has.
            LOG.log(Level.WARNING, "could not send {0} to {1}: {2}", config, node.name(), Failures.message(e));
        }
    }

    private String awaitOutcome(
            SharedConfig config, List<SettingsFile> changed, ClusterConfig nodes, List<Node> candidates, int quorum)
            throws IOException, InterruptedException {
        long version = config.version();
        boolean complete = health.await(
                () -> {
                    Map<String, HealthReport> reports = health.current();
                    // The leader counts even if it is unreachable, because it may still be serving the old exports.
                    Optional<String> leader = cluster.view().get().leader().map(NodeId::name);
                    return reports.keySet().stream()
                                            .filter(nodes::isVoter)
                                            .filter(name -> requireNonNull(reports.get(name))
                                                            .knownConfigVersion()
                                                    >= version)
                                            .count()
                                    >= quorum
                            && nodes.candidates().stream()
                                    .filter(node -> candidates.contains(node)
                                            || reports.containsKey(node.name())
                                            || leader.equals(Optional.of(node.name())))
                                    .allMatch(node -> reports.containsKey(node.name())
                                            && reports.get(node.name()).configVersion() >= version);
                },
                TIMEOUT);
        String outcome = nodes.candidates().stream()
                .map(node -> node.name() + ": " + outcome(node.name(), version))
                .collect(Collectors.joining("\n"));
        if (health.knownConfigVersion() > version) {
            throw new IOException(
                    config + " was superseded by a configuration that another operator applied at the same time;"
                            + " this host's files are kept as FILE.old");
        }
        if (!complete) {
            throw new IOException(config + " was not confirmed within " + TIMEOUT.toSeconds()
                    + " s, so a takeover may still use the previous one. The nodes keep trying.\n" + outcome);
        }
        String files = changed.stream().map(SettingsFile::defaultName).collect(Collectors.joining(", "));
        return "Applied " + config + (files.isEmpty() ? "" : "; changed: " + files) + "\n" + outcome;
    }

    private String outcome(String node, long version) {
        Optional<HealthReport> report = Optional.ofNullable(health.current().get(node));
        if (report.isEmpty()) {
            return "unreachable; it fetches the configuration when it returns";
        }
        if (report.get().configVersion() < version) {
            return "NOT APPLIED; see its log";
        }
        return cluster.view().get().leader().equals(Optional.of(new NodeId(node)))
                ? "reloaded by the serving mfsmaster"
                : "stored; takes effect from the first request after a takeover";
    }

    private List<String> request(String node, String name, List<String> lines) throws IOException {
        try (InputStream reply = cluster.network().request(new NodeId(node), name, bytes(lines))) {
            return lines(reply);
        }
    }

    /** Handles one of the {@link #REQUESTS} from another candidate. */
    public void handle(String request, InputStream body, OutputStream response) throws IOException {
        List<String> lines = lines(body);
        Callable<List<String>> work = () -> switch (request) {
            case VALIDATE -> launcher.validator().warnings(SharedConfig.decode(lines));
            case INSTALL -> {
                install(SharedConfig.decode(lines));
                yield List.of();
            }
            default -> store.current().encode();
        };
        response.write(bytes(withKeepAlive(work, response)));
    }

    /**
     * Runs the work and sends a keep-alive every second. The requester times out after a few seconds of silence, and a
     * slow disk can take longer.
     */
    private static List<String> withKeepAlive(Callable<List<String>> work, OutputStream response) throws IOException {
        var task = new FutureTask<>(work);
        Workers.startVirtual("config-request", task);
        for (long seconds = 0; seconds < TIMEOUT.toSeconds(); seconds++) {
            try {
                return task.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException _) {
                response.write('\n');
                response.flush();
            } catch (ExecutionException e) {
                throw new IOException(Failures.causeMessage(e), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the agent is stopping", e);
            }
        }
        throw new IOException("the configuration request did not finish within " + TIMEOUT.toSeconds()
                + " s; check this node's disk");
    }

    private static byte[] bytes(List<String> lines) {
        return String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
    }

    private static List<String> lines(InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_MESSAGE_BYTES + 1);
        if (bytes.length > MAX_MESSAGE_BYTES) {
            throw new IOException("the configuration exceeds " + MAX_MESSAGE_BYTES + " bytes");
        }
        return new String(bytes, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private synchronized void install(SharedConfig config) throws IOException, InterruptedException {
        if (store.install(config)) {
            launcher.configChanged();
            health.configInstalled(config.version());
            cluster.events().selfChanged();
            LOG.log(Level.INFO, "installed {0}", config);
            try {
                store.updateOperatorFiles();
            } catch (IOException e) {
                LOG.log(
                        Level.ERROR,
                        "{0} is active, but the configuration files on this host could not be updated: {1}",
                        config,
                        e);
            }
        }
        reloadIfInstalled();
    }

    /** Other nodes see the new version only after the serving mfsmaster has been signalled. */
    private synchronized void reloadIfInstalled() throws IOException, InterruptedException {
        SharedConfig current = store.current();
        if (current.version() != state.version()) {
            try {
                reloadMaster.get().get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException("the serving mfsmaster has not reloaded " + current + ": " + e, e);
            }
            state = new State(current.version(), current.digest(), 0, List.of());
            problem = Optional.empty();
            validated = false;
            nextHostCheck = BootClock.nanos();
        }
    }

    /** Fetches a newer configuration if there is one. Should be called about once a second. */
    void catchUp() throws IOException, InterruptedException {
        Optional<String> source = health.current().entrySet().stream()
                .filter(report -> report.getValue().configVersion() > state.version())
                .max(Map.Entry.comparingByValue(Comparator.comparingLong(HealthReport::configVersion)))
                .map(Map.Entry::getKey);
        if (source.isPresent()) {
            install(SharedConfig.decode(request(source.get(), FETCH, List.of())));
        } else {
            reloadIfInstalled();
        }
    }

    /**
     * Periodically resolves the accounts in the exports and checks for unapplied edits. Revalidates the configuration
     * after a change.
     */
    void checkHost() throws IOException, InterruptedException {
        SharedConfig config;
        synchronized (this) {
            if (BootClock.nanos() - nextHostCheck < 0) {
                return;
            }
            nextHostCheck = BootClock.nanos() + HOST_CHECK_INTERVAL.toNanos();
            config = store.current();
        }
        List<SettingsFile> edited = config.differences(store.readOperatorFiles());
        Map<String, String> resolved = ExportAccounts.resolve(config);
        boolean revalidate;
        synchronized (this) {
            if (accounts.filter(previous -> !previous.equals(resolved)).isPresent()) {
                launcher.configChanged(); // A standby's mfsmaster resolved the names when it started.
                validated = false;
            }
            accounts = Optional.of(resolved);
            revalidate = !validated || config.digest() != state.digest();
        }
        List<String> warnings = revalidate ? launcher.validator().warnings(config) : state.warnings();
        synchronized (this) {
            if (state.version() == config.version()) {
                validated = true;
                state = new State(state.version(), config.digest(), SharedConfig.digest(resolved.toString()), warnings);
                problem = edited.stream()
                        .findFirst()
                        .map(file -> "this host's " + file.defaultName() + " differs from the active configuration:"
                                + " run `mfsha apply` on this host, or revert the edit")
                        .map(ProblemId.CONFIG_NOT_APPLIED::problem);
            }
        }
    }
}
