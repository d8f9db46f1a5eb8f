package org.mfsha.cli.setup;

import java.io.Closeable;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.cli.doctor.DoctorReport;
import org.mfsha.cli.doctor.HostChecks;
import org.mfsha.cli.doctor.UnitsCheck;
import org.mfsha.cli.setup.SetupRules.Fact;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.checks.BootEdit;
import org.mfsha.node.checks.FailoverManagerCheck;
import org.mfsha.node.checks.MovingAddressCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Severity;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.ProtectedPaths;
import org.mfsha.node.storage.VoterStateFile;
import org.mfsha.node.workers.Failures;

/**
 * Prepares this host as a node, for {@code mfsha init}, its ssh sessions and {@code mfsha join}. Creating the object
 * validates the settings, and changes nothing. The changes are derived from the state of the host, so a repeated run
 * makes only those that are missing. Not thread-safe.
 */
public final class HostSetup implements SetupHost {
    static final Path DROP_IN = Path.of("/etc/systemd/system/moosefs-master.service.d/mfsha.conf");
    private static final String MASTER_UNIT = "moosefs-master";
    private static final String REMEDY = "; fix the cause, and run the command again as root";

    private final NewNode node;
    private final Config config;
    private final Path file;
    private final Path data;
    private final SetupLog log;
    private final boolean first;
    private final boolean masterRuns;
    private final List<Change> changes = new ArrayList<>();

    private interface Action {
        void run() throws IOException, KeyException, InterruptedException;
    }

    private record Change(String description, Action action) {}

    private HostSetup(NewNode node, boolean first) throws IOException {
        this.node = node;
        this.config = node.config();
        this.file = config.source().file();
        this.data = config.local().dataPath();
        DataFormat.requireReadableNode(data);
        this.log = new SetupLog(data);
        this.first = first;
        this.masterRuns =
                hasReplica() && MasterProcess.find(config.master().dataPath()).isPresent();
    }

    /** Plans the first node of a cluster, which supplies the metadata and the cluster key. */
    public static HostSetup ofFirstNode(Path file, Map<String, String> given)
            throws SetupException, ConfigException, KeyException, IOException {
        Optional<RunningMaster> master =
                NewNode.isConfigured(file) ? Optional.empty() : RunningMaster.choose(RunningMaster.all(), file, given);
        Map<String, String> settings =
                master.map(found -> found.addPathsTo(given)).orElse(given);
        if (master.isPresent()) {
            master.get().requireKnownSettingsFiles();
        }
        Path keyFile = ConfigReader.keyFile(settings);
        String key = Files.exists(keyFile) ? KeyFile.export(keyFile) : KeyFile.generate(new SecureRandom());
        NewNode node = NewNode.plan(file, settings, key, Map.of());
        if (node.unwritten().isPresent()) {
            List<String> metaloggers = MasterPeers.unlistedMetaloggers(node.config());
            if (!metaloggers.isEmpty()) {
                Map<String, String> extended = new LinkedHashMap<>(settings);
                extended.putIfAbsent("METALOGGERS", String.join(", ", metaloggers));
                node = NewNode.plan(file, extended, key, Map.of());
            }
        } else if (!ImportPermit.of(node.config()).isGranted()) {
            throw NewNode.alreadySetUp(file, "it may not import metadata");
        }
        requireMovableVirtualIp(node.config());
        var setup = new HostSetup(node, true);
        setup.planAdoption();
        setup.planConfiguration();
        setup.planAddresses();
        setup.planDelay();
        return setup;
    }

    /**
     * Plans a further node.
     *
     * @param name the node's name; by default, the node that has one of this host's addresses
     * @param overrides settings that override those in the token
     */
    public static HostSetup ofJoiningNode(
            Path file, JoinToken token, Optional<String> name, Map<String, String> overrides)
            throws SetupException, ConfigException, KeyException, IOException, InterruptedException {
        Map<String, String> settings = NodeJoin.settings(HostNetwork.ofThisHost(), token, name, overrides);
        Map<Path, String> files = NodeJoin.missingFiles(token, settings);
        var setup = new HostSetup(NewNode.plan(file, settings, token.key(), files), false);
        requireMovableVirtualIp(setup.config);
        setup.planMasterUnit(); // This comes first, because the copied files could allow that unit to start.
        files.forEach(setup::planCopy);
        setup.planConfiguration();
        setup.planDelay();
        return setup;
    }

    /** Fails, and names the file to change, if a failover manager or a chunkserver is tied to a virtual IP. */
    public static void requireMovableVirtualIp(Config config) throws SetupException, IOException {
        Optional<String> refusal = FailoverManagerCheck.of(config).refusal();
        if (refusal.isEmpty()) {
            refusal = MovingAddressCheck.of(config, true).refusal();
        }
        if (refusal.isPresent()) {
            throw new SetupException(refusal.get());
        }
    }

    /** Fails if the agent has run with this configuration. Such a node must leave before it joins again. */
    public void requireNeverStarted() throws SetupException {
        if (node.unwritten().isEmpty() && hasStarted()) {
            throw NewNode.alreadySetUp(file, "its agent has been started");
        }
    }

    /** Returns whether the node with this DATA_PATH has accepted an epoch. */
    static boolean hasHadLeader(Path dataPath) throws IOException {
        DataFormat.requireReadableNode(dataPath);
        Path voterState = dataPath.resolve("voter-state");
        return Files.exists(voterState)
                && new VoterStateFile(voterState).load().accepted().epoch() > 0;
    }

    private boolean hasStarted() {
        return Files.exists(data.resolve("voter-state"));
    }

    private boolean hasReplica() {
        return config.cluster().self().kind().hasReplica();
    }

    /** Returns whether this host's mfsmaster keeps serving until {@code mfsha adopt}. */
    boolean awaitsAdoption() {
        return first && masterRuns && !config.cluster().isExternal();
    }

    NewNode node() {
        return node;
    }

    private void plan(String description, Action action) {
        changes.add(new Change(description, action));
    }

    private void planAdoption() throws SetupException {
        PendingAdoption pending = PendingAdoption.of(config);
        Optional<AssignedAddress> own =
                ownAddress().filter(address -> !Host.local().hasAddress(address.address()));
        if (!awaitsAdoption() && own.isPresent()) {
            throw new SetupException(
                    "this host does not have the address " + own.get().cidr() + ", and no mfsmaster"
                            + " awaits `mfsha adopt`: start mfsmaster, or add the address now and in the boot"
                            + " configuration");
        }
        if (awaitsAdoption() && (node.unwritten().isPresent() || !pending.exists())) {
            plan(
                    "write " + pending.file() + ", so that a reboot before `mfsha adopt` starts your mfsmaster",
                    () -> pending.write(neededAddresses()));
        }
    }

    private Optional<AssignedAddress> ownAddress() {
        return config.virtualIp()
                .filter(virtualIp -> !virtualIp.isRouted())
                .flatMap(virtualIp -> virtualIp
                        .addressInSubnet(config.cluster().self())
                        .map(own -> new AssignedAddress(virtualIp.interfaceName(), own, virtualIp.prefixLength())));
    }

    /** A routed virtual IP is left to the operator, because no ARP probe can show that it is unused. */
    private List<AssignedAddress> neededAddresses() throws IOException {
        Stream<AssignedAddress> virtualIps = config.virtualIps().stream()
                .filter(each -> !each.isRouted() && Host.local().hasInterface(each.interfaceName()))
                .map(each -> new AssignedAddress(each.interfaceName(), each.address(), each.prefixLength()));
        Optional<AssignedAddress> own = ownAddress();
        boolean isNew = own.isPresent() && isNew(own.get().address());
        return (isNew ? Stream.concat(virtualIps, own.stream()) : virtualIps).toList();
    }

    /** Returns whether the host lacks its own address, or would get only the virtual IP at its next boot. */
    private boolean isNew(Inet4Address own) throws IOException {
        return !Host.local().hasAddress(own) || (hasVirtualIpAtBoot() && !BootEdit.isAssignedAtBoot(own));
    }

    private boolean hasVirtualIpAtBoot() throws IOException {
        for (Inet4Address virtualIp : config.virtualIpAddresses()) {
            if (BootEdit.isAssignedAtBoot(virtualIp)) {
                return true;
            }
        }
        return false;
    }

    private void planAddresses() throws IOException {
        for (AssignedAddress address : neededAddresses()) {
            if (awaitsAdoption() && !Host.local().hasAddress(address.address())) {
                plan("add the address " + address.cidr() + " to " + address.interfaceName(), () -> {
                    log.add(SetupLog.Kind.ADDRESS, address.text());
                    PendingAdoption.assign(address);
                });
            }
        }
    }

    private void planConfiguration() {
        if (node.unwritten().isPresent()) {
            plan("write " + file + " and " + config.local().keyFile() + ", and create " + data, () -> {
                // An interrupted `mfsha init` may have left either file, under other circumstances.
                if (first) {
                    ImportPermit.of(config).grant();
                } else {
                    ImportPermit.of(config).withdraw();
                }
                if (!awaitsAdoption()) {
                    PendingAdoption.of(config).delete();
                }
                node.write();
            });
        }
    }

    private void planCopy(Path target, String text) {
        plan("copy " + target + " from the cluster", () -> {
            log.addFile(target, text);
            NodeJoin.createFile(target, text, config.master().cfg());
        });
    }

    /** MooseFS's package enables and starts its service, which fails on a host without metadata. */
    private void planMasterUnit() throws IOException, InterruptedException {
        if (hasReplica()
                && !masterRuns
                && hasMasterUnit()
                && Programs.succeeds("systemctl", "is-enabled", MASTER_UNIT)
                && !Programs.property(MASTER_UNIT, "ActiveState").equals("active")) {
            plan("disable the service " + MASTER_UNIT, () -> {
                log.add(SetupLog.Kind.DISABLED, MASTER_UNIT);
                if (Programs.succeeds("systemctl", "is-failed", MASTER_UNIT)) {
                    Programs.run("systemctl", "reset-failed", MASTER_UNIT);
                }
                Programs.run("systemctl", "disable", "--no-reload", MASTER_UNIT);
            });
        }
    }

    private boolean hasMasterUnit() {
        return new RealLeavingHost(file, config).hasMasterUnit();
    }

    private void planDelay() throws IOException {
        if (!Programs.hasSystemd(file)) {
            return; // In a container, the services run elsewhere. The doctor reports their settings.
        }
        Optional<ReconnectionDelay> found =
                ReconnectionDelay.find(config.master().cfg());
        if (found.isPresent()) {
            ReconnectionDelay delay = found.get();
            String path = delay.file().toString();
            boolean interrupted = log.subjects(SetupLog.Kind.DELAY).contains(path)
                    && !log.subjects(SetupLog.Kind.RELOADED).contains(path);
            if (interrupted || !delay.isSet()) {
                plan(
                        "set " + ReconnectionDelay.SETTING + " in " + path + ", and reload "
                                + ReconnectionDelay.PROGRAM,
                        () -> {
                            if (Files.notExists(delay.file())) {
                                log.addFile(delay.file(), ""); // The file is empty once the edit is undone.
                            }
                            log.add(SetupLog.Kind.DELAY, path);
                            delay.set(config.master().program());
                            log.add(SetupLog.Kind.RELOADED, path);
                        });
            }
        }
    }

    /** Describes the changes that {@link #prepare} makes, in their order. */
    List<String> changes() {
        return changes.stream().map(Change::description).toList();
    }

    /** Makes the planned changes, and returns the doctor's findings if the agent has never been started. */
    public List<Problem> prepare() throws SetupException, ConfigException, InterruptedException {
        try {
            ProtectedPaths.createDirectories(data);
            try (Closeable _ = NodeLeave.excludeOtherRuns(data)) {
                if (NewNode.isConfigured(file) == node.unwritten().isPresent()) {
                    throw new SetupException("another command has changed " + file + ": run this command again");
                }
                for (Change change : changes) {
                    make(change);
                }
            }
        } catch (IOException e) {
            throw new SetupException("could not use " + data + ": " + Failures.message(e) + REMEDY, e);
        }
        return node.unwritten().isEmpty() && hasStarted()
                ? List.of()
                : DoctorReport.of(HostChecks.afterSetup(new ConfigReader().read(file)))
                        .findings();
    }

    private void make(Change change) throws SetupException, InterruptedException {
        try {
            change.action().run();
        } catch (IOException | KeyException e) {
            List<String> lines = new ArrayList<>();
            lines.add("could not " + change.description() + ": " + Failures.message(e) + REMEDY);
            if (!NewNode.isConfigured(file) && !hasStarted()) { // `mfsha leave` would need the configuration.
                var undo = new SetupUndo(config, log, SetupUndo.Scope.ALL, lines::add);
                undo.deleteFiles();
                undo.revertSettings();
                undo.withdrawImport();
            }
            throw new SetupException(String.join("\n", lines), e);
        }
    }

    @Override
    public String name() {
        return config.cluster().self().name();
    }

    @Override
    public SetupHost.Outcome execute(SetupHost.Stage stage) throws SetupException, InterruptedException {
        try {
            return switch (stage) {
                case CHECK -> check();
                case PREPARE -> SetupHost.Outcome.of(prepare());
                case START -> {
                    Programs.run("systemctl", "enable", "--now", UnitsCheck.unitOf(file));
                    yield SetupHost.Outcome.of(List.of());
                }
            };
        } catch (IOException | ConfigException e) {
            throw new SetupException(Failures.message(e), e);
        }
    }

    private SetupHost.Outcome check() throws IOException, InterruptedException, SetupException {
        List<String> obstacles = new ArrayList<>(SetupRules.obstacles(config, facts()));
        if (node.unwritten().isPresent()) {
            DoctorReport.of(HostChecks.beforeSetup(config)).findings().stream()
                    .filter(finding -> finding.severity() == Severity.CRITICAL)
                    .forEach(finding -> obstacles.add(finding.message()));
        }
        String unit = UnitsCheck.unitOf(file);
        if (hasReplica() && Programs.hasSystemd(file)) {
            List<Path> written = List.of(
                    config.master().cfg().resolveSibling(""), config.master().dataPath(), data);
            SetupRules.sandboxObstacle(unit, Programs.property(unit, "ReadWritePaths"), written)
                    .ifPresent(obstacles::add);
        }
        if (!obstacles.isEmpty()) {
            throw new SetupException(String.join("\n", obstacles));
        }
        List<String> all = new ArrayList<>(changes());
        if (!Programs.succeeds("systemctl", "is-enabled", unit) || !Programs.succeeds("systemctl", "is-active", unit)) {
            all.add("enable and start the service " + unit);
        }
        return new SetupHost.Outcome(all, hasReplica() ? Optional.of(moosefsVersion()) : Optional.empty(), List.of());
    }

    private String moosefsVersion() throws IOException {
        Path program = config.master().program();
        return MooseVersion.parse(MasterProgram.version(program))
                .orElseThrow(() -> new IOException("`" + program + " -v` prints no version: reinstall moosefs-master"))
                .toString();
    }

    /** The name mfsmaster belongs only to the first file system of a host. */
    private boolean isMasterNameServed() throws IOException {
        int port = config.master().ports().clients();
        return hasMasterUnit()
                && HostNetwork.ofThisHost()
                        .resolveMasterHost()
                        .filter(address -> MasterProbe.acceptsConnections(new InetSocketAddress(address, port)))
                        .isPresent();
    }

    private Set<Fact> facts() throws IOException {
        Map<Fact, Boolean> facts = new EnumMap<>(Fact.class);
        facts.put(Fact.FIRST, first);
        facts.put(Fact.NO_SYSTEMD, !Programs.hasSystemd(file));
        facts.put(
                Fact.WRONG_HOST,
                !first
                        && !Host.local()
                                .hasAddress(config.cluster().self().addresses().primary()));
        facts.put(Fact.OLD_STATE, node.unwritten().isPresent() ? hasStarted() : hasHadLeader(data));
        if (hasReplica()) {
            var installation = new OutdatedInstallation(config.master().dataPath());
            facts.put(Fact.MASTER_RUNS, masterRuns);
            facts.put(Fact.NAME_IS_SERVED, first && !masterRuns && isMasterNameServed());
            facts.put(Fact.HAS_METADATA, installation.hasMetadata());
            facts.put(Fact.OUTDATED_METADATA, installation.isMarked());
            facts.put(Fact.ADOPTION_PENDING, first && PendingAdoption.of(config).exists());
        }
        facts.put(Fact.VIRTUAL_IP_AT_BOOT, config.cluster().self().kind() != NodeKind.REMOTE && hasVirtualIpAtBoot());
        facts.values().removeIf(holds -> !holds);
        return facts.keySet();
    }
}
