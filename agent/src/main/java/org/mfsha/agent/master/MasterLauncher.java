package org.mfsha.agent.master;

import java.io.IOException;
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
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.store.Ownership;
import org.mfsha.moosefs.config.ChangelogSaveMode;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.config.MetaloggersHost;

/**
 * Starts an mfsmaster with the configuration of the {@link ConfigStore} and a few overrides:
 *
 * <ul>
 *   <li>{@code DATA_PATH}: the image;
 *   <li>{@code MATOCL_LISTEN_HOST}, {@code MATOCS_LISTEN_HOST} = shared address: without it on an interface mfsmaster
 *       cannot listen, and ends;
 *   <li>{@code MATOML_LISTEN_PORT}, {@code MATOCS_LISTEN_PORT}, {@code MATOCL_LISTEN_PORT}: as the file said when this agent was
 *       started. mfsmaster reads them again on SIGHUP, and everything else here goes by the old ones;
 *   <li>{@code MATOML_LISTEN_HOST}, if the administrator restricted it: the node's own address. Standbys replicate over that one,
 *       which stays when the shared one goes;
 *   <li>{@code REPLICATIONS_DELAY_INIT}: no replication of chunks until the chunkservers have registered after a takeover;
 *       MooseFS would count from the start of the process;
 *   <li>{@code CHANGELOG_SAVE_MODE = 1} unless the administrator chose: the changelog is written before mfsmaster goes
 *       on, so that a dead master's file holds everything it acknowledged.
 * </ul>
 */
public final class MasterLauncher {

    private static final String NEVER_SECONDS = "1000000000";
    private static final long GUARD_SECONDS = 5;
    /** The memory of a large mfsmaster that was killed takes a while to be given back. */
    private static final Duration LEFTOVER_LIMIT = Duration.ofSeconds(30);

    private final Config config;
    private final AddressConfig shared;
    private volatile boolean servesMetaloggersEverywhere;
    private final Path runDirectory;
    private final RunFiles files;
    private final BooleanSupplier isInherited;
    private final MasterProgram program;
    private final ConfigStore configStore;
    private final ConfigValidator validator;
    private final AtomicLong revision = new AtomicLong();

    /** The revision of the configuration that each image's mfsmaster has read, or will read after the signal it was sent. */
    private final Map<Path, Long> revisionsRead = new ConcurrentHashMap<>();

    private volatile Optional<Path> replicatingImage = Optional.empty();
    private volatile String version = "";

    /**
     * @param config of a candidate
     * @param runDirectory where derived configurations and logs go
     * @param isInherited whether an mfsmaster that mfsha did not start serves at the shared address here: then the address
     *     stays until one that was started here serves
     */
    public MasterLauncher(Config config, Path runDirectory, BooleanSupplier isInherited) {
        this.config = config;
        this.shared = config.address().orElseThrow();
        this.runDirectory = runDirectory;
        this.files = new RunFiles(runDirectory);
        this.isInherited = isInherited;
        this.program = new MasterProgram(config.master().program());
        this.configStore = new ConfigStore(config.master().cfg(), runDirectory.resolveSibling("moosefs-config"));
        this.validator =
                new ConfigValidator(config.master().program(), configStore, runDirectory.resolve("validation"));
    }

    /** The MooseFS configuration that is in force on this node. */
    public ConfigStore configStore() {
        return configStore;
    }

    /** Validates configurations with this node's mfsmaster. */
    public ConfigValidator validator() {
        return validator;
    }

    /** Notes that the configuration in force, or the accounts that it names, have changed since the running processes read it. */
    public void configChanged() {
        revision.incrementAndGet();
    }

    /**
     * Has an mfsmaster reload its configuration if that has changed. A standby's does so when its gate opens, before it reads the
     * first request: the signal waits in a pipe, and a connection is not read in the iteration that accepts it (main.c, mainloop).
     */
    public void reloadIfChanged(Path image, GuardedMaster master) throws IOException {
        if (revisionsRead.getOrDefault(image, -1L) != revision.get()) {
            writeConfiguration(image);
            master.reload();
        }
    }

    /** The user and group mfsmaster will run as. */
    public Ownership ownership() throws IOException {
        return Ownership.of(user());
    }

    private MasterUser user() throws IOException {
        return MasterUser.of(MasterConfigFile.read(config.master().cfg()));
    }

    /** What the mfsmaster that was started last says its version is; empty before. */
    public String version() {
        return version;
    }

    /** What the program on disk says its version is; empty when it cannot be asked. */
    public String installedVersion() {
        try {
            return program.version();
        } catch (IOException _) {
            return ""; // A package is just being installed or removed. Whoever starts the program is told.
        }
    }

    /** Starts an mfsmaster that restores an image and then waits for whoever holds its changelog. */
    public GuardedMaster launchStandby(Path image) throws IOException {
        new EmergencySaves(Path.of("/"), user()).hide();
        files.forgetOthersThanIn(image.toAbsolutePath().getParent());
        Path cfg = files.configuration(image);
        revisionsRead.keySet().removeIf(Files::notExists);
        writeConfiguration(image);
        version = program.version();
        List<String> command = new ArrayList<>();
        command.add(config.local().guardProgram().toString());
        if (config.cluster().isExternal()) {
            command.add("--foreign-address");
        } else if (isInherited.getAsBoolean()) {
            command.add("--inherit-address");
        }
        command.addAll(List.of(
                "--own-address",
                ownAddress().getHostAddress(),
                "--interface",
                shared.interfaceName(),
                "--address",
                shared.address().getHostAddress() + "/" + prefixLength(),
                "--",
                config.master().program().toString(),
                "-f",
                "-a",
                "-c",
                cfg.toString(),
                "start"));
        return GuardedMaster.start(List.copyOf(command), files.log(image), this::removeLeftoverAddress);
    }

    /**
     * That of the network in which this host has an address of its own, also where SHARED_ADDRESS says /32. Only then do this host's
     * connections to the shared address come from the own one: else mfsmaster would know a chunkserver here under an address that
     * moves.
     */
    private int prefixLength() {
        return Host.real().addresses().stream()
                .filter(own -> own.interfaceName().equals(shared.interfaceName())
                        && !own.address().equals(shared.address())
                        && own.hasInNetwork(shared.address()))
                .mapToInt(Host.Assigned::prefixLength)
                .findFirst()
                .orElse(shared.prefixLength());
    }

    /**
     * The address of this node without which the master that was started last must not serve, and at which this agent reaches it. With
     * several networks it is the one among the clients, so that any other may fail.
     */
    public Inet4Address ownAddress() {
        Node self = config.cluster().self();
        return shared.beside(self).filter(_ -> servesMetaloggersEverywhere).orElseGet(self::masterAddress);
    }

    /** A way to have a master that serves save its metadata. */
    public SaveRequest saveRequest() {
        return new SaveRequest(config.master().program());
    }

    /** Leaves the metadata of an empty file system in an empty directory. */
    public void createEmptyMetadata(Path directory) throws IOException, InterruptedException {
        FirstMetadata.create(directory, offlineRestore(OfflineRestore.Pace.URGENT));
    }

    /** A way to restore copies of images without any network. */
    public OfflineRestore offlineRestore() throws IOException {
        return offlineRestore(OfflineRestore.Pace.BACKGROUND);
    }

    private OfflineRestore offlineRestore(OfflineRestore.Pace pace) throws IOException {
        return new OfflineRestore(
                config.master().program(),
                configStore.masterCfg(configStore.current()),
                ownership(),
                runDirectory,
                pace);
    }

    /**
     * Waits until nothing of an earlier agent of this node runs any more.
     *
     * @throws IOException when something does not end
     */
    public void awaitEndOfLeftovers() throws IOException, InterruptedException {
        Set<String> users = new HashSet<>(Set.of(ownership().user().getName()));
        ProcessHandle.current().info().user().ifPresent(users::add);
        Leftovers.awaitEnd(runDirectory, users, LEFTOVER_LIMIT);
    }

    /**
     * Takes the shared address away, wherever it comes from: a guard does so when it starts. Does nothing when an external
     * elector owns it, or a master serves at it that mfsha did not start.
     *
     * @throws IOException when it cannot
     */
    public void removeLeftoverAddress() throws IOException, InterruptedException {
        if (config.cluster().isExternal() || isInherited.getAsBoolean()) {
            return;
        }
        Process guard = new ProcessBuilder(
                        config.local().guardProgram().toString(),
                        "--interface",
                        shared.interfaceName(),
                        "--address",
                        shared.cidr(),
                        "--",
                        "/bin/true")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (!guard.waitFor(GUARD_SECONDS, TimeUnit.SECONDS)) {
            guard.destroyForcibly();
            throw new IOException("a leftover shared address could not be removed within " + GUARD_SECONDS + " s");
        }
    }

    /** Lets the master replicate chunks from its next reload on, however young its process is. */
    public void allowReplication(Path image) throws IOException {
        replicatingImage = Optional.of(image);
        writeConfiguration(image);
    }

    private synchronized void writeConfiguration(Path image) throws IOException {
        long written = revision.get();
        String address = shared.address().getHostAddress();
        MasterConfigFile chosen = configStore.export(configStore.current(), runDirectory);
        Map<String, String> overrides = new HashMap<>();
        overrides.put(
                MasterConfigFile.REPLICATIONS_DELAY_INIT,
                replicatingImage.equals(Optional.of(image)) ? "0" : NEVER_SECONDS);
        overrides.putAll(config.master().ports().settings());
        overrides.put(MasterConfigFile.DATA_PATH, image.toString());
        MetaloggersHost metaloggers =
                MetaloggersHost.of(chosen, config.cluster().self().masterAddress());
        servesMetaloggersEverywhere = metaloggers.isEverywhere();
        overrides.put(MasterConfigFile.METALOGGERS_HOST, metaloggers.effective());
        overrides.put(MasterConfigFile.CHUNKSERVERS_HOST, address);
        overrides.put(MasterConfigFile.CLIENTS_HOST, address);
        MasterConfigFile derived = ChangelogSaveMode.inForeground(chosen.with(overrides));
        ConfigStore.writeForMaster(files.configuration(image), derived.text(), ownership());
        revisionsRead.put(image, written);
    }
}
