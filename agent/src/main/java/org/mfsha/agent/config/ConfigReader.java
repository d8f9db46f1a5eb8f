package org.mfsha.agent.config;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;

/** Reads and checks {@code mfsha.cfg}. Stateless apart from the host it asks; thread-safe. */
public final class ConfigReader {
    /** Where the configuration is when nobody says otherwise. */
    public static final Path DEFAULT_FILE = Path.of("/etc/mfs/mfsha.cfg");
    /** System property with the guard's path, set by the launcher. */
    public static final String GUARD_PROPERTY = "mfsha.guard";

    private static final Path DEFAULT_GUARD = Path.of("/usr/lib/mfsha/mfsha-guard");
    private static final String ANY_ADDRESS = "0.0.0.0";

    private final Host host;

    /** A reader that checks against this machine. */
    public ConfigReader() {
        this(new LocalHost());
    }

    ConfigReader(Host host) {
        this.host = host;
    }

    /**
     * Reads everything that the daemon needs.
     *
     * @throws ConfigException with all problems; nothing can be started with such a file
     */
    public Config read(Path file) throws ConfigException {
        return read(file, textOf(file));
    }

    /**
     * Reads what a file shall say, before it is written.
     *
     * @throws ConfigException with all problems, as if the file were there
     */
    public Config read(Path file, String text) throws ConfigException {
        List<Problem> problems = new ArrayList<>();
        Settings settings = new Settings(file, ConfigText.parse(file, text, problems), problems);
        List<Node> nodes = nodes(settings);
        Optional<Node> self = self(settings, nodes);
        Optional<AddressConfig> address = address(settings, self);
        TimingConfig timing = timing(settings);
        MasterConfig master = master(settings);
        LocalConfig local = local(settings);
        ArchiveConfig archive = archive(settings);
        HooksConfig hooks = new HooksConfig(
                settings.path(Key.HOOKS_PATH, defaultPath(Key.HOOKS_PATH)), settings.number(Key.HOOK_LIMIT_SECONDS));
        List<Problem> warnings = new ArrayList<>();
        int port = (int) settings.number(Key.AGENT_PORT);
        HttpConfig http = http(settings, port);
        checkPort(settings, Key.AGENT_PORT, port, master);
        checkPort(settings, Key.HTTP_PORT, http.port(), master);
        ElectionMode election = election(settings);
        long settle = settings.number(Key.SETTLE_MILLIS);
        new ConfigChecks(settings, host, warnings).check(nodes, self, address, timing, master, local, hooks, election);
        if (!problems.isEmpty() || self.isEmpty()) {
            throw new ConfigException(problems);
        }
        ClusterConfig cluster = new ClusterConfig(self.get(), nodes, port, election, settle);
        return new Config(cluster, address, timing, master, local, http, archive, hooks, warnings, settings.source());
    }

    /**
     * Reads the file of a running agent again.
     *
     * @return the configuration with what has changed; all of that can be changed while the agent runs
     * @throws ConfigException with everything that is wrong, and everything that only a restart can change
     */
    public Config readAgain(Config running) throws ConfigException {
        Path file = running.source().file();
        String text = textOf(file);
        Config read = read(file, text);
        Settings settings = new Settings(file, ConfigText.parse(file, text, new ArrayList<>()), new ArrayList<>());
        List<Problem> problems = new ArrayList<>(Arrays.stream(Key.values())
                .filter(key -> !key.isChangeable() && differs(key, running, read))
                .map(key -> settings.problem(
                        key,
                        key + " has changed, and cannot while the agent runs",
                        "restart this node's agent, or take the change back"))
                .toList());
        MasterPorts ports = running.master().ports();
        if (!read.master().ports().equals(ports)) {
            problems.add(settings.problem(
                    Key.MASTER_CFG,
                    "the ports in " + read.master().cfg() + " have changed, and cannot while the agent runs",
                    "take the change back (" + ports
                            + "), or see \"Use other ports\" in /usr/share/doc/mfsha/docs/tasks.md"));
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return read;
    }

    /** What there is to say of a running agent's file now: doubts, or what would keep an agent from starting with it. */
    public List<Problem> lookAgain(Config running) {
        if (running.source().equals(Source.NONE)) {
            return running.warnings();
        }
        try {
            return read(running.source().file()).warnings();
        } catch (ConfigException e) {
            return e.problems();
        }
    }

    /** Keys that {@link #readAgain} can change, and their values, as far as they differ; for people. */
    public static List<String> changes(Config before, Config after) {
        return Arrays.stream(Key.values())
                .filter(key -> differs(key, before, after))
                .map(key -> key + " = " + after.source().values().get(key.name()))
                .toList();
    }

    /** The same nodes may be written otherwise: this agent does so itself when they change. */
    private static boolean differs(Key key, Config before, Config after) {
        return switch (key) {
            case CANDIDATES ->
                !Set.copyOf(before.cluster().candidates())
                        .equals(Set.copyOf(after.cluster().candidates()));
            case WITNESSES ->
                !Set.copyOf(before.cluster().witnesses())
                        .equals(Set.copyOf(after.cluster().witnesses()));
            default ->
                !Objects.equals(
                        before.source().values().get(key.name()),
                        after.source().values().get(key.name()));
        };
    }

    /**
     * Reads only where the daemon's control socket is: commands work although the rest of the file is wrong.
     *
     * @throws ConfigException if the file cannot be read or its paths are no paths
     */
    public Path readControlSocket(Path file) throws ConfigException {
        return readPart(file, settings -> local(settings).controlSocket());
    }

    /**
     * Reads only what is needed to restore metadata: that works although the rest of the file is wrong.
     *
     * @throws ConfigException if the file cannot be read or its paths are no paths
     */
    public MasterFiles readMasterFiles(Path file) throws ConfigException {
        return readPart(file, ConfigReader::masterFiles);
    }

    /** What is needed to restore metadata where there is no configuration. */
    public MasterFiles defaultMasterFiles() {
        return masterFiles(new Settings(DEFAULT_FILE, Map.of(), new ArrayList<>()));
    }

    private static MasterFiles masterFiles(Settings settings) {
        return new MasterFiles(
                settings.path(Key.DATA_PATH, defaultPath(Key.DATA_PATH)),
                settings.path(Key.MASTER_PROGRAM, defaultPath(Key.MASTER_PROGRAM)),
                settings.path(Key.MASTER_CFG, defaultPath(Key.MASTER_CFG)));
    }

    /**
     * What a file says, by key and in the order of the keys; neither defaults nor a check of the values.
     *
     * @throws ConfigException if the file cannot be read or has lines that nobody understands
     */
    public SortedMap<String, String> readGiven(Path file) throws ConfigException {
        List<Problem> problems = new ArrayList<>();
        Map<Key, ConfigText.Entry> entries = ConfigText.parse(file, textOf(file), problems);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        SortedMap<String, String> given = new TreeMap<>(Comparator.comparing(Key::valueOf));
        entries.forEach((key, entry) -> given.put(key.name(), entry.value()));
        return given;
    }

    private static <T> T readPart(Path file, Function<Settings, T> part) throws ConfigException {
        List<Problem> problems = new ArrayList<>();
        Map<Key, ConfigText.Entry> entries = ConfigText.parse(file, textOf(file), new ArrayList<>());
        T read = part.apply(new Settings(file, entries, problems));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return read;
    }

    private static String textOf(Path file) throws ConfigException {
        try {
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            throw unreadable(file, "there is no such file", "`mfsha init` or `mfsha join` writes it, -c names another");
        } catch (IOException e) {
            throw unreadable(file, "cannot be read: " + e, "it must be a text file that this user may read");
        }
    }

    private static ConfigException unreadable(Path file, String what, String fix) {
        return new ConfigException(List.of(new Problem(file, 0, what, fix)));
    }

    /** The nodes that some settings name, as far as they are understood. */
    public static List<Node> nodes(Map<String, String> settings) {
        return nodes(unchecked(settings));
    }

    /** The shared address that some settings name, if it is understood. */
    public static Optional<Inet4Address> sharedAddress(Map<String, String> settings) {
        return unchecked(settings)
                .text(Key.SHARED_ADDRESS)
                .flatMap(text -> Settings.address(text.replaceFirst("/.*", "")));
    }

    /** Where some settings say that the cluster's key is, or the default. */
    public static Path keyFile(Map<String, String> settings) {
        return local(unchecked(settings)).keyFile();
    }

    private static Settings unchecked(Map<String, String> settings) {
        Map<Key, ConfigText.Entry> entries = new EnumMap<>(Key.class);
        settings.forEach((name, value) ->
                Key.named(name).ifPresent(key -> entries.put(key, new ConfigText.Entry(0, value))));
        return new Settings(DEFAULT_FILE, entries, new ArrayList<>());
    }

    private static List<Node> nodes(Settings settings) {
        return Stream.concat(
                        settings.nodes(Key.CANDIDATES, NodeKind.CANDIDATE).stream(),
                        settings.nodes(Key.WITNESSES, NodeKind.WITNESS).stream())
                .toList();
    }

    private static Optional<Node> self(Settings settings, List<Node> nodes) {
        Optional<String> name = settings.text(Key.NODE_NAME);
        if (name.isEmpty()) {
            settings.report(
                    Key.NODE_NAME, "NODE_NAME is missing", "write this node's name as CANDIDATES or WITNESSES has it");
            return Optional.empty();
        }
        Optional<Node> self =
                nodes.stream().filter(node -> node.name().equals(name.get())).findFirst();
        if (self.isEmpty()) {
            String known = String.join(", ", nodes.stream().map(Node::name).toList());
            String what = "NODE_NAME = " + name.get() + " is neither in CANDIDATES nor in WITNESSES";
            settings.report(Key.NODE_NAME, what, known.isEmpty() ? "list it there" : "use one of: " + known);
        }
        return self;
    }

    private Optional<AddressConfig> address(Settings settings, Optional<Node> self) {
        boolean needed = self.map(node -> node.kind() == NodeKind.CANDIDATE).orElse(true);
        Optional<String> text = settings.text(Key.SHARED_ADDRESS);
        if (text.isEmpty()) {
            if (needed) {
                settings.report(Key.SHARED_ADDRESS, "SHARED_ADDRESS is missing", "write for example 10.77.0.100/24");
            }
            return Optional.empty();
        }
        int slash = text.get().indexOf('/');
        Optional<Inet4Address> address =
                slash < 0 ? Optional.empty() : Settings.address(text.get().substring(0, slash));
        Optional<Long> prefix = slash < 0
                ? Optional.empty()
                : Settings.parseLong(text.get().substring(slash + 1)).filter(bits -> bits >= 1 && bits <= 32);
        if (address.isEmpty() || prefix.isEmpty()) {
            String what = "SHARED_ADDRESS = " + text.get() + " is not ADDRESS/PREFIX";
            settings.report(Key.SHARED_ADDRESS, what, "write for example 10.77.0.100/24 (IPv4)");
            return Optional.empty();
        }
        return Optional.of(new AddressConfig(
                address.get(),
                Math.toIntExact(prefix.get()),
                settings.text(Key.INTERFACE)
                        .or(() -> self.flatMap(node -> host.interfaceOf(node, address)))
                        .orElse("")));
    }

    private static TimingConfig timing(Settings settings) {
        return new TimingConfig(
                settings.number(Key.LEASE_MILLIS),
                settings.number(Key.RENEW_MILLIS),
                settings.number(Key.DETECTION_MILLIS),
                settings.number(Key.DRIFT_MARGIN_MILLIS));
    }

    private static MasterConfig master(Settings settings) {
        Path cfg = settings.path(Key.MASTER_CFG, defaultPath(Key.MASTER_CFG));
        return new MasterConfig(
                settings.path(Key.MASTER_PROGRAM, defaultPath(Key.MASTER_PROGRAM)),
                cfg,
                masterPorts(settings, cfg),
                settings.path(Key.MASTER_DATA_PATH, defaultPath(Key.MASTER_DATA_PATH)),
                settings.number(Key.MASTER_HANG_MILLIS),
                settings.number(Key.START_DEADLINE_MILLIS),
                settings.number(Key.CHUNKSERVER_WAIT_MILLIS),
                settings.number(Key.IMAGE_MAX_AGE_HOURS),
                settings.number(Key.VERIFY_HOURS),
                settings.number(Key.REPLICATIONS_DELAY_SECONDS),
                settings.number(Key.MAX_CLOCK_OFFSET_SECONDS),
                synchronous(settings));
    }

    private static MasterPorts masterPorts(Settings settings, Path cfg) {
        try {
            return MasterPorts.of(MasterConfigFile.read(cfg));
        } catch (IOException _) {
            return MasterPorts.USUAL; // A candidate without the file is told of that.
        } catch (IllegalArgumentException e) {
            settings.report(Key.MASTER_CFG, cfg + ": " + e.getMessage(), "write three different port numbers there");
            return MasterPorts.USUAL;
        }
    }

    private static LocalConfig local(Settings settings) {
        Path dataPath = settings.path(Key.DATA_PATH, defaultPath(Key.DATA_PATH));
        Path guard = Optional.ofNullable(System.getProperty(GUARD_PROPERTY))
                .map(Path::of)
                .orElse(DEFAULT_GUARD);
        return new LocalConfig(
                settings.path(Key.KEY_FILE, defaultPath(Key.KEY_FILE)),
                dataPath,
                settings.path(Key.CONTROL_SOCKET, dataPath.resolve("control.sock")),
                settings.path(Key.GUARD_PROGRAM, guard),
                logLevel(settings));
    }

    private static Level logLevel(Settings settings) {
        String text = settings.text(Key.LOG_LEVEL).orElseThrow();
        if (List.of("debug", "info", "warning", "error").contains(text)) {
            return Level.valueOf(text.toUpperCase(Locale.ROOT));
        }
        settings.report(Key.LOG_LEVEL, "LOG_LEVEL = " + text + " is unknown", "write debug, info, warning or error");
        return Level.INFO;
    }

    private static HttpConfig http(Settings settings, int agentPort) {
        int port = (int) settings.number(Key.HTTP_PORT);
        if (port == agentPort) {
            settings.report(
                    Key.HTTP_PORT,
                    "HTTP_PORT and AGENT_PORT are both " + port,
                    "take another HTTP_PORT, or 0 for none: the agents need theirs for themselves");
        }
        String listen = settings.text(Key.HTTP_LISTEN).orElseThrow();
        Optional<InetAddress> address = Addresses.literal(listen.equals("*") ? ANY_ADDRESS : listen);
        if (address.isEmpty()) {
            settings.report(
                    Key.HTTP_LISTEN,
                    "HTTP_LISTEN = " + listen + " is no address",
                    "write * for all IPv4 addresses of this host, :: for those of IPv6 too, or one, such as 127.0.0.1");
        }
        return new HttpConfig(address.or(() -> Settings.address(ANY_ADDRESS)).orElseThrow(), port);
    }

    private static void checkPort(Settings settings, Key key, int port, MasterConfig master) {
        if (master.ports().all().contains(port)) {
            String fix = "take another " + key + ", or other ports for mfsmaster in " + master.cfg();
            settings.report(key, key + " = " + port + " is one of mfsmaster's ports", fix);
        }
    }

    private static ArchiveConfig archive(Settings settings) {
        return new ArchiveConfig(
                settings.number(Key.ARCHIVE_KEEP_DAYS),
                settings.size(Key.ARCHIVE_MAX_SIZE),
                settings.number(Key.ARCHIVE_BASE_HOURS),
                settings.number(Key.ARCHIVE_SEGMENT_MINUTES));
    }

    private static Path defaultPath(Key key) {
        return Path.of(key.defaultText().orElseThrow());
    }

    private static SynchronousStandbys.Mode synchronous(Settings settings) {
        String text = settings.text(Key.SYNCHRONOUS).orElseThrow();
        return switch (text) {
            case "off" -> SynchronousStandbys.Mode.OFF;
            case "on" -> SynchronousStandbys.Mode.ON;
            case "strict" -> SynchronousStandbys.Mode.STRICT;
            default -> {
                settings.report(
                        Key.SYNCHRONOUS,
                        "SYNCHRONOUS = " + text + " is unknown",
                        "write off (clients do not wait for a standby), on (they do while there is one) or strict (always)");
                yield SynchronousStandbys.Mode.OFF;
            }
        };
    }

    private static ElectionMode election(Settings settings) {
        String text = settings.text(Key.ELECTION).orElseThrow();
        switch (text) {
            case "internal", "majority" -> {
                return ElectionMode.MAJORITY;
            }
            case "external" -> {
                return ElectionMode.EXTERNAL;
            }
            default ->
                settings.report(
                        Key.ELECTION,
                        "ELECTION = " + text + " is unknown",
                        "write internal (the agents vote) or external (ucarp, keepalived or Pacemaker decide)");
        }
        return ElectionMode.MAJORITY;
    }
}
