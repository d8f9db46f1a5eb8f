package org.mfsha.agent.operations.settings;

import static org.mfsha.agent.operations.settings.ConfigRequests.TIMEOUT;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.InstalledConfig;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.operations.settings.ConfigRequests.Update;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.ChunkserverAddresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.config.SharedSettings;
import org.mfsha.node.control.Api;
import org.mfsha.node.installation.AccountLookup;
import org.mfsha.node.installation.ConfigStore;
import org.mfsha.node.installation.ExportAccounts;
import org.mfsha.node.status.CheckFailure;
import org.mfsha.node.status.Problem;
import org.mfsha.node.workers.Failures;

/**
 * Distributes the MooseFS configuration together with the cluster-wide settings of mfsha, and validates it on this
 * host. {@link ConfigRollout} makes the decisions of {@link #apply}, and {@link InstalledConfig} those about the
 * first version. Thread-safe.
 */
public final class ConfigSync {
    private static final Logger LOG = System.getLogger(ConfigSync.class.getName());
    private static final int MAX_SHOWN_CHANGES = 100;
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration HOST_CHECK_INTERVAL = Duration.ofSeconds(10);

    private final ClusterState cluster;
    private final Requester requester;
    private final EventQueue events;
    private final HealthTable health;
    private final MasterLauncher launcher;
    private final ConfigStore store;
    private final SettingsSync settings;
    private final ConfigRequests requests;
    private final Supplier<Lineage> log;
    private final Supplier<CompletableFuture<Void>> reloadMaster;
    private final Object applyLock = new Object();
    private final CheckFailure checkFailure = new CheckFailure("the MooseFS configuration");

    private volatile State state;
    private volatile List<Problem> problems = List.of();

    @GuardedBy("this")
    private boolean reloadPending;

    @GuardedBy("this")
    private boolean validated;

    @GuardedBy("this")
    private long nextHostCheck = BootClock.nanos();

    /**
     * The configuration that this node's mfsmaster uses.
     *
     * @param accountsDigest the digest of the user and group IDs in the exports; 0 until they are resolved
     * @param warnings the warnings that mfsmaster prints for this configuration on this host
     */
    public record State(long version, long digest, long accountsDigest, List<String> warnings) {}

    /**
     * Loads the configuration in effect.
     *
     * @param log supplies the lineage of this node's log
     * @param reloadMaster makes a serving mfsmaster reload the configuration
     */
    public ConfigSync(
            ClusterState cluster,
            Requester requester,
            EventQueue events,
            SettingsSync settings,
            MasterLauncher launcher,
            Supplier<Lineage> log,
            Supplier<CompletableFuture<Void>> reloadMaster)
            throws IOException {
        this.cluster = cluster;
        this.requester = requester;
        this.events = events;
        this.health = cluster.health();
        this.launcher = launcher;
        this.settings = settings;
        this.requests = new ConfigRequests(cluster.members(), health, requester);
        this.store = launcher.configStore();
        this.log = log;
        this.reloadMaster = reloadMaster;
        SharedConfig current = store.current();
        this.state = new State(current.version(), current.digest(), 0, List.of());
        health.configInstalled(installed());
    }

    private synchronized InstalledConfig installed() throws IOException {
        SharedConfig config = store.current();
        return new InstalledConfig(
                config.version(),
                config.digest(),
                config.digestWith(store.accounts().idsFor(config)),
                store.isFromOwnFiles());
    }

    public State state() {
        return state;
    }

    /**
     * Returns the problems of this host: edits that were not applied, accounts in the exports that cannot be resolved
     * or have other IDs now, and a check of the configuration that keeps failing to run.
     */
    public List<Problem> problems() {
        return Stream.concat(problems.stream(), checkFailure.problem().stream()).toList();
    }

    /** Returns the degradation of a node whose mfsmaster warns about the configuration. Does not block. */
    public Optional<Problem> warning() {
        return SettingsRules.configWarning(cluster.members().cluster().self().name(), state.warnings());
    }

    /** Returns whether the operator's files currently differ from the active configuration. */
    public boolean hasUnappliedEdits() throws IOException {
        return !store.current().differences(store.readOperatorFiles()).isEmpty();
    }

    /** Returns a warning for each export that this node's mfsmaster lacks, because an account has no IDs. */
    public List<String> omittedExports() throws IOException {
        return store.accounts().warnings(store.current());
    }

    /**
     * Applies this host's configuration files to the cluster.
     *
     * @return a report with one line for each node or, in a dry run, the changes that the files would make
     * @throws IOException with a message that states whether anything has changed
     */
    public String apply(Api.Apply request) throws IOException, InterruptedException {
        synchronized (applyLock) {
            Update update = readOperatorFiles();
            ConfigRollout rollout = plan(update.config());
            if (changesMooseFs(update) && !request.force().orElse(false)) {
                rollout.requireNoUninformedCandidate();
            }
            String changes = validate(update, rollout.recipients());
            LockoutCheck lockout = checkMounts(update);
            String preview =
                    changes + lockout.report().map(report -> "\n" + report).orElse("");
            if (lockout.refusal().isPresent() && !request.allowOutage().orElse(false)) {
                throw new IOException("nothing was changed:\n" + preview + "\n"
                        + lockout.refusal().get());
            }
            if (request.dryRun()) {
                return preview;
            }
            // Install on this node last. If it is the leader and fails midway, its successor then has the files and not
            // only their version number.
            rollout.pushTargets().forEach(node -> push(node, update));
            try {
                install(update);
            } catch (IOException e) {
                throw new IOException(rollout.describeLocalFailure(Failures.message(e)), e);
            }
            health.await(() -> rollout.isConfirmed(observe()), TIMEOUT);
            return rollout.conclude(observe());
        }
    }

    private boolean changesMooseFs(Update update) throws IOException {
        SharedConfig config = update.config();
        return config.digestWith(update.accounts().idsFor(config))
                != installed().digestWithAccounts();
    }

    private LockoutCheck checkMounts(Update update) throws IOException {
        SharedConfig installed = store.current();
        String current = store.accounts().numericExports(installed);
        String proposed = update.accounts().numericExports(update.config());
        if (current.equals(proposed) && installed.version() >= health.knownConfigVersion()) {
            return LockoutCheck.PASSED; // A change of other settings must also work while mfsmaster does not reply.
        }
        return LockoutCheck.run(
                new LockoutRule(ExportTable.parse(current), ExportTable.parse(proposed)),
                this::listMounts,
                hasReachableLeader());
    }

    private boolean hasReachableLeader() {
        return cluster.view().get().leading().isPresent()
                || cluster.view()
                        .get()
                        .leader()
                        .filter(cluster.peers()::isReachable)
                        .isPresent();
    }

    private ClientList listMounts() throws IOException {
        Config config = cluster.members().config();
        var address = new InetSocketAddress(
                config.virtualIp().orElseThrow().address(),
                config.master().ports().clients());
        try (MasterProbe master = MasterProbe.connect(address, QUERY_TIMEOUT)) {
            return master.clients();
        }
    }

    private ConfigRollout plan(SharedConfig config) throws IOException {
        ClusterConfig nodes = cluster.members().cluster();
        VoterState voterState = cluster.view().get().voterState();
        return ConfigRollout.plan(
                nodes,
                health.current().keySet(),
                names(nodes.peers(), peer -> cluster.peers().isReachable(new NodeId(peer.name()))),
                names(nodes.nodes(), node -> health.voters().counts(node, nodes, voterState)),
                store.current(),
                config);
    }

    private static Set<String> names(List<Node> nodes, Predicate<Node> condition) {
        return nodes.stream().filter(condition).map(Node::name).collect(Collectors.toSet());
    }

    private ConfigRollout.Observation observe() {
        return new ConfigRollout.Observation(
                health.current(), cluster.view().get().leader().map(NodeId::name), health.knownConfigVersion());
    }

    private Update readOperatorFiles() throws IOException, InterruptedException {
        try {
            SharedSettings shared = settings.readOperatorFile();
            SynchronousStandbys.Mode mode =
                    shared.appliedTo(cluster.members().config()).synchronous();
            SharedConfig files = store.readOperatorFiles();
            ExportAccounts accounts = currentAccounts(files, store.accounts());
            return new Update(
                    shared, files.asSuccessorOf(health.knownConfigVersion(), accounts.idsFor(files), mode), accounts);
        } catch (IOException | ConfigException e) {
            throw new IOException("nothing was changed:\n" + Failures.message(e), e);
        }
    }

    /** The fallback lets the operator apply a change while the directory service is down. */
    private static ExportAccounts currentAccounts(SharedConfig config, ExportAccounts fallback)
            throws IOException, InterruptedException {
        return AccountLookup.all(config, AccountLookup.SHORT_TIMEOUT).withFallback(fallback);
    }

    /**
     * Returns the changes that {@link #adoptLocalFiles} would make.
     *
     * @throws IOException if the files have an invalid edit
     */
    public List<String> previewLocalFiles() throws IOException, InterruptedException {
        Update update = readOperatorFiles();
        // A warning about the configuration that is already in use must not prevent disaster recovery.
        return hasUnappliedEdits() ? validateLocally(update) : settings.validate(update.settings());
    }

    /**
     * Installs this host's files without a quorum. Call it only after this node has become the only member, because
     * other members would fetch them.
     */
    public void adoptLocalFiles() throws IOException, InterruptedException {
        install(readOperatorFiles());
    }

    /** Validates an update on the given nodes, and returns the changes that it would make on each. */
    private String validate(Update update, List<Node> nodes) throws IOException, InterruptedException {
        List<String> failures = new ArrayList<>();
        Map<List<String>, List<String>> nodesByChanges = new LinkedHashMap<>();
        for (Node node : nodes) {
            try {
                nodesByChanges
                        .computeIfAbsent(validateOn(node, update), _ -> new ArrayList<>())
                        .add(node.name());
            } catch (IOException e) {
                Failures.message(e).lines().forEach(line -> failures.add(node.name() + ": " + line));
            }
        }
        if (!failures.isEmpty()) {
            throw new IOException("nothing was changed:\n" + String.join("\n", failures));
        }
        return nodesByChanges.entrySet().stream()
                .map(group -> "Changes on " + String.join(", ", group.getValue()) + ":"
                        + (group.getKey().isEmpty() ? " none" : "\n  " + String.join("\n  ", group.getKey())))
                .collect(Collectors.joining("\n"));
    }

    private List<String> validateOn(Node node, Update update) throws IOException, InterruptedException {
        if (node.equals(cluster.members().cluster().self())) {
            return validateLocally(update);
        }
        var id = new NodeId(node.name());
        Requests.Configuration message = update.toMessage();
        Requests.Changes changes = node.kind().hasReplica()
                ? requester.call(id, Requests.VALIDATE_CONFIG, message)
                : requester.call(id, Requests.VALIDATE_SETTINGS, message.settings());
        return changes.lines();
    }

    private static String accountIds(Update update) {
        return update.accounts().describe(update.config());
    }

    private List<String> validateLocally(Update update) throws IOException, InterruptedException {
        List<String> changes = new ArrayList<>(settings.validate(update.settings()));
        store.checkSyntax(update.config());
        List<Integer> moving = ChunkserverAddresses.movingMappings(
                update.config().text(SettingsFile.IP_MAP),
                cluster.members().config().virtualIpAddresses());
        if (!moving.isEmpty()) {
            throw new IOException("mfsipmap.cfg:" + moving.getFirst() + ": a chunkserver is mapped to a virtual IP, so"
                    + " its data could go to another chunkserver; map it to an address that stays with its host");
        }
        List<String> warnings = launcher.validator().warnings(update.config(), update.accounts());
        if (!warnings.isEmpty()) {
            throw new IOException(String.join("\n", warnings));
        }
        changes.addAll(update.config().changesSince(store.current()));
        changes.addAll(update.accounts().changesSince(store.accounts()));
        return changes.size() <= MAX_SHOWN_CHANGES
                ? changes
                : Stream.concat(
                                changes.stream().limit(MAX_SHOWN_CHANGES),
                                Stream.of("and " + (changes.size() - MAX_SHOWN_CHANGES) + " more"))
                        .toList();
    }

    private void push(Node node, Update update) {
        try {
            requester.call(new NodeId(node.name()), Requests.INSTALL_CONFIG, update.toMessage());
        } catch (IOException e) {
            // The node fetches the configuration on its own, and the final report shows whether it has.
            LOG.log(Level.WARNING, "could not send {0} to {1}: {2}", update.config(), node.name(), Failures.message(e));
        }
    }

    /** Adds the handlers of the other nodes' requests to fetch, validate and install a configuration. */
    public void addHandlers(RequestHandlers handlers) {
        handlers.addSlow(Requests.FETCH_CONFIG, TIMEOUT, _ -> {
            SharedConfig config = store.current(); // Read first, so that the settings are at least as new.
            return new Update(settings.current(), config, store.accounts()).toMessage();
        });
        handlers.addSlow(
                Requests.VALIDATE_CONFIG,
                TIMEOUT,
                message -> new Requests.Changes(validateReceived(Update.of(message))));
        handlers.addSlow(Requests.INSTALL_CONFIG, TIMEOUT, message -> {
            install(Update.of(message));
            return Requests.EMPTY;
        });
    }

    private List<String> validateReceived(Update sent) throws IOException, InterruptedException {
        ExportAccounts fallback = sent.accounts().withFallback(store.accounts());
        var update = new Update(sent.settings(), sent.config(), currentAccounts(sent.config(), fallback));
        List<String> changes = validateLocally(update);
        if (!accountIds(update).equals(accountIds(sent))) {
            throw new IOException("the accounts in mfsexports.cfg have other IDs on this node: " + accountIds(update)
                    + " instead of " + accountIds(sent) + ". Make the IDs equal, or use numeric UID:GID pairs");
        }
        return changes;
    }

    private synchronized void install(Update update) throws IOException, InterruptedException {
        settings.install(update); // First, because the node may take over as soon as the store has the version.
        SharedConfig config = update.config();
        // This looks up an account only if the sender has no IDs for it either.
        ExportAccounts accounts = AccountLookup.complete(
                update.accounts().withFallback(store.accounts()), config, AccountLookup.SHORT_TIMEOUT);
        Optional<SharedConfig> previous = store.isFromOwnFiles() ? Optional.empty() : Optional.of(store.current());
        boolean isApplied = SharedConfig.generation(config.version()) > 0;
        long digestBefore = installed().digestWithAccounts();
        if (store.install(config, accounts)) {
            if (isApplied || installed().digestWithAccounts() != digestBefore) {
                launcher.configChanged();
                reloadPending = true;
            }
            health.configInstalled(installed());
            events.selfChanged();
            LOG.log(Level.INFO, "installed {0}", config);
            try {
                store.updateOperatorFiles(previous);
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
        if (reloadPending) {
            try {
                reloadMaster.get().get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException("the serving mfsmaster has not reloaded " + current + ": " + e, e);
            }
            health.configReloaded();
            state = new State(current.version(), current.digest(), 0, List.of());
            problems = List.of();
            reloadPending = false;
            validated = false;
            nextHostCheck = BootClock.nanos();
        } else if (current.version() != state.version()) {
            state = new State(current.version(), state.digest(), state.accountsDigest(), state.warnings());
            nextHostCheck = BootClock.nanos();
        }
    }

    /** Fetches a newer configuration, or publishes the first one. Should be called about once a second. */
    public void catchUp() throws IOException, InterruptedException {
        publishFirstVersion();
        Optional<Update> update = requests.fetchNewer(state.version());
        if (update.isEmpty()) {
            update = fetchUnversioned();
        }
        if (update.isPresent()) {
            install(update.get());
        } else {
            reloadIfInstalled();
        }
    }

    /** Publishes the files with which mfsmaster serves. A later edit by the operator stays unapplied. */
    private synchronized void publishFirstVersion() throws IOException, InterruptedException {
        InstalledConfig.Knowledge known = cluster.configKnowledge(log.get());
        if (health.installedConfig()
                .mustPublish(known, CoreClient.isServing(cluster.view().get()))) {
            SharedConfig served = store.current();
            store.install(served.asFirstVersion(store.accounts().idsFor(served), known.mode()), store.accounts());
            health.configInstalled(installed());
            reloadIfInstalled();
            LOG.log(Level.INFO, "the MooseFS configuration of this node is now that of the cluster");
        }
    }

    private Optional<Update> fetchUnversioned() throws IOException {
        InstalledConfig.Knowledge known = cluster.configKnowledge(log.get());
        Optional<HealthReport> leader = known.otherLeader().map(health.current()::get);
        return leader.isPresent() && health.installedConfig().mustCopy(known, leader.get())
                ? Optional.of(requests.fetch(known.otherLeader().orElseThrow()))
                : Optional.empty();
    }

    /**
     * Periodically resolves the accounts in the exports and checks for unapplied edits. Revalidates the configuration
     * after a change.
     */
    public void checkHost() throws IOException, InterruptedException {
        SharedConfig config;
        synchronized (this) {
            if (BootClock.nanos() - nextHostCheck < 0) {
                return;
            }
            nextHostCheck = BootClock.nanos() + HOST_CHECK_INTERVAL.toNanos();
            config = store.current();
        }
        try {
            checkHost(config);
            checkFailure.clear();
        } catch (IOException e) {
            checkFailure.failed(Failures.message(e), BootClock.nanos());
            throw e;
        }
    }

    private void checkHost(SharedConfig config) throws IOException, InterruptedException {
        List<SettingsFile> edited = config.differences(store.readOperatorFiles());
        ExportAccounts resolved = AccountLookup.all(config, AccountLookup.TIMEOUT);
        addAccounts(resolved);
        useAccountsOfLeader(config);
        ExportAccounts used = store.accounts();
        boolean revalidate;
        synchronized (this) {
            revalidate = !validated || config.digest() != state.digest();
        }
        List<String> warnings = revalidate ? launcher.validator().warnings(config, used) : state.warnings();
        synchronized (this) {
            if (state.version() == config.version()) {
                validated = true;
                state = new State(
                        state.version(), config.digest(), SharedConfig.digest(used.describe(config)), warnings);
                problems = SettingsRules.configProblems(edited, used, resolved);
            }
        }
    }

    /** Gives this node the same exports as the leader, if it has never resolved an account or has found other IDs. */
    private void useAccountsOfLeader(SharedConfig config) throws IOException, InterruptedException {
        String self = cluster.members().cluster().self().name();
        Optional<String> leader =
                cluster.view().get().leader().map(NodeId::name).filter(name -> !name.equals(self));
        long digest = SharedConfig.digest(store.accounts().describe(config));
        boolean differs = leader.map(health.current()::get)
                .filter(report -> report.accountsDigest() != 0 && report.accountsDigest() != digest)
                .isPresent();
        if (leader.isEmpty() || (!differs && omittedExports().isEmpty())) {
            return;
        }
        Update ofLeader;
        try {
            ofLeader = requests.fetch(leader.get());
        } catch (IOException e) {
            // The check continues, so that it reports the omitted exports. The next one tries again.
            LOG.log(Level.DEBUG, "could not fetch the IDs of the accounts from {0}: {1}", leader.get(), e);
            return;
        }
        synchronized (this) {
            // The IDs of an older version must not undo those that were just applied.
            boolean isCurrent = ofLeader.config().version() >= store.current().version();
            reloadIf(isCurrent ? store.replaceAccounts(ofLeader.accounts()) : store.addAccounts(ofLeader.accounts()));
        }
    }

    private synchronized void addAccounts(ExportAccounts found) throws IOException, InterruptedException {
        reloadIf(store.addAccounts(found));
    }

    private synchronized void reloadIf(boolean accountsChanged) throws IOException, InterruptedException {
        if (accountsChanged) {
            LOG.log(
                    Level.INFO,
                    "the exports now use the IDs {0}",
                    store.accounts().describe(store.current()));
            launcher.configChanged();
            health.configInstalled(installed());
            reloadPending = true;
            reloadIfInstalled();
        }
    }
}
