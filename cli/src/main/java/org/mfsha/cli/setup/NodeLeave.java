package org.mfsha.cli.setup;

import java.io.Closeable;
import java.io.IOException;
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
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.cli.doctor.UnitsCheck;
import org.mfsha.core.NodeKind;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.replay.PlaceholderRemoval;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Restorer;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.installation.Charts;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.Status;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.Dissolution;
import org.mfsha.node.storage.InstanceLock;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.VoterStateFile;
import org.mfsha.node.storage.progress.Progress;

/**
 * Executes the steps of {@code mfsha leave} on this host, as {@link LeaveRules} decides. Every step can be repeated.
 * Not thread-safe.
 *
 * <p>Renaming the configuration file is the commit point, which is the point of no return. Before it, the node's data
 * is unchanged, and the operator or a reboot can start the agent again. After it, no agent can start. If the command is
 * run again then, it finds the renamed file and only calls {@link #finish}.
 *
 * <p>Clients wait from the stop of the agent until the plain mfsmaster listens. No step in between may access MooseFS,
 * because it would hang. That includes a reload of systemd; see {@link PlainMaster}.
 */
public final class NodeLeave {
    private static final String LEAVING = ".leaving";
    private static final String LEAVING_AS_MASTER = ".leaving-as-master";
    private static final String ARCHIVE_PREFIX = "left-";

    private final Path file;
    private final LeaveRules rules;
    private final Config config;
    private final Path data;
    private final Path installation;
    private final OutdatedInstallation outdated;
    private final Consumer<String> output;
    private final LeavingHost host;
    private final PlainMaster plainMaster;
    private boolean sawDissolution;

    /**
     * Reads the configuration, which an interrupted run may have renamed.
     *
     * @param output receives messages for the operator
     */
    public NodeLeave(Path configFile, LeaveRules rules, Consumer<String> output) throws ConfigException {
        this(configFile, rules, output, RealLeavingHost::new);
    }

    NodeLeave(Path configFile, LeaveRules rules, Consumer<String> output, BiFunction<Path, Config, LeavingHost> hosts)
            throws ConfigException {
        this.rules = rules;
        this.file = configFile.toAbsolutePath().normalize();
        this.config = new ConfigReader().read(renamedFile(file).orElse(file));
        this.data = config.local().dataPath();
        this.installation = config.master().dataPath();
        this.outdated = new OutdatedInstallation(installation);
        this.output = output;
        this.host = hosts.apply(file, config);
        this.plainMaster = new PlainMaster(config, host, UnitsCheck.unitOf(file), output);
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

    /** Returns whether a run with this configuration file was interrupted after the commit point. */
    public static boolean isCommitted(Path configFile) {
        return renamedFile(configFile).isPresent();
    }

    /**
     * Takes a lock that keeps a second {@code mfsha leave} from running until the result is closed. Otherwise a run
     * with {@code --cancel} could let the other nodes take over again while another run stops the agent.
     */
    public Closeable excludeOtherRuns() throws IOException {
        return excludeOtherRuns(data);
    }

    /** Takes the same lock for the node with this DATA_PATH. The setup holds it too while it changes the host. */
    static Closeable excludeOtherRuns(Path data) throws IOException {
        DataFormat.requireReadableNode(data);
        return InstanceLock.onDirectory(data.resolve("leave"), "setup or `mfsha leave`")::close;
    }

    /**
     * Records that this node is the leader of the given epoch, and that {@code mfsha leave --master} has kept all other
     * nodes from taking over. See {@link Dissolution#recordLastLeader}.
     */
    public void recordLastLeader(long epoch) throws IOException {
        new Dissolution(data).recordLastLeader(epoch);
    }

    /**
     * Deletes the record that no other node can take over from this one. Call this before any step that lets another
     * node take over again. See {@link Dissolution#forgetLastLeader}.
     */
    public void forgetLastLeader() throws IOException {
        new Dissolution(data).forgetLastLeader();
    }

    /**
     * Returns the node that has dissolved the cluster with {@code mfsha leave --master}; empty if no other node has.
     */
    public Optional<String> dissolvedBy() throws IOException {
        return new Dissolution(data).dissolvedBy();
    }

    /**
     * Returns whether {@code mfsha leave --master} has recorded that no other node can take over from this one, and the
     * recorded epoch is still the latest that this node has accepted.
     */
    private boolean isLastLeader() throws IOException {
        Optional<Long> recorded = new Dissolution(data).lastLeaderEpoch();
        return recorded.isPresent() && recorded.get() == acceptedEpoch();
    }

    /** Returns the latest epoch that this node has accepted. */
    public long acceptedEpoch() throws IOException {
        return new VoterStateFile(data.resolve("voter-state")).load().accepted().epoch();
    }

    /**
     * Fails unless this node may leave now.
     *
     * @param status empty if the agent is not running
     */
    public void check(Optional<Status> status) throws IOException {
        DataFormat.requireReadableNode(data);
        // With --force, the voter state is not read, because it may be damaged.
        boolean lastLeader = !rules.force() && isLastLeader();
        rules.checkNode(config.cluster().self().kind(), status, lastLeader, host::isServedElsewhere);
    }

    /**
     * Returns the risks of leaving that can be determined while the agent is not running. The only such risk is that
     * this candidate may have the last copy of the metadata while no mfsmaster serves. May take a second.
     */
    public List<Risk> risksWithoutAgent() {
        Node self = config.cluster().self();
        return self.kind() == NodeKind.CANDIDATE && mayHaveServed() && !host.isServedElsewhere()
                ? List.of(RiskRule.lastCopy(self.name()))
                : List.of();
    }

    /** Returns whether this node may belong to a cluster that has had a leader, and that was not superseded. */
    private boolean mayHaveServed() {
        Path voterState = data.resolve("voter-state");
        try {
            VoterState state = new VoterStateFile(voterState).load();
            return state.accepted().epoch() > 0 && !state.isSuperseded();
        } catch (IOException _) {
            return Files.exists(voterState); // A damaged file proves nothing. A node that has never run has none.
        }
    }

    /** Returns whether an mfsmaster on another host accepts connections at the virtual IP. May take a second. */
    public boolean isServedElsewhere() {
        return host.isServedElsewhere();
    }

    /** Describes the metadata that the plain mfsmaster would load, or fails if it cannot be used. */
    public String describeMetadata() throws IOException {
        if (rules.metadata().isPresent()) {
            return MetadataFile.open(rules.metadata().get()).path().toString();
        }
        LeaveRules.Source source = source();
        Optional<Segment> checkpoint = source.timeline().checkpointFor(source.version());
        if (checkpoint.isPresent()) {
            long bytes = Files.size(checkpoint.get().file());
            for (Path directory : List.of(data, installation)) {
                if (Files.isDirectory(directory)) {
                    LeaveRules.checkSpace(
                            directory, Files.getFileStore(directory).getUsableSpace(), bytes);
                }
            }
        }
        return "the metadata at position " + source.position();
    }

    private LeaveRules.Source source() throws IOException {
        return rules.source(Catalogue.ofPossiblyDamagedNode(data));
    }

    /**
     * Stops the agent, undoes its changes to the network, prepares MASTER_DATA_PATH, and commits.
     *
     * @param status the result of the last {@link #check}; empty if the agent is not running
     */
    public void commit(Optional<Status> status) throws IOException, InterruptedException {
        sawDissolution = status.stream()
                .flatMap(known -> known.nodes().stream())
                .anyMatch(node -> node.isBlockedBy(Reason.DISSOLVED));
        if (rules.master() && status.filter(LeaveRules::isServing).isPresent()) {
            plainMaster.prepare();
            host.rememberConnections();
        }
        if (host.hasSystemd()) {
            host.run("systemctl", "stop", UnitsCheck.unitOf(file));
        }
        try (InstanceLock _ = lock()) {
            if (config.cluster().self().kind().hasReplica()) {
                cleanUpCandidate(status.flatMap(Status::leader).isPresent());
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

    /**
     * Undoes the agent's changes to the network, and exports or archives the metadata in MASTER_DATA_PATH.
     *
     * @param wasServing whether the cluster had a leader until this run stopped the agent. Only then can the export use
     *     the metadata that mfsmaster has saved at its exit
     */
    private void cleanUpCandidate(boolean wasServing) throws IOException, InterruptedException {
        ImportPermit permit = ImportPermit.of(config);
        boolean unmanaged = host.isMasterRunning();
        // Before the adoption, the virtual IP and MASTER_DATA_PATH belong to the operator's mfsmaster.
        host.cleanUpAfterAgent(unmanaged || permit.isGranted());
        switch (rules.installation(unmanaged, permit.isOutdated())) {
            case EXPORT -> {
                install(metadata(wasServing));
                outdated.release();
            }
            case ARCHIVE -> {
                outdated.renameFiles();
                outdated.release();
            }
            case KEEP -> {}
        }
    }

    private Path metadata(boolean wasServing) throws IOException, InterruptedException {
        if (rules.metadata().isPresent()) {
            return rules.metadata().get().toRealPath();
        }
        if (!rules.force() && !isLastLeader()) {
            throw new IOException("the epoch changed while the agent was stopping, so another node may have newer"
                    + " metadata: start the agent, and run this command again on the leader");
        }
        Optional<Path> saved = wasServing ? rules.savedAtExit(Catalogue.ofNode(data)) : Optional.empty();
        if (saved.isPresent()) {
            return saved.get();
        }
        LeaveRules.Source source = source();
        return new Restorer(config.masterFiles(), output, new Progress())
                .skipping(rules.skipped())
                .restoreInDataPath(source.timeline(), _ -> source.version(), data.resolve("run/leave"))
                .path();
    }

    private void install(Path metadata) throws IOException {
        Ownership ownership =
                Ownership.of(MasterUser.of(MasterConfigFile.read(config.master().cfg())));
        if (Files.notExists(installation)) {
            ownership.apply(Files.createDirectories(installation));
        }
        Path temporary = installation.resolve("mfsha.new");
        Files.deleteIfExists(temporary);
        if (rules.metadata().isPresent() || !tryLink(temporary, metadata)) {
            DurableFile.createUnsynced(temporary, Files.getPosixFilePermissions(metadata), Content.of(metadata));
        }
        if (!PlaceholderRemoval.apply(temporary)) {
            output.accept(Restorer.PLACEHOLDERS_REMAIN);
        }
        ownership.apply(temporary);
        DurableFile.fsyncFile(temporary);
        outdated.renameFiles();
        try {
            new Charts(data).installInto(installation, ownership);
        } catch (IOException e) {
            output.accept("WARNING: could not copy the data of the MooseFS charts: " + e.getMessage());
        }
        DurableFile.install(temporary, installation.resolve("metadata.mfs"));
    }

    /**
     * Creates a hard link to a metadata file, and returns whether that has worked. A link is faster than a copy. It is
     * as safe, because mfsmaster renames a metadata file but never writes to it again (metadata.c).
     */
    private static boolean tryLink(Path link, Path existing) {
        try {
            Files.createLink(link, existing);
            return true;
        } catch (IOException _) {
            return false; // Probably another file system. The caller copies the file, which reports any other error.
        }
    }

    /**
     * Disables the agent, archives DATA_PATH and the configuration file, and starts the plain mfsmaster if this host is
     * to run it.
     *
     * @throws IOException also if this host has left, but did not start its mfsmaster because another one serves
     */
    public void finish() throws IOException, InterruptedException {
        DataFormat.requireReadableNode(data);
        Path renamed = renamedFile(file).orElseThrow();
        boolean asMaster = renamed.toString().endsWith(LEAVING_AS_MASTER);
        rules.checkResumption(asMaster);
        // The unit is also stopped, because systemd keeps trying to start the agent if the host has rebooted since the
        // commit point.
        if (host.hasSystemd()) {
            host.run("systemctl", "disable", "--no-reload", "--now", UnitsCheck.unitOf(file));
        }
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
        boolean superseded = asMaster && plainMaster.hasRival();
        if (superseded) {
            outdated.blockStart();
            outdated.renameFiles();
        } else {
            if (asMaster) {
                plainMaster.start();
            }
            archiveOutdatedFiles(archive);
        }
        var undo = new SetupUndo(config, new SetupLog(archive), undoScope(archive, asMaster), output);
        undo.revertSettings();
        PendingAdoption pending = PendingAdoption.of(config);
        if (pending.exists()) {
            undo.checkBootConfiguration();
            pending.delete();
        }
        Files.move(renamed, Path.of(file + "." + name));
        DurableFile.fsyncParent(file);
        undo.deleteFiles();
        output.accept("This host has left the cluster. Its data is in " + archive);
        if (superseded) {
            throw new IOException("another mfsmaster serves at the virtual IP, so the metadata in " + installation
                    + " is outdated: do NOT start an mfsmaster with it");
        }
    }

    /**
     * Moves the renamed files of MASTER_DATA_PATH into the archive. This is the last step, because it may have to copy
     * gigabytes to another file system.
     */
    private void archiveOutdatedFiles(Path archive) throws IOException {
        if (config.cluster().self().kind().hasReplica() && !outdated.isMarked()) {
            for (Path old : outdated.renamedFiles()) {
                Path target = archive.resolve(old.getFileName());
                Files.deleteIfExists(target); // The copy of an interrupted run may be incomplete.
                DurableFile.move(old, target);
            }
        }
    }

    private SetupUndo.Scope undoScope(Path archive, boolean asMaster) {
        try {
            return SetupUndo.Scope.of(
                    HostSetup.hasHadLeader(archive)
                            && !PendingAdoption.of(config).exists(),
                    asMaster
                            || sawDissolution
                            || new Dissolution(archive).dissolvedBy().isPresent());
        } catch (IOException _) {
            return SetupUndo.Scope.of(true, asMaster); // A damaged file does not prove that the cluster never served.
        }
    }
}
