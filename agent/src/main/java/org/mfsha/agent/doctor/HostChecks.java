package org.mfsha.agent.doctor;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.master.ForeignMaster;
import org.mfsha.agent.master.InstallationFiles;
import org.mfsha.agent.master.MasterProgram;
import org.mfsha.agent.master.MemoryNeed;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.layout.OldestClient;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.ProtocolException;

/** Gathers the facts of this host. Changes nothing, but for a file that is there for a moment (see {@link KernelCheck}). */
public final class HostChecks {
    private static final Path ROOT = Path.of("/");
    private static final Path PROC = Path.of("/proc");
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    private final Config config;
    private final Situation situation;
    private final Names names;
    private final List<Check> checks = new ArrayList<>();

    /** Facts that may not be there to be had. */
    private interface Look {
        Check check() throws IOException;
    }

    private HostChecks(Config config, Situation situation, Names names) {
        this.config = config;
        this.situation = situation;
        this.names = names;
    }

    /** Looks at everything once. */
    public static List<Check> of(Config config, Situation situation) {
        var hostChecks = new HostChecks(config, situation, Names.ofThisHost());
        hostChecks.look();
        return List.copyOf(hostChecks.checks);
    }

    private void look() {
        if (!"root".equals(System.getProperty("user.name"))) {
            checks.add(new Unseen("everything", "only root may: run this as root"));
        }
        Node self = config.cluster().self();
        checks.add(ConfigurationCheck.of(config));
        checks.add(KeyCheck.of(config.local().keyFile()));
        if (self.kind() == NodeKind.CANDIDATE) {
            lookAtCandidate();
        }
        look("votes", () -> BallotCheck.of(config.local().dataPath()));
        if (!situation.agentRuns()) {
            look("ports", this::ports);
        }
        Optional<Inet4Address> shared = config.address().map(AddressConfig::address);
        if (UnitsCheck.furtherFileSystem(config.source().file()).isEmpty()) {
            shared.ifPresent(address -> checks.add(new NameCheck(names.resolve(NameCheck.NAME), address)));
        }
        shared.flatMap(this::serving).ifPresent(checks::add);
        boolean isNew = !situation.agentRuns() && situation.beforeFirstLeader();
        look("systemd", () -> {
            UnitsCheck units = UnitsCheck.in(
                    ROOT,
                    config.source().file(),
                    config.master().cfg(),
                    config.local().dataPath());
            return isNew ? units.beforeTheFirstStart() : units;
        });
        for (String name : List.of("mfschunkserver.cfg", "mfsmetalogger.cfg")) {
            Path cfg = config.master().cfg().resolveSibling(name);
            if (Files.exists(cfg)) {
                look(cfg.toString(), () -> FollowerCheck.of(cfg, MasterConfigFile.read(cfg), names, config.address()));
            }
        }
    }

    /** The first subjects are listed in docs/quick-start.md, in this order. */
    private void lookAtCandidate() {
        Path cfg = config.master().cfg();
        look("kernel", () -> KernelCheck.ofThisHost(config.local().dataPath()));
        checks.add(MasterSettings.of(config.master(), config.cluster().self().masterAddress()));
        look("exports", () -> ExportsCheck.of(cfg));
        String self = config.cluster().self().name();
        look(
                "mfsmaster",
                () -> VersionsCheck.ofHost(
                        self, MasterProgram.version(config.master().program())));
        config.address()
                .map(AddressConfig::address)
                .ifPresent(shared -> look("network configuration", () -> BootAddressCheck.in(ROOT, shared)));
        lookAtMetadata();
        look("disk", this::disk);
        checks.add(EmergencySavesCheck.of(ROOT, cfg));
        look("DATA_PATH", () -> DataPathCheck.of(config.local().dataPath()));
        look("clock", () -> ClockCheck.in(ROOT));
        look("memory", this::memory);
        config.address().ifPresent(this::checkContainerMounts);
        if (situation.beforeFirstLeader()) {
            checkStrandedPeers();
        }
        if (!situation.agentRuns() && situation.beforeFirstLeader()) {
            boolean first = config.cluster()
                    .candidates()
                    .getFirst()
                    .equals(config.cluster().self());
            look(
                    "metadata",
                    () -> InheritanceCheck.of(
                            config.master(), first, oldMaster().isPresent()));
        }
    }

    private void checkContainerMounts(AddressConfig shared) {
        try {
            ContainerExportsCheck.of(config, shared).ifPresent(checks::add);
        } catch (IOException e) {
            checks.add(new Unseen("mounts in containers", String.valueOf(e.getMessage())));
        }
    }

    private void lookAtMetadata() {
        try {
            for (Path image : images()) {
                Path base = image.resolve(Image.BASE_NAME);
                if (Files.exists(base)) {
                    OldestClient.of(BaseFile.open(base)).ifPresent(oldest -> checks.add(new OldestClientCheck(oldest)));
                    return;
                }
            }
        } catch (IOException e) {
            checks.add(new Unseen("the metadata", String.valueOf(e.getMessage())));
        }
    }

    private void look(String subject, Look look) {
        try {
            checks.add(look.check());
        } catch (IOException e) {
            checks.add(new Unseen(subject, String.valueOf(e.getMessage())));
        }
    }

    /** Nothing is said when no master answers: the agent knows why. */
    private Optional<Check> serving(Inet4Address shared) {
        try (MasterProbe master = MasterProbe.connect(
                new InetSocketAddress(shared, config.master().ports().clients()), ANSWER_LIMIT)) {
            return Optional.of(new ServingCheck(
                    master.info(), master.chunkservers(), master.chunkProgress().endangeredChunks(), master.clients()));
        } catch (ProtocolException e) {
            return Optional.of(new Unseen("what the mfsmaster that serves says", e.getMessage()));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    private Check ports() throws IOException {
        boolean candidate = config.cluster().self().kind() == NodeKind.CANDIDATE;
        int agentPort = config.cluster().agentPort();
        Set<Integer> ports = new TreeSet<>(Set.of(agentPort));
        if (candidate) {
            // The mfsmaster of another file system may have the same ports at another address.
            Inet4Address shared = config.address().orElseThrow().address();
            ports.addAll(TcpConnections.listening(config.master().ports().all(), shared));
            ports.addAll(TcpConnections.listening(Set.of(config.master().ports().metaloggers())));
        }
        return new PortsCheck(Listeners.on(ports), agentPort, candidate ? oldMaster() : OptionalLong.empty());
    }

    /** The mfsmaster that serves without mfsha. A running agent keeps others out by the same lock, so it is not asked then. */
    private OptionalLong oldMaster() throws IOException {
        return pid(ForeignMaster.in(config.master().dataPath()));
    }

    private static OptionalLong pid(Optional<ForeignMaster> master) {
        return master.map(found -> OptionalLong.of(found.pid())).orElseGet(OptionalLong::empty);
    }

    private Check memory() throws IOException {
        OptionalLong running = ownMaster();
        if (running.isEmpty() && !situation.agentRuns()) {
            running = oldMaster();
        }
        // Where none runs nobody knows how much it will need.
        return MemoryCheck.of(
                running.isPresent()
                        ? MemoryNeed.beside(running.getAsLong(), PROC)
                        : new MemoryNeed(0, MemoryNeed.available(PROC)),
                PROC);
    }

    /** The mfsmaster that mfsha runs here. */
    private OptionalLong ownMaster() throws IOException {
        for (Path image : images()) {
            OptionalLong master = pid(ForeignMaster.in(image));
            if (master.isPresent()) {
                return master;
            }
        }
        return OptionalLong.empty();
    }

    /** Listed only if there are any: most hosts have no unmanaged mfsmaster. */
    private void checkStrandedPeers() {
        try {
            StrandedPeersCheck check = StrandedPeersCheck.of(
                    config.master().ports(), config.address().orElseThrow().address());
            if (!check.peers().isEmpty()) {
                checks.add(check);
            }
        } catch (IOException e) {
            checks.add(new Unseen("connections to the unmanaged mfsmaster", String.valueOf(e.getMessage())));
        }
    }

    private Check disk() throws IOException {
        Path dataPath = config.local().dataPath();
        long metadata = 0;
        for (Path directory : Stream.concat(Stream.of(config.master().dataPath()), images().stream())
                .toList()) {
            metadata = Math.max(metadata, largest(directory));
        }
        return new DiskCheck(
                dataPath,
                Files.getFileStore(existing(dataPath)).getUsableSpace(),
                metadata,
                size(dataPath.resolve("archive")),
                config.archive().maxBytes());
    }

    /** The directory itself, or the nearest one above it that is there. */
    static Path existing(Path directory) {
        Path existing = directory.toAbsolutePath();
        while (!Files.isDirectory(existing)) {
            existing = existing.getParent();
        }
        return existing;
    }

    private List<Path> images() throws IOException {
        Path images = config.local().dataPath().resolve("images");
        if (!Files.isDirectory(images)) {
            return List.of();
        }
        try (Stream<Path> found = Files.list(images)) {
            return found.filter(Files::isDirectory)
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    private static long largest(Path directory) throws IOException {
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

    private static long size(Path tree) throws IOException {
        if (!Files.isDirectory(tree)) {
            return 0;
        }
        try (Stream<Path> files = Files.walk(tree)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(HostChecks::sizeOf)
                    .sum();
        } catch (NoSuchFileException _) {
            return 0; // Something was just deleted: it matters little.
        }
    }

    private static long sizeOf(Path file) {
        try {
            return Files.size(file);
        } catch (IOException _) {
            return 0; // Gone since it was listed.
        }
    }
}
