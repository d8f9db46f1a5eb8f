package org.mfsha.cli.doctor;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.layout.MinClientVersion;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.CheckFailed;
import org.mfsha.node.checks.ConfigurationCheck;
import org.mfsha.node.checks.EmergencySavesCheck;
import org.mfsha.node.checks.FailoverManagerCheck;
import org.mfsha.node.checks.HostMounts;
import org.mfsha.node.checks.KernelCheck;
import org.mfsha.node.checks.MasterConfigCheck;
import org.mfsha.node.checks.MovingAddressCheck;
import org.mfsha.node.checks.NameResolutionCheck;
import org.mfsha.node.checks.NameResolver;
import org.mfsha.node.checks.NotChecked;
import org.mfsha.node.checks.StrandedPeersCheck;
import org.mfsha.node.checks.VersionsCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Exports;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.InstallationFiles;
import org.mfsha.node.installation.InterposerProbe;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.installation.MemoryRequirement;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.workers.Failures;

/**
 * Collects the facts about this host for the doctor checks. Modifies nothing, except that {@link KernelCheck},
 * {@link MasterWarningsCheck} and {@link InterposerCheck} briefly create temporary files.
 */
public final class HostChecks {
    private static final Path ROOT = Path.of("/");
    private static final Path PROC = Path.of("/proc");
    private static final Path SYSTEMD = Path.of("/run/systemd/system");
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private final Config config;
    private final AgentState agentState;
    private final NameResolver resolver;
    private final List<Check> checks = new ArrayList<>();
    private boolean hasUnmanagedMaster;

    /** Collects the facts for one check, which may fail with an I/O error. */
    private interface CheckSupplier {
        Check check() throws IOException, InterruptedException;
    }

    private HostChecks(Config config, AgentState agentState, NameResolver resolver) {
        this.config = config;
        this.agentState = agentState;
        this.resolver = resolver;
    }

    /** Collects the facts for all checks that apply to this host. */
    public static List<Check> of(Config config, AgentState agentState) {
        var hostChecks = new HostChecks(config, agentState, NameResolver.ofThisHost());
        hostChecks.collect();
        return List.copyOf(hostChecks.checks);
    }

    /** Collects the checks that need none of the files that the setup of a node writes. */
    public static List<Check> beforeSetup(Config config) {
        var host = new HostChecks(config, AgentState.NEVER_STARTED, NameResolver.ofThisHost());
        host.tryCheck("ports", host::ports);
        if (config.cluster().self().kind().hasReplica()) {
            host.checks.add(KernelCheck.ofThisHost());
            host.checkMasterPorts();
            host.tryCheck("disk", host::disk);
        }
        return List.copyOf(host.checks);
    }

    /** Collects the checks for a new node. Leaves out the one that repeats {@code BootEdit}. */
    public static List<Check> afterSetup(Config config) {
        return of(config, AgentState.NEVER_STARTED).stream()
                .filter(check -> !(check instanceof BootAddressCheck
                        && PendingAdoption.of(config).exists()))
                .toList();
    }

    private void collect() {
        try {
            DataFormat.requireReadableNode(config.local().dataPath());
        } catch (DataFormat.UnsupportedException e) {
            checks.add(new FormatCheck(Failures.message(e)));
            return; // The other checks would take the files of a newer format for damage.
        } catch (IOException e) {
            checks.add(new CheckFailed("the format of DATA_PATH", Failures.message(e)));
        }
        if (!"root".equals(System.getProperty("user.name"))) {
            checks.add(new CheckFailed(
                    "this host completely", "some checks require root privileges; run this command as root"));
        }
        Node self = config.cluster().self();
        checks.add(ConfigurationCheck.of(config));
        checks.add(SilenceCheck.of(config.value(Key.SILENCED_FINDINGS)));
        checks.add(KeyCheck.of(config.local().keyFile()));
        if (self.kind().hasReplica()) {
            collectCandidateChecks();
        }
        tryCheck("voter state", () -> VoterStateCheck.of(config.local().dataPath()));
        tryCheck("the protection from local users", () -> LocalUsersCheck.of(config, PROC));
        if (!agentState.isRunning()) {
            tryCheck("ports", this::ports);
        }
        // The virtual IP of a remote standby is not in use, and need not be that of the leader.
        Optional<VirtualIpConfig> inUse = self.kind() == NodeKind.REMOTE ? Optional.empty() : config.virtualIp();
        Optional<Inet4Address> virtualIp = inUse.map(VirtualIpConfig::address);
        if (UnitsCheck.instanceName(config.source().file()).isEmpty()) {
            virtualIp.ifPresent(address -> checks.add(
                    new NameResolutionCheck(resolver.resolve(NameResolutionCheck.DEFAULT_MASTER_HOST), address)));
        }
        if (inUse.isPresent()) {
            tryCheck("other failover managers", () -> FailoverManagerCheck.of(config));
            tryCheck(
                    "the programs that are tied to the virtual IP",
                    () -> MovingAddressCheck.of(config, agentState.beforeFirstLeader()));
        }
        virtualIp.map(this::serving).ifPresent(checks::addAll);
        boolean isNew = !agentState.isRunning() && agentState.beforeFirstLeader();
        tryCheck("systemd", () -> {
            UnitsCheck units = UnitsCheck.of(
                    ROOT,
                    config.source().file(),
                    config.master().cfg(),
                    config.local().dataPath());
            if (!Files.isDirectory(SYSTEMD) && units.findings().isEmpty()) {
                return new NotChecked("the start at boot", "this host does not run systemd");
            }
            return isNew ? units.beforeFirstStart() : units;
        });
        if (inUse.isPresent() && Files.isDirectory(SYSTEMD)) {
            checkMounts();
        }
        for (String name : List.of("mfschunkserver.cfg", "mfsmetalogger.cfg")) {
            Path cfg = config.master().cfg().resolveSibling(name);
            if (Files.exists(cfg)) {
                tryCheck(
                        cfg.toString(),
                        () -> ChunkserverConfigCheck.of(cfg, MasterConfigFile.read(cfg), resolver, inUse));
            }
        }
    }

    /** Collects the checks that apply only to candidates. */
    private void collectCandidateChecks() {
        Path cfg = config.master().cfg();
        checks.add(KernelCheck.ofThisHost());
        checks.add(MasterConfigCheck.of(config.master(), config.cluster().self().masterAddress()));
        tryCheck("exports", () -> ExportsCheck.of(cfg));
        if (!agentState.isRunning()) { // Otherwise ClusterChecks covers the versions of all candidates.
            String self = config.cluster().self().name();
            tryCheck(
                    "mfsmaster",
                    () -> VersionsCheck.ofHost(
                            self, MasterProgram.version(config.master().program())));
            checkMasterWarnings();
            tryCheck("the interposer", () -> new InterposerCheck(InterposerProbe.runOnHost(config.master())));
            checkMasterPorts();
        }
        config.virtualIpAddresses()
                .forEach(virtualIp -> tryCheck("network configuration", () -> BootAddressCheck.of(ROOT, virtualIp)));
        checks.add(SourceAddressCheck.of(config));
        checkOldestClient();
        tryCheck("disk", this::disk);
        checks.add(EmergencySavesCheck.of(ROOT, cfg));
        tryCheck("DATA_PATH", () -> DataPathCheck.of(config.local().dataPath()));
        tryCheck("clock", () -> ClockCheck.of(ROOT));
        tryCheck("memory", this::memory);
        if (ContainerCheck.isContainer(ROOT)) {
            tryCheck("container", () -> ContainerCheck.of(ROOT));
        }
        config.virtualIp().ifPresent(this::checkContainerMounts);
        if (agentState.beforeFirstLeader()) {
            checkStrandedPeers();
        }
        if (!agentState.isRunning() && agentState.beforeFirstLeader()) {
            boolean permitted = ImportPermit.of(config).isGranted();
            tryCheck(
                    "metadata",
                    () -> ExistingMetadataCheck.of(
                            config.master(), permitted, unmanagedMasterPid().isPresent()));
        }
    }

    private void checkMounts() {
        String instance = UnitsCheck.instanceName(config.source().file())
                .map(name -> "@" + name)
                .orElse("");
        Predicate<String> isThisCluster = master -> resolver.resolve(master)
                .filter(config.virtualIpAddresses()::contains)
                .isPresent();
        try {
            checks.addAll(HostMounts.checks(ROOT, "mfsha-online" + instance + ".service", isThisCluster));
        } catch (IOException e) {
            checks.add(new CheckFailed("the mounts at boot", Failures.message(e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            checks.add(new CheckFailed("the mounts at boot", "the command was interrupted"));
        }
    }

    private void checkMasterWarnings() {
        try {
            checks.addAll(MasterWarningsCheck.of(config.master()));
        } catch (IOException e) {
            checks.add(new CheckFailed("the MooseFS configuration with mfsmaster", Failures.message(e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            checks.add(new CheckFailed("the MooseFS configuration with mfsmaster", "the command was interrupted"));
        }
    }

    private void checkMasterPorts() {
        try {
            Optional<MasterProcess> master = MasterProcess.find(config.master().dataPath());
            if (master.isPresent()) {
                hasUnmanagedMaster = true;
                checks.add(new MasterPortsCheck(
                        master.get().portMismatch(config.master().ports())));
            }
        } catch (IOException e) {
            checks.add(new CheckFailed("the ports of the unmanaged mfsmaster", Failures.message(e)));
        }
    }

    private void checkContainerMounts(VirtualIpConfig virtualIp) {
        try {
            ContainerExportsCheck.of(config, virtualIp).ifPresent(checks::add);
        } catch (IOException e) {
            checks.add(new CheckFailed("mounts in containers", Failures.message(e)));
        }
    }

    private void checkOldestClient() {
        try {
            for (Path replica : replicaDirectories()) {
                Path checkpoint = replica.resolve(ReplicaDir.CHECKPOINT_NAME);
                if (Files.exists(checkpoint)) {
                    MinClientVersion.of(MetadataFile.open(checkpoint))
                            .ifPresent(oldest -> checks.add(new OldestClientCheck(oldest)));
                    return;
                }
            }
        } catch (IOException e) {
            checks.add(new CheckFailed("the metadata", Failures.message(e)));
        }
    }

    private void tryCheck(String subject, CheckSupplier supplier) {
        try {
            checks.add(supplier.check());
        } catch (IOException e) {
            checks.add(new CheckFailed(subject, Failures.message(e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            checks.add(new CheckFailed(subject, "the command was interrupted"));
        }
    }

    /**
     * Returns the checks of the mfsmaster at the virtual IP. A missing reply is not an error if no mfsmaster is known
     * to run. Nor is it one on a witness, because the candidates' firewalls need not admit witnesses.
     */
    private List<Check> serving(Inet4Address virtualIp) {
        try (MasterProbe master = MasterProbe.connect(
                new InetSocketAddress(virtualIp, config.master().ports().clients()), PROBE_TIMEOUT)) {
            var serving = new ServingCheck(master.info(), master.chunkservers(), master.clients());
            var moving = new MovingPeersCheck(serving, adoptionMovesPeers() ? List.of() : config.virtualIpAddresses());
            return config.cluster().self().kind().hasReplica()
                    ? List.of(
                            serving,
                            moving,
                            CopiesCheck.of(master.chunkProgress(), agentState.beforeFirstLeader()),
                            ChunkserverAccessCheck.probe(
                                    serving, config.master().cfg()))
                    : List.of(serving, moving);
        } catch (ProtocolException e) {
            return List.of(new CheckFailed("the status of the serving mfsmaster", Failures.message(e)));
        } catch (IOException e) {
            String subject = "the chunkservers and clients";
            String reason = "no mfsmaster responds at " + virtualIp.getHostAddress() + ":"
                    + config.master().ports().clients();
            boolean mustRespond = (hasUnmanagedMaster || agentState.knowsOfMaster())
                    && config.cluster().self().kind().hasReplica();
            return List.of(
                    mustRespond
                            ? new CheckFailed(subject, reason + " (" + Failures.message(e) + ")")
                            : new NotChecked(subject, reason));
        }
    }

    private Check ports() throws IOException {
        boolean candidate = config.cluster().self().kind().hasReplica();
        int agentPort = config.cluster().agentPort();
        Set<Integer> ports = new TreeSet<>(Set.of(agentPort));
        if (candidate) {
            // The mfsmaster of another file system may use the same ports on a different address.
            Inet4Address virtualIp = config.virtualIp().orElseThrow().address();
            ports.addAll(TcpConnections.listening(config.master().ports().all(), virtualIp));
            ports.addAll(TcpConnections.listening(Set.of(config.master().ports().metaloggers())));
        }
        return new PortsCheck(Listeners.on(ports), agentPort, candidate ? unmanagedMasterPid() : OptionalLong.empty());
    }

    /**
     * Returns the PID of the unmanaged mfsmaster, if any. Must not be called while the agent is running, because the
     * agent holds the same lock to keep other masters from starting.
     */
    private OptionalLong unmanagedMasterPid() throws IOException {
        return pid(MasterProcess.find(config.master().dataPath()));
    }

    private static OptionalLong pid(Optional<MasterProcess> master) {
        return master.map(found -> OptionalLong.of(found.pid())).orElseGet(OptionalLong::empty);
    }

    private Check memory() throws IOException {
        OptionalLong running = managedMasterPid();
        if (running.isEmpty() && !agentState.isRunning()) {
            running = unmanagedMasterPid();
        }
        return running.isPresent()
                ? MemoryCheck.of(MemoryRequirement.forSecondMaster(running.getAsLong(), PROC), PROC)
                : new NotChecked("memory", "no mfsmaster is running on this host, so the need is unknown");
    }

    /** Returns the PID of the mfsmaster that mfsha runs on this host, if any. */
    private OptionalLong managedMasterPid() throws IOException {
        for (Path replica : replicaDirectories()) {
            OptionalLong master = pid(MasterProcess.find(replica));
            if (master.isPresent()) {
                return master;
            }
        }
        return OptionalLong.empty();
    }

    /** Adds the check only if it finds stranded peers, because most hosts have no unmanaged mfsmaster. */
    private void checkStrandedPeers() {
        try {
            StrandedPeersCheck check = StrandedPeersCheck.of(config);
            if (!check.peers().isEmpty()) {
                checks.add(check);
            }
        } catch (IOException e) {
            checks.add(new CheckFailed("connections to the unmanaged mfsmaster", Failures.message(e)));
        }
    }

    private Check disk() throws IOException {
        Path dataPath = config.local().dataPath();
        long metadata = 0;
        for (Path directory : Stream.concat(Stream.of(config.master().dataPath()), replicaDirectories().stream())
                .toList()) {
            metadata = Math.max(metadata, largestMetadataSize(directory));
        }
        return new DiskCheck(
                dataPath, Files.getFileStore(nearestExistingDirectory(dataPath)).getUsableSpace(), metadata);
    }

    /** Returns the given directory if it exists, otherwise its nearest existing ancestor. */
    static Path nearestExistingDirectory(Path directory) {
        Path existing = directory.toAbsolutePath();
        while (!Files.isDirectory(existing)) {
            existing = requireNonNull(existing.getParent());
        }
        return existing;
    }

    private List<Path> replicaDirectories() throws IOException {
        Path parent = config.local().dataPath().resolve("replicas");
        if (!Files.isDirectory(parent)) {
            return List.of();
        }
        try (Stream<Path> found = Files.list(parent)) {
            return found.filter(Files::isDirectory)
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    private static long largestMetadataSize(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return 0;
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(InstallationFiles::isSavedMetadata)
                    .mapToLong(HostChecks::sizeOf)
                    .max()
                    .orElse(0);
        }
    }

    private static long sizeOf(Path file) {
        try {
            return Files.size(file);
        } catch (IOException _) {
            return 0; // The file was deleted after it was listed.
        }
    }

    /** Returns whether the adoption will give the peers on the master's host that node's address. */
    private boolean adoptionMovesPeers() throws IOException {
        return agentState.beforeFirstLeader()
                && !config.cluster().isExternal()
                && (!config.cluster().self().kind().hasReplica() || Exports.admitOwnAddress(config));
    }
}
