package org.mfsha.agent.master;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.mfsha.linux.Processes;
import org.mfsha.linux.gate.Gate;
import org.mfsha.linux.gate.PipeGate;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.AddressRemap;
import org.mfsha.moosefs.config.ChangelogSaveMode;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.config.MetaloggerListenHost;
import org.mfsha.moosefs.config.StartupTimer;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.config.ChunkserverAddresses;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.installation.Charts;
import org.mfsha.node.installation.ConfigStore;
import org.mfsha.node.installation.ConfigValidator;
import org.mfsha.node.installation.EmergencySaves;
import org.mfsha.node.installation.InitialMetadata;
import org.mfsha.node.installation.InterposerProbe;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.installation.OfflineRestore;
import org.mfsha.node.installation.SaveRequest;
import org.mfsha.node.storage.Ownership;

/**
 * Starts an mfsmaster with the configuration from the {@link ConfigStore} and the following overrides:
 * <ul>
 *   <li>{@code DATA_PATH} is the replica directory.
 *   <li>{@code MATOCL_LISTEN_HOST} and {@code MATOCS_LISTEN_HOST} are the virtual IP. If that address is not on an
 *       interface, mfsmaster cannot listen and exits. With several virtual IPs, the client port is bound to all
 *       addresses instead, because mfsmaster accepts only one; the firewall then refuses clients at any other address.
 *   <li>{@code MATOML_LISTEN_PORT}, {@code MATOCS_LISTEN_PORT} and {@code MATOCL_LISTEN_PORT} retain the values they
 *       had when this agent started. mfsmaster rereads them on SIGHUP, but the agent continues to use the old values.
 *   <li>{@code MATOML_LISTEN_HOST} is the node address if the operator has restricted this setting. Standbys replicate
 *       through the node address, which remains when the virtual IP is removed.
 *   <li>{@code REPLICATIONS_DELAY_INIT} disables chunk replication until the chunkservers have registered after a
 *       takeover. MooseFS would count the delay from the start of the process.
 *   <li>{@code CHUNKS_WRITE_REP_LIMIT} is 0 for the same period with MooseFS 3. The end of a write starts a replication
 *       regardless of the delay, even to a chunkserver that has yet to register its copy. That replication fails, and
 *       mfsmaster forgets the copy (chunks.c, chunk_unlock and chunk_got_replicate_status, 3.0.117).
 *   <li>{@code CHUNKS_LOOP_MIN_TIME} is a minute unless the operator has set it. Only that loop repairs a chunk whose
 *       new version has reached no copy (chunks.c, chunk_do_jobs), and a mount retries for only two minutes. MooseFS's
 *       repair queue can lose such a chunk in a takeover, or while only placeholder chunkservers are connected.
 *   <li>The setting of each {@link StartupTimer} is overridden until {@link #endOverride}.
 *   <li>{@code CHANGELOG_SAVE_MODE} is 1 unless the operator chose 2. mfsmaster then writes each entry before it
 *       continues, so the changelog of a crashed master contains every acknowledged operation.
 * </ul>
 */
public final class MasterLauncher {
    private static final Logger LOG = System.getLogger(MasterLauncher.class.getName());

    private static final String NEVER_SECONDS = "1000000000";
    /** MINLOOPTIME in chunks.c, 3.0.117 and 4.59.2. */
    private static final String SHORTEST_LOOP_SECONDS = "60";

    private static final long GUARD_TIMEOUT_SECONDS = 5;
    /** The kernel needs some time to free the memory of a large mfsmaster that was killed. */
    private static final Duration ORPHAN_EXIT_TIMEOUT = Duration.ofSeconds(30);

    private final Config config;
    private final VirtualIpConfig virtualIpConfig;
    private volatile boolean metaloggerPortOnAllAddresses;

    /** Determined when a standby starts, because a takeover must not wait for the kernel's list of interfaces. */
    private volatile Optional<Inet4Address> ownAddress = Optional.empty();

    private final Path runDirectory;
    private final RunFiles files;
    private final BooleanSupplier unmanagedMasterServing;
    private final Kernel kernel;
    private final MasterProgram program;
    private final ConfigStore configStore;
    private final ConfigValidator validator;
    private final InterposerVerdict interposerVerdict;
    private final Charts charts;
    private final AtomicLong revision = new AtomicLong();

    /**
     * For each replica directory, the configuration revision that its mfsmaster has read or will read when it handles a
     * pending signal.
     */
    private final Map<Path, Long> revisionsRead = new ConcurrentHashMap<>();

    private volatile Optional<Path> replicationEnabledDir = Optional.empty();
    private final Map<StartupTimer, Path> endedOverrides = new ConcurrentHashMap<>();
    private volatile MasterConfigFile latestConfigured = MasterConfigFile.parse("");
    private volatile String version = "";
    private final Map<Path, String> versionsByReplica = new ConcurrentHashMap<>();
    private final Map<Path, SharedConfig> configsByReplica = new ConcurrentHashMap<>();
    private final MetadataFormats formats = new MetadataFormats();

    /** The operations of a standby that need privileges or a real mfsmaster. Unit tests replace them. */
    public interface Kernel {
        /** Starts a guard with the given command line, whose mfsmaster loads the interposer. */
        Process startGuard(List<String> command, Interposer interposer) throws IOException;

        /** See {@link Interposer#attach}. */
        default void attach(Interposer interposer, long pid) throws IOException {
            interposer.attach(pid);
        }

        /** Runs the self-test of the interposer; see {@link InterposerProbe#run}. */
        Optional<InterposerProbe.Failure> run(InterposerProbe probe) throws IOException, InterruptedException;

        /** Creates a gate for a changelog file; see {@link PipeGate#open}. */
        Gate openGate(Path directory, ChangelogFile changelog, long checkpointVersion) throws IOException;

        /** Returns the production implementation. */
        static Kernel ofThisHost() {
            return new Kernel() {
                @Override
                public Process startGuard(List<String> command, Interposer interposer) throws IOException {
                    ProcessBuilder builder = MasterProgram.processBuilder(command);
                    interposer.addTo(builder.environment());
                    return Processes.start(builder);
                }

                @Override
                public Optional<InterposerProbe.Failure> run(InterposerProbe probe)
                        throws IOException, InterruptedException {
                    return probe.run();
                }

                @Override
                public Gate openGate(Path directory, ChangelogFile changelog, long checkpointVersion)
                        throws IOException {
                    return PipeGate.open(
                            directory,
                            changelog.file(),
                            checkpointVersion,
                            changelog::sizeBytes,
                            changelog::nextVersion);
                }
            };
        }
    }

    /**
     * @param config the configuration of a candidate
     * @param runDirectory the directory for generated configuration files and logs
     * @param unmanagedMasterServing reports whether an unmanaged mfsmaster is serving at the virtual IP on this host.
     *     If so, the virtual IP is left in place until an mfsmaster started by this launcher serves.
     */
    public MasterLauncher(Config config, Path runDirectory, BooleanSupplier unmanagedMasterServing, Kernel kernel) {
        this.kernel = kernel;
        this.config = config;
        this.virtualIpConfig = config.virtualIp().orElseThrow();
        this.runDirectory = runDirectory;
        this.files = new RunFiles(runDirectory);
        this.unmanagedMasterServing = unmanagedMasterServing;
        this.program = new MasterProgram(config.master().program());
        this.configStore = new ConfigStore(config.master().cfg(), runDirectory.resolveSibling(ConfigStore.FILE_NAME));
        this.charts = new Charts(config.local().dataPath());
        this.validator =
                new ConfigValidator(config.master().program(), configStore, runDirectory.resolve("validation"));
        this.interposerVerdict = new InterposerVerdict(
                program,
                () -> kernel.run(
                        new InterposerProbe(config.master().program(), user(), runDirectory.resolve("self-test"))));
    }

    /** Returns the result of the interposer's self-test, which {@link #launchStandby} runs for each new program. */
    public InterposerVerdict interposerVerdict() {
        return interposerVerdict;
    }

    /** Returns the store for the MooseFS configuration that is in effect on this node. */
    public ConfigStore configStore() {
        return configStore;
    }

    /** Returns the validator that checks configurations with this node's mfsmaster. */
    public ConfigValidator validator() {
        return validator;
    }

    /** Returns this node's copy of MooseFS's chart data, which every new standby receives. */
    public Charts charts() {
        return charts;
    }

    /**
     * Records that the configuration in effect, or an account that it refers to, has changed since the running
     * processes read it.
     */
    public void configChanged() {
        revision.incrementAndGet();
    }

    /**
     * Instructs an mfsmaster to reload its configuration if the configuration has changed. A standby's mfsmaster
     * reloads when its gate opens, before it reads the first request: the signal waits in a pipe, and a connection is
     * not read in the loop iteration that accepts it (main.c, mainloop).
     */
    public void reloadIfChanged(Path replicaDir, GuardedMaster master) throws IOException {
        if (revisionsRead.getOrDefault(replicaDir, -1L) != revision.get()) {
            writeConfiguration(replicaDir);
            master.interposer().restrictChunkservers(movingAddresses(), ownAddress);
            master.reload();
        }
    }

    /**
     * Returns whether a standby was started before the cluster's configuration arrived, and replays the changelog
     * differently. It cannot reload before the takeover. Does not block.
     */
    public boolean replaysWithOwnSettings(Path replicaDir) {
        SharedConfig started = configsByReplica.get(replicaDir);
        return started != null && started.version() == 0 && configStore.replaysDifferentlyFrom(started);
    }

    /** Returns the addresses with which no chunkserver may register, under the configuration in effect. */
    private List<Inet4Address> movingAddresses() throws IOException {
        MasterConfigFile file = MasterConfigFile.parse(configStore.current().text(SettingsFile.MASTER));
        return ChunkserverAddresses.moving(config.virtualIpAddresses(), AddressRemap.of(file));
    }

    /** Returns the user and group that mfsmaster runs as. */
    public Ownership ownership() throws IOException {
        return configStore.ownership();
    }

    private MasterUser user() throws IOException {
        return MasterUser.of(MasterConfigFile.read(config.master().cfg()));
    }

    /**
     * Returns the release of the mfsmaster that has loaded a replica. Without such a replica, returns that of the most
     * recently started mfsmaster, or empty if none has been started. Does not block.
     */
    public Optional<MasterRelease> runningRelease(Optional<Path> replicaDir) {
        return formats.releaseOf(replicaDir.map(versionsByReplica::get).orElse(version));
    }

    /** Returns the release of the installed mfsmaster binary, or empty if the binary cannot be run. */
    public Optional<MasterRelease> installedRelease() {
        return formats.releaseOf(installedVersion());
    }

    /**
     * Returns the version reported by the installed mfsmaster binary, or an empty string if the binary cannot be run.
     */
    public String installedVersion() {
        try {
            return program.version();
        } catch (IOException _) {
            return ""; // The package is being installed or removed. An attempt to start mfsmaster reports the error.
        }
    }

    /** Determines the metadata format of the {@link #installedRelease}, by running it briefly. Not reentrant. */
    public void examineFormat() throws IOException, InterruptedException {
        // The restore gets its own directory, because a verification may be running another one with the configuration
        // and the log in the run directory.
        Path logs = Files.createDirectories(runDirectory.resolve("format-log"));
        formats.examine(
                program, offlineRestore(logs, OfflineRestore.RestorePriority.URGENT), runDirectory.resolve("format"));
    }

    /**
     * Hides the emergency metadata files of this host and watches for new ones. Must precede {@link #launchStandby}.
     */
    public EmergencySaves.Watch excludeEmergencySaves() throws IOException {
        return new EmergencySaves(Path.of("/"), user()).hideAndWatch();
    }

    /** Creates the gate for a replica's changelog. Must precede {@link #launchStandby}. */
    public Gate openGate(ReplicaDir replica, ChangelogFile changelog) throws IOException {
        return kernel.openGate(files.gate(replica.directory()), changelog, replica.checkpointVersion());
    }

    /**
     * Starts an mfsmaster that loads a replica and then blocks at the gate on the replica's changelog.
     *
     * @param replicaDir must belong to mfsmaster's user
     */
    public GuardedMaster launchStandby(Path replicaDir) throws IOException, InterruptedException {
        files.deleteStaleFiles(requireNonNull(replicaDir.toAbsolutePath().getParent()));
        Path cfg = files.configuration(replicaDir);
        revisionsRead.keySet().removeIf(Files::notExists);
        versionsByReplica.keySet().removeIf(Files::notExists);
        configsByReplica.keySet().removeIf(Files::notExists);
        configsByReplica.put(replicaDir, configStore.current());
        version = program.version();
        versionsByReplica.put(replicaDir, version);
        try {
            charts.installInto(replicaDir, ownership());
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not copy the data of the MooseFS charts to the new standby: {0}",
                    e.getMessage());
        }
        writeConfiguration(replicaDir);
        List<String> command = new ArrayList<>();
        command.add(config.local().guardProgram().toString());
        if (config.cluster().isExternal()) {
            command.add("--external-address");
        } else if (unmanagedMasterServing.getAsBoolean()) {
            command.add("--inherit-address");
        }
        command.addAll(List.of(
                "--user",
                Integer.toUnsignedString((int) Files.getAttribute(replicaDir, "unix:uid")),
                "--gate",
                files.gate(replicaDir).toString(),
                "--node-address",
                nodeAddress().getHostAddress()));
        command.addAll(addressOptions());
        command.addAll(List.of("--", config.master().program().toString(), "-f", "-a", "-c", cfg.toString(), "start"));
        Interposer interposer = openInterposer(replicaDir);
        try {
            ownAddress = ChunkserverAddresses.own(
                    config.cluster().self(),
                    config.virtualIpAddresses(),
                    Host.local().addresses());
            interposer.restrictChunkservers(movingAddresses(), ownAddress);
            Process guard = kernel.startGuard(command, interposer);
            return GuardedMaster.attach(guard, interposer, files.log(replicaDir), this::removeStaleVirtualIp);
        } catch (IOException e) {
            interposer.close();
            throw e;
        }
    }

    /** Connects to the interposer of a standby's mfsmaster, which must have loaded its metadata. */
    public void attachInterposer(GuardedMaster master, long pid) throws IOException {
        kernel.attach(master.interposer(), pid);
    }

    /** A standby without the interposer never takes over, but it still stores a copy of each change. */
    private Interposer openInterposer(Path replicaDir) throws IOException, InterruptedException {
        Optional<InterposerProbe.Failure> failure = interposerVerdict.failure();
        if (failure.isPresent()) {
            String reason = failure.get().cause() + "; " + failure.get().remedy();
            if (failure.get().equals(InterposerProbe.Failure.NO_EXEC)) {
                throw new IOException(reason);
            }
            return Interposer.inactive(reason);
        }
        MasterPorts ports = config.master().ports();
        try {
            return Interposer.open(files.socket(replicaDir), ports.metaloggers(), ports.chunkservers())
                    .verifiedBy(interposerVerdict.verification());
        } catch (IOException e) {
            return Interposer.inactive("could not create " + files.socket(replicaDir)
                    + " or the memory that is shared with mfsmaster: " + e.getMessage());
        }
    }

    private List<String> addressOptions() {
        return config.virtualIps().stream()
                .flatMap(virtualIp -> Stream.of(
                        "--interface",
                        virtualIp.interfaceName(),
                        "--address",
                        virtualIp.address().getHostAddress() + "/" + prefixLength(virtualIp)))
                .toList();
    }

    /**
     * Returns the prefix length for the virtual IP. If this host has another address in the same network, the prefix
     * length of that address is used, even if VIRTUAL_IP specifies /32. Only then do local connections to the virtual
     * IP use the host's permanent address as their source. Otherwise mfsmaster would register a local chunkserver under
     * the virtual IP, which moves between hosts.
     */
    private static int prefixLength(VirtualIpConfig virtualIp) {
        return Host.local().addresses().stream()
                .filter(assigned -> assigned.interfaceName().equals(virtualIp.interfaceName())
                        && !assigned.address().equals(virtualIp.address())
                        && assigned.subnetContains(virtualIp.address()))
                .mapToInt(Host.AssignedAddress::prefixLength)
                .findFirst()
                .orElse(virtualIp.prefixLength());
    }

    /**
     * Returns the node address at which this agent reaches the most recently started mfsmaster. That mfsmaster must not
     * serve while the address is missing. With several networks, the address in the client network is preferred, so
     * that any other network may fail.
     */
    public Inet4Address nodeAddress() {
        Node self = config.cluster().self();
        return metaloggerPortOnAllAddresses
                ? virtualIpConfig.addressInSubnet(self).orElseGet(self::masterAddress)
                : self.masterAddress();
    }

    /** Returns a client that requests a metadata save from a serving mfsmaster. */
    public SaveRequest saveRequest() {
        return new SaveRequest(config.master().program());
    }

    /** Writes the metadata of an empty file system to an empty directory. */
    public void createEmptyMetadata(Path directory) throws IOException, InterruptedException {
        InitialMetadata.create(directory, offlineRestore(OfflineRestore.RestorePriority.URGENT));
    }

    /** Returns an {@link OfflineRestore} that restores copies of replicas, without using the network. */
    public OfflineRestore offlineRestore(OfflineRestore.RestorePriority priority) throws IOException {
        return offlineRestore(runDirectory, priority);
    }

    private OfflineRestore offlineRestore(Path logs, OfflineRestore.RestorePriority priority) throws IOException {
        return new OfflineRestore(
                config.master().program(), configStore.masterCfg(configStore.current()), ownership(), logs, priority);
    }

    /**
     * Waits until all processes started by a previous agent on this node have exited.
     *
     * @throws IOException if a process does not exit
     */
    public void awaitOrphanExit() throws IOException, InterruptedException {
        Set<String> users = new HashSet<>(Set.of(ownership().user().getName()));
        ProcessHandle.current().info().user().ifPresent(users::add);
        OrphanProcesses.awaitExit(runDirectory, users, ORPHAN_EXIT_TIMEOUT);
    }

    /**
     * Removes the virtual IP from the interface, regardless of how it was added, by running a guard, which removes the
     * address at startup. Does nothing if an external failover manager owns the address or an unmanaged mfsmaster is
     * serving at it.
     *
     * @throws IOException if the address cannot be removed
     */
    public void removeStaleVirtualIp() throws IOException, InterruptedException {
        if (config.cluster().isExternal() || unmanagedMasterServing.getAsBoolean()) {
            return;
        }
        List<String> command =
                new ArrayList<>(List.of(config.local().guardProgram().toString()));
        command.addAll(addressOptions());
        command.addAll(List.of("--", "/bin/true"));
        Process guard = Processes.start(new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD));
        if (!guard.waitFor(GUARD_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            guard.destroyForcibly();
            throw new IOException("could not remove the stale virtual IP within " + GUARD_TIMEOUT_SECONDS + " s");
        }
    }

    /**
     * Enables chunk replication from the next reload of this replica's mfsmaster, regardless of the uptime of the
     * process.
     */
    public void allowReplication(Path replicaDir) throws IOException {
        replicationEnabledDir = Optional.of(replicaDir);
        writeConfiguration(replicaDir);
    }

    /** Returns how long after a takeover a timer is overridden, as of the latest start or reload of an mfsmaster. */
    public Duration overrideDuration(StartupTimer timer) {
        return timer.duration(latestConfigured);
    }

    /** Returns the password of the chunkservers, as of the latest start or reload of an mfsmaster. */
    public Optional<String> authCode() {
        return latestConfigured.value(MasterConfigFile.AUTH_CODE);
    }

    /** Applies the operator's setting for a timer from the next reload of this replica's mfsmaster. */
    public void endOverride(StartupTimer timer, Path replicaDir) throws IOException {
        endedOverrides.put(timer, replicaDir);
        writeConfiguration(replicaDir);
    }

    private synchronized void writeConfiguration(Path replicaDir) throws IOException {
        long written = revision.get();
        String address = virtualIpConfig.address().getHostAddress();
        MasterConfigFile configured = configStore.export(runDirectory);
        Map<String, String> overrides = new HashMap<>();
        boolean replicating = replicationEnabledDir.equals(Optional.of(replicaDir));
        overrides.put(MasterConfigFile.REPLICATIONS_DELAY_INIT, replicating ? "0" : NEVER_SECONDS);
        if (!replicating
                && MooseVersion.parse(version)
                        .filter(known -> known.major() < 4)
                        .isPresent()) {
            overrides.put(MasterConfigFile.CHUNKS_WRITE_REP_LIMIT, "0,0,0,0");
        }
        if (configured.value(MasterConfigFile.CHUNKS_LOOP_MIN_TIME).isEmpty()) {
            overrides.put(MasterConfigFile.CHUNKS_LOOP_MIN_TIME, SHORTEST_LOOP_SECONDS);
        }
        latestConfigured = configured;
        for (StartupTimer timer : StartupTimer.values()) {
            if (!replicaDir.equals(endedOverrides.get(timer))) {
                overrides.put(timer.key(), timer.override(configured));
            }
        }
        overrides.putAll(config.master().ports().settings());
        overrides.put(MasterConfigFile.DATA_PATH, replicaDir.toString());
        MetaloggerListenHost metaloggers =
                MetaloggerListenHost.of(configured, config.cluster().self().masterAddress());
        metaloggerPortOnAllAddresses = metaloggers.isWildcard();
        overrides.put(MasterConfigFile.METALOGGERS_HOST, metaloggers.effective());
        overrides.put(MasterConfigFile.CHUNKSERVERS_HOST, address);
        overrides.put(MasterConfigFile.CLIENTS_HOST, config.virtualIps().size() > 1 ? "*" : address);
        MasterConfigFile derived = ChangelogSaveMode.withForegroundWrites(configured.with(overrides));
        ConfigStore.writeForMaster(files.configuration(replicaDir), derived.text(), ownership());
        revisionsRead.put(replicaDir, written);
    }
}
