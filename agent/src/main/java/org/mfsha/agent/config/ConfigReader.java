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
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Reads and validates {@code mfsha.cfg}. Holds no state other than the {@link Host} that it validates against.
 * Thread-safe.
 */
public final class ConfigReader {
    /** The default path of the configuration file. */
    public static final Path DEFAULT_FILE = Path.of("/etc/mfs/mfsha.cfg");
    /** The system property that holds the path of the guard program. The launcher sets it. */
    public static final String GUARD_PROPERTY = "mfsha.guard";

    private static final Path DEFAULT_GUARD = Path.of("/usr/lib/mfsha/mfsha-guard");
    private static final String ANY_ADDRESS = "0.0.0.0";

    private final Host host;

    /** Creates a reader that validates against the local host. */
    public ConfigReader() {
        this(new LocalHost());
    }

    ConfigReader(Host host) {
        this.host = host;
    }

    /**
     * Reads and validates the complete configuration of the agent.
     *
     * @throws ConfigException listing all problems, if the agent cannot start with this file
     */
    public Config read(Path file) throws ConfigException {
        return read(file, readText(file));
    }

    /**
     * Parses and validates the given text as if it were the content of the file. Used before the file is written.
     *
     * @throws ConfigException listing all problems, reported against {@code file}
     */
    public Config read(Path file, String text) throws ConfigException {
        List<ConfigProblem> problems = new ArrayList<>();
        Settings settings = new Settings(file, ConfigParser.parse(file, text, problems), problems);
        List<Node> nodes = nodes(settings);
        Optional<Node> self = self(settings, nodes);
        List<VirtualIpConfig> virtualIps = VirtualIpSettings.parse(settings, self, host);
        TimingConfig timing = timing(settings);
        MasterConfig master = master(settings);
        LocalConfig local = local(settings);
        ArchiveConfig archive = archive(settings);
        HooksConfig hooks = new HooksConfig(
                settings.path(Key.HOOKS_PATH, defaultPath(Key.HOOKS_PATH)), settings.number(Key.HOOK_TIMEOUT_SECONDS));
        List<ConfigProblem> warnings = new ArrayList<>();
        int port = (int) settings.number(Key.AGENT_PORT);
        HttpConfig http = http(settings, port);
        checkPort(settings, Key.AGENT_PORT, port, master);
        checkPort(settings, Key.HTTP_PORT, http.port(), master);
        ElectionMode election = election(settings);
        long settle = settings.number(Key.SETTLE_MILLIS);
        new ConfigChecks(settings, host, warnings)
                .check(nodes, self, virtualIps, timing, master, local, hooks, election);
        if (!problems.isEmpty() || self.isEmpty()) {
            throw new ConfigException(problems);
        }
        ClusterConfig cluster = new ClusterConfig(self.get(), nodes, port, election, settle);
        return new Config(
                cluster, virtualIps, timing, master, local, http, archive, hooks, warnings, settings.source());
    }

    /**
     * Rereads the configuration file of a running agent.
     *
     * @return the new configuration, which differs from {@code running} only in settings that can be reloaded
     * @throws ConfigException if the file is invalid, or if a setting has changed that requires a restart
     */
    public Config reload(Config running) throws ConfigException {
        Path file = running.source().file();
        String text = readText(file);
        Config reloaded = read(file, text);
        Settings settings = new Settings(file, ConfigParser.parse(file, text, new ArrayList<>()), new ArrayList<>());
        List<ConfigProblem> problems = new ArrayList<>(Arrays.stream(Key.values())
                .filter(key -> !key.isReloadable() && differs(key, running, reloaded))
                .map(key -> settings.problem(
                        key,
                        key + " has changed, but it cannot be changed while the agent is running",
                        "restart the agent on this node, or revert the change"))
                .toList());
        MasterPorts ports = running.master().ports();
        if (!reloaded.master().ports().equals(ports)) {
            problems.add(settings.problem(
                    Key.MASTER_CFG,
                    "the ports in " + reloaded.master().cfg()
                            + " have changed, but they cannot be changed while the agent is running",
                    "revert the change (" + ports + "), or see " + Guide.OPERATIONS.section("Use other ports")));
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return reloaded;
    }

    /**
     * Validates the current content of a running agent's configuration file. Returns the errors that would prevent the
     * agent from starting with it or, if there are none, the warnings.
     */
    public List<ConfigProblem> recheck(Config running) {
        if (running.source().equals(ConfigSource.NONE)) {
            return running.warnings();
        }
        try {
            return read(running.source().file()).warnings();
        } catch (ConfigException e) {
            return e.problems();
        }
    }

    /**
     * Returns the settings that differ between two configurations as {@code KEY = VALUE} lines, to report the result of
     * {@link #reload}.
     */
    public static List<String> changes(Config before, Config after) {
        return Arrays.stream(Key.values())
                .filter(key -> differs(key, before, after))
                .map(key -> after.source().values().containsKey(key.name())
                        ? key + " = " + after.source().values().get(key.name())
                        : key + " is no longer set")
                .toList();
    }

    /**
     * Returns whether a setting differs. Node lists are compared as sets, because the same membership can be written in
     * several ways and the agent rewrites these lists itself when the membership changes.
     */
    private static boolean differs(Key key, Config before, Config after) {
        return switch (key) {
            case CANDIDATES -> differs(NodeKind.CANDIDATE, before, after);
            case WITNESSES -> differs(NodeKind.WITNESS, before, after);
            case REMOTE_STANDBYS -> differs(NodeKind.REMOTE, before, after);
            default ->
                !Objects.equals(
                        before.source().values().get(key.name()),
                        after.source().values().get(key.name()));
        };
    }

    private static boolean differs(NodeKind kind, Config before, Config after) {
        return !Set.copyOf(before.cluster().nodes(kind))
                .equals(Set.copyOf(after.cluster().nodes(kind)));
    }

    /**
     * Reads only the path of the control socket, so that CLI commands work even if the rest of the file is invalid.
     *
     * @throws ConfigException if the file cannot be read or contains an invalid path
     */
    public Path readControlSocket(Path file) throws ConfigException {
        return readPart(file, settings -> local(settings).controlSocket());
    }

    /**
     * Reads only the paths needed to restore metadata, so that a restore works even if the rest of the file is invalid.
     *
     * @throws ConfigException if the file cannot be read or contains an invalid path
     */
    public MasterFiles readMasterFiles(Path file) throws ConfigException {
        return readPart(file, ConfigReader::masterFiles);
    }

    /** Returns the default paths for restoring metadata on a host that has no configuration file. */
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
     * Returns the settings that the file sets explicitly, in the declaration order of {@link Key}. Defaults are not
     * added, and values are not validated.
     *
     * @throws ConfigException if the file cannot be read, or has a malformed line or an unknown or duplicate key
     */
    public SortedMap<String, String> readExplicitSettings(Path file) throws ConfigException {
        List<ConfigProblem> problems = new ArrayList<>();
        Map<Key, ConfigParser.Entry> entries = ConfigParser.parse(file, readText(file), problems);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        SortedMap<String, String> explicit = new TreeMap<>(Comparator.comparing(Key::valueOf));
        entries.forEach((key, entry) -> explicit.put(key.name(), entry.value()));
        return explicit;
    }

    private static <T> T readPart(Path file, Function<Settings, T> part) throws ConfigException {
        List<ConfigProblem> problems = new ArrayList<>();
        Map<Key, ConfigParser.Entry> entries = ConfigParser.parse(file, readText(file), new ArrayList<>());
        T result = part.apply(new Settings(file, entries, problems));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return result;
    }

    private static String readText(Path file) throws ConfigException {
        try {
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            throw unreadable(
                    file,
                    "the configuration file does not exist",
                    "create it with `mfsha init` or `mfsha join`, or specify another file with -c");
        } catch (IOException e) {
            throw unreadable(
                    file,
                    "could not read the configuration file: " + e,
                    "make sure that it is a text file and that the current user can read it");
        }
    }

    private static ConfigException unreadable(Path file, String message, String remedy) {
        return new ConfigException(List.of(new ConfigProblem(file, 0, message, remedy)));
    }

    /** Returns the nodes listed in the given settings, skipping invalid entries. */
    public static List<Node> nodes(Map<String, String> settings) {
        return nodes(unchecked(settings));
    }

    /** Returns the name of the setting that lists the nodes of a kind. */
    public static String keyListing(NodeKind kind) {
        return Key.listing(kind).name();
    }

    /** Returns the primary virtual IP from the given settings, or empty if it is missing or invalid. */
    public static Optional<Inet4Address> virtualIp(Map<String, String> settings) {
        return unchecked(settings)
                .text(Key.VIRTUAL_IP)
                .flatMap(text -> Settings.parseIpv4(text.replaceFirst("/.*", "")));
    }

    /** Returns the path of the cluster key file from the given settings, or the default path. */
    public static Path keyFile(Map<String, String> settings) {
        return local(unchecked(settings)).keyFile();
    }

    private static Settings unchecked(Map<String, String> settings) {
        Map<Key, ConfigParser.Entry> entries = new EnumMap<>(Key.class);
        settings.forEach((name, value) ->
                Key.byName(name).ifPresent(key -> entries.put(key, new ConfigParser.Entry(0, value))));
        return new Settings(DEFAULT_FILE, entries, new ArrayList<>());
    }

    private static List<Node> nodes(Settings settings) {
        return Stream.of(NodeKind.values())
                .flatMap(kind -> settings.nodes(Key.listing(kind), kind).stream())
                .toList();
    }

    private static Optional<Node> self(Settings settings, List<Node> nodes) {
        Optional<String> name = settings.text(Key.NODE_NAME);
        if (name.isEmpty()) {
            settings.report(
                    Key.NODE_NAME,
                    "NODE_NAME is not set",
                    "set it to this node's name as listed in CANDIDATES, WITNESSES or REMOTE_STANDBYS");
            return Optional.empty();
        }
        Optional<Node> self =
                nodes.stream().filter(node -> node.name().equals(name.get())).findFirst();
        if (self.isEmpty()) {
            String known = String.join(", ", nodes.stream().map(Node::name).toList());
            String message = "NODE_NAME = " + name.get() + " is not listed in CANDIDATES, WITNESSES or REMOTE_STANDBYS";
            settings.report(
                    Key.NODE_NAME,
                    message,
                    known.isEmpty() ? "add this node to one of those lists" : "use one of: " + known);
        }
        return self;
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
                settings.number(Key.START_TIMEOUT_MILLIS),
                settings.number(Key.CHUNKSERVER_WAIT_MILLIS),
                settings.number(Key.REPLICA_MAX_AGE_HOURS),
                settings.number(Key.VERIFY_HOURS),
                settings.number(Key.REPLICATIONS_DELAY_SECONDS),
                settings.number(Key.MAX_CLOCK_OFFSET_SECONDS),
                synchronous(settings),
                settings.number(Key.FAILBACK_SECONDS),
                settings.size(Key.DOWNLOAD_BYTES_PER_SECOND),
                List.copyOf(settings.subnets(Key.METALOGGERS)));
    }

    private static MasterPorts masterPorts(Settings settings, Path cfg) {
        try {
            return MasterPorts.of(MasterConfigFile.read(cfg));
        } catch (IOException _) {
            return MasterPorts.DEFAULT; // On a candidate, ConfigChecks reports the unreadable file.
        } catch (IllegalArgumentException e) {
            settings.report(
                    Key.MASTER_CFG, cfg + ": " + e.getMessage(), "set three distinct port numbers in that file");
            return MasterPorts.DEFAULT;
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
        settings.report(Key.LOG_LEVEL, "LOG_LEVEL = " + text + " is invalid", "use debug, info, warning or error");
        return Level.INFO;
    }

    private static HttpConfig http(Settings settings, int agentPort) {
        int port = (int) settings.number(Key.HTTP_PORT);
        if (port == agentPort) {
            settings.report(
                    Key.HTTP_PORT,
                    "HTTP_PORT and AGENT_PORT are both " + port,
                    "choose a different HTTP_PORT, or set it to 0 to disable HTTP");
        }
        String listen = settings.text(Key.HTTP_LISTEN).orElseThrow();
        Optional<InetAddress> address = Addresses.parseLiteral(listen.equals("*") ? ANY_ADDRESS : listen);
        if (address.isEmpty()) {
            settings.report(
                    Key.HTTP_LISTEN,
                    "HTTP_LISTEN = " + listen + " is not a valid IP address",
                    "use * for all IPv4 addresses of this host, :: for all IPv4 and IPv6 addresses, or a single address such as 127.0.0.1");
        }
        return new HttpConfig(address.or(() -> Settings.parseIpv4(ANY_ADDRESS)).orElseThrow(), port);
    }

    private static void checkPort(Settings settings, Key key, int port, MasterConfig master) {
        if (master.ports().all().contains(port)) {
            String remedy = "choose a different " + key + ", or change mfsmaster's ports in " + master.cfg();
            settings.report(key, key + " = " + port + " conflicts with one of mfsmaster's ports", remedy);
        }
    }

    private static ArchiveConfig archive(Settings settings) {
        return new ArchiveConfig(
                settings.number(Key.ARCHIVE_KEEP_DAYS),
                settings.size(Key.ARCHIVE_MAX_SIZE),
                settings.number(Key.ARCHIVE_CHECKPOINT_HOURS),
                settings.number(Key.ARCHIVE_SEGMENT_MINUTES));
    }

    private static Path defaultPath(Key key) {
        return Path.of(key.defaultText().orElseThrow());
    }

    private static SynchronousStandbys.Mode synchronous(Settings settings) {
        String text = settings.text(Key.SYNCHRONOUS).orElseThrow();
        return switch (text) {
            case "off" -> SynchronousStandbys.Mode.OFF;
            // It needs a quorum. ConfigChecks warns that it is not in effect.
            case "on" ->
                settings.text(Key.ELECTION).equals(Optional.of("external"))
                        ? SynchronousStandbys.Mode.OFF
                        : SynchronousStandbys.Mode.ON;
            case "strict" -> SynchronousStandbys.Mode.STRICT;
            default -> {
                settings.report(
                        Key.SYNCHRONOUS,
                        "SYNCHRONOUS = " + text + " is invalid",
                        "use off (clients never wait for a standby), on (they wait while a synchronous standby is available) or strict (they always wait)");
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
                        "ELECTION = " + text + " is invalid",
                        "use internal (the agents elect the leader) or external (ucarp or keepalived elects it)");
        }
        return ElectionMode.MAJORITY;
    }
}
