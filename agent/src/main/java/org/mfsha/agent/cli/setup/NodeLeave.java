package org.mfsha.agent.cli.setup;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.agent.admin.doctor.UnitsCheck;
import org.mfsha.agent.backup.archive.Catalogue;
import org.mfsha.agent.backup.archive.Restorer;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.status.Status;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.agent.master.Charts;
import org.mfsha.agent.master.ImportPermit;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.MasterProcess;
import org.mfsha.agent.master.OutdatedInstallation;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.InstanceLock;
import org.mfsha.agent.storage.Ownership;
import org.mfsha.agent.storage.VoterStateFile;
import org.mfsha.agent.storage.progress.Progress;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.moosefs.files.MetadataFile;

/**
 * Executes the steps of {@code mfsha leave} on this host, as {@link LeaveRules} decides. Every step can be repeated.
 * Not thread-safe.
 *
 * <p>Renaming the configuration file is the commit point. Before it, the node's data is unchanged, and its agent can be
 * started again. After it, no agent can start, and another run finds the renamed file and only calls {@link #finish}.
 */
public final class NodeLeave {
    private static final String LEAVING = ".leaving";
    private static final String LEAVING_AS_MASTER = ".leaving-as-master";
    private static final String ARCHIVE_PREFIX = "left-";
    private static final long COMMAND_TIMEOUT_MINUTES = 60;
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    private final Path file;
    private final LeaveRules rules;
    private final Config config;
    private final Path data;
    private final Path installation;
    private final OutdatedInstallation outdated;
    private final Consumer<String> output;

    /**
     * Reads the configuration, which an interrupted run may have renamed.
     *
     * @param output receives messages for the operator
     */
    public NodeLeave(Path configFile, LeaveRules rules, Consumer<String> output) throws ConfigException {
        this.rules = rules;
        this.file = configFile.toAbsolutePath().normalize();
        this.config = new ConfigReader().read(renamedFile(file).orElse(file));
        this.data = config.local().dataPath();
        this.installation = config.master().dataPath();
        this.outdated = new OutdatedInstallation(installation);
        this.output = output;
    }

    private static Optional<Path> renamedFile(Path file) {
        return Stream.of(LEAVING, LEAVING_AS_MASTER)
                .map(suffix -> Path.of(file + suffix))
                .filter(renamed -> Files.exists(renamed) && Files.notExists(file))
                .findFirst();
    }

    /** Returns the node's configuration. */
    public Config config() {
        return config;
    }

    /** Returns whether an earlier run has passed the commit point. */
    public boolean isCommitted() {
        return renamedFile(file).isPresent();
    }

    /** Records that this node is the leader of an epoch, and that no other node can take over. */
    public void recordLastLeader(long epoch) throws IOException {
        DurableFile.write(data.resolve("last-leader"), List.of(Long.toString(epoch)));
    }

    /** Returns whether {@link #recordLastLeader} was called in the latest epoch that this node knows. */
    private boolean isLastLeader() throws IOException {
        Optional<List<String>> recorded = DurableFile.read(data.resolve("last-leader"));
        return recorded.isPresent()
                && recorded.get()
                        .equals(List.of(Long.toString(new VoterStateFile(data.resolve("voter-state"))
                                .load()
                                .accepted()
                                .epoch())));
    }

    /**
     * Fails unless this node may leave now.
     *
     * @param status empty if the agent is not running
     */
    public void check(Optional<Status> status) throws IOException {
        // With --force, the voter state may be unreadable.
        boolean lastLeader = !rules.force() && isLastLeader();
        rules.checkNode(config.cluster().self().kind(), status, lastLeader, this::isVirtualIpServed);
    }

    /** Describes the metadata that the plain mfsmaster would load, or fails if it cannot be used. */
    public String describeMetadata() throws IOException {
        return rules.metadata().isPresent()
                ? MetadataFile.open(rules.metadata().get()).path().toString()
                : "the metadata at position " + source().position();
    }

    private LeaveRules.Source source() throws IOException {
        return rules.source(Catalogue.ofPossiblyDamagedNode(data));
    }

    /** Stops the agent, undoes its changes to the network, prepares MASTER_DATA_PATH, and commits. */
    public void commit() throws IOException, InterruptedException {
        if (isSystemdUnit()) {
            run("systemctl", "disable", "--now", UnitsCheck.unitOf(file));
        }
        try (InstanceLock _ = lock()) {
            if (config.cluster().self().kind().hasReplica()) {
                cleanUpCandidate();
            }
            Files.move(
                    file,
                    Path.of(file + (rules.master() ? LEAVING_AS_MASTER : LEAVING)),
                    StandardCopyOption.ATOMIC_MOVE);
            DurableFile.fsyncParent(file);
        }
    }

    private InstanceLock lock() throws IOException {
        try {
            return InstanceLock.acquire(data);
        } catch (IOException e) {
            throw new IOException("could not lock " + data + ": stop the agent, and run this command again as root", e);
        }
    }

    private void cleanUpCandidate() throws IOException, InterruptedException {
        ImportPermit permit = ImportPermit.of(config);
        boolean unmanaged = MasterProcess.find(installation).isPresent();
        // Before the adoption, the virtual IP and MASTER_DATA_PATH belong to the operator's mfsmaster.
        var launcher = new MasterLauncher(
                config, data.resolve("run"), () -> unmanaged || permit.isGranted(), MasterLauncher.Kernel.ofThisHost());
        launcher.awaitOrphanExit();
        launcher.removeStaleVirtualIp();
        // Opening replaces the firewall and routing rules of an agent that has crashed, and closing deletes them.
        VirtualIp.open(config.virtualIps(), config.master().ports(), new KnownConnections())
                .close();
        switch (rules.installation(unmanaged, permit.isOutdated(), this::isVirtualIpServed)) {
            case EXPORT -> {
                install(metadata(), launcher.ownership());
                outdated.release();
            }
            case ARCHIVE -> {
                archiveInstallation();
                outdated.release();
            }
            case KEEP -> {}
        }
    }

    /** Returns whether an mfsmaster on any host accepts connections at the virtual IP. */
    private boolean isVirtualIpServed() {
        try (var socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(
                            config.virtualIpAddresses().getFirst(),
                            config.master().ports().clients()),
                    CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException _) {
            return false; // The expected result: no host has the address, or no process listens.
        }
    }

    private Path metadata() throws IOException, InterruptedException {
        if (rules.metadata().isPresent()) {
            return rules.metadata().get().toRealPath();
        }
        check(Optional.empty()); // The agent may have learned of another leader before it stopped.
        LeaveRules.Source source = source();
        return new Restorer(config.masterFiles(), output, new Progress())
                .skipping(rules.skipped())
                .restoreInDataPath(source.timeline(), _ -> source.version(), data.resolve("run/leave"))
                .path();
    }

    private void install(Path metadata, Ownership ownership) throws IOException {
        if (Files.notExists(installation)) {
            ownership.apply(Files.createDirectories(installation));
        }
        Path temporary = installation.resolve("mfsha.new");
        Files.deleteIfExists(temporary);
        DurableFile.createUnsynced(temporary, Files.getPosixFilePermissions(metadata), Content.of(metadata));
        ownership.apply(temporary);
        DurableFile.fsyncFile(temporary);
        archiveInstallation();
        try {
            new Charts(data).installInto(installation, ownership);
        } catch (IOException e) {
            output.accept("WARNING: could not copy the data of the MooseFS charts: " + e.getMessage());
        }
        DurableFile.install(temporary, installation.resolve("metadata.mfs"));
    }

    private void archiveInstallation() throws IOException {
        Path archive = Files.createTempDirectory(data, "outdated-");
        DurableFile.fsyncDirectory(data);
        for (Path old : outdated.files()) {
            DurableFile.move(old, archive.resolve(old.getFileName()));
        }
    }

    /** Archives DATA_PATH and the configuration file, and starts the plain mfsmaster if this host is to run it. */
    public void finish() throws IOException, InterruptedException {
        Path renamed = renamedFile(file).orElseThrow();
        boolean asMaster = renamed.toString().endsWith(LEAVING_AS_MASTER);
        rules.checkResumption(asMaster);
        // The time of the commit gives the same name in every run. DATA_PATH itself may be a mount point.
        String name = ARCHIVE_PREFIX
                + DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT)
                        .withZone(ZoneOffset.UTC)
                        .format(((FileTime) Files.getAttribute(renamed, "unix:ctime", LinkOption.NOFOLLOW_LINKS))
                                .toInstant());
        Path archive = Files.createDirectories(data.resolve(name));
        try (Stream<Path> entries = Files.list(data)) {
            for (Path entry : entries.toList()) {
                if (!entry.getFileName().toString().matches(ARCHIVE_PREFIX + ".*|lost\\+found")) {
                    Files.move(entry, archive.resolve(entry.getFileName()));
                }
            }
        }
        DurableFile.fsyncDirectory(archive);
        DurableFile.fsyncDirectory(data);
        if (asMaster) {
            startMaster();
        }
        Files.move(renamed, Path.of(file + "." + name));
        DurableFile.fsyncParent(file);
        output.accept("This host has left the cluster. Its data is in " + archive);
    }

    private void startMaster() throws IOException, InterruptedException {
        if (!LeaveRules.mayStartMaster(
                isVirtualIpServed(), MasterProcess.find(installation).isPresent())) {
            outdated.blockStart();
            outdated.renameFiles();
            output.accept("Another mfsmaster serves at the virtual IP, so the metadata in " + installation
                    + " is outdated: do NOT start an mfsmaster with it.");
            return;
        }
        String addresses = VirtualIpConfig.format(config.virtualIps());
        if (config.cluster().isExternal()) {
            output.accept("Stop the failover manager on all hosts, and then add " + addresses + " to this host.");
        } else {
            for (VirtualIpConfig virtualIp : config.virtualIps()) {
                run("ip", "address", "replace", virtualIp.cidr(), "dev", virtualIp.interfaceName());
            }
        }
        if (isSystemdUnit()
                && config.master().cfg().equals(ConfigReader.DEFAULT_FILE.resolveSibling("mfsmaster.cfg"))) {
            run("systemctl", "unmask", "moosefs-master");
            run("systemctl", "enable", "--now", "moosefs-master");
            output.accept("Started and enabled the service moosefs-master.");
        } else {
            output.accept("Start mfsmaster now: " + config.master().program() + " -c "
                    + config.master().cfg() + " start");
        }
        output.accept(
                "Add " + addresses + " to this host's boot configuration, and run `mfsha leave` on all other nodes.");
    }

    /** Returns whether a unit of the mfsha package reads this configuration file. */
    private boolean isSystemdUnit() {
        return Files.isDirectory(Path.of("/run/systemd/system"))
                && file.toString().matches("/etc/mfs/([^/]+/)?mfsha\\.cfg");
    }

    private static void run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).inheritIO().start();
        if (!process.waitFor(COMMAND_TIMEOUT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException(
                    "`" + String.join(" ", command) + "` failed: fix the cause, and run this command again");
        }
    }
}
