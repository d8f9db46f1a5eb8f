package org.mfsha.node.config;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.moosefs.files.Printable;

/**
 * Reads and validates {@code mfsha.cfg}. Holds no state other than the {@link Host} that it validates against.
 * Thread-safe.
 */
public final class ConfigReader {
    /** The default path of the configuration file. */
    public static final Path DEFAULT_FILE = Path.of("/etc/mfs/mfsha.cfg");

    private final Host host;

    /** Creates a reader that validates against the local host. */
    public ConfigReader() {
        this(new LocalHost());
    }

    public ConfigReader(Host host) {
        this.host = host;
    }

    /** Returns a reader that validates against the local host as if the given files had already been created. */
    public static ConfigReader assuming(Set<Path> newFiles) {
        return new ConfigReader(new PlannedHost(new LocalHost(), newFiles));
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
        settings.validate(Key.ALL);
        ConfigSource source = settings.source();
        List<Node> nodes = source.nodes();
        Optional<Node> self = self(settings, nodes);
        List<VirtualIpConfig> virtualIps = VirtualIpSettings.parse(settings, self, host);
        MasterPorts ports = masterPorts(settings);
        List<ConfigProblem> warnings = new ArrayList<>(problems);
        warnings.removeIf(ConfigProblem::critical);
        problems.removeAll(warnings);
        new ConfigChecks(settings, host, warnings).check(nodes, self, virtualIps, source.master(ports));
        if (!problems.isEmpty() || self.isEmpty()) {
            throw new ConfigException(problems);
        }
        int port = source.value(Key.AGENT_PORT).intValue();
        var cluster =
                new ClusterConfig(self.get(), nodes, port, source.value(Key.ELECTION), source.value(Key.SETTLE_MILLIS));
        return new Config(cluster, virtualIps, ports, warnings, source);
    }

    /**
     * Rereads the configuration file of a running agent.
     *
     * @return the new configuration, which differs from {@code running} only in settings that can be reloaded
     * @throws ConfigException if the file is invalid, or if a setting has changed that requires a restart
     */
    public Config reload(Config running) throws ConfigException {
        return reload(running, readText(running.source().file()));
    }

    /**
     * Validates a new value for one key, as {@link #reload} would after an edit. Changes nothing. Another node may
     * request this, so only the keys that can be reloaded are accepted, none of which names a program or a path.
     *
     * @param value empty to unset the key
     * @throws ConfigException if the key or the value is refused, or if the file cannot be reloaded for another reason
     */
    public void validateEdit(Config running, String name, String value) throws ConfigException {
        Path file = running.source().file();
        Optional<Key<?>> key = Key.byName(name);
        if (key.isEmpty()) {
            String remedy = Key.closestTo(name)
                    .map(similar -> "did you mean " + similar + "?")
                    .orElse("see mfsha.cfg(5)");
            throw new ConfigException(List.of(new ConfigProblem(file, 0, "unknown key " + Printable.of(name), remedy)));
        }
        if (!key.get().isReloadable()) {
            throw new ConfigException(List.of(new ConfigProblem(
                    file,
                    0,
                    name + " cannot be changed while the agent is running",
                    "edit the file on each node, and restart its agent")));
        }
        if (!value.matches("[ -~]*")) {
            throw new ConfigException(List.of(
                    new ConfigProblem(file, 0, "the value of " + name + " is not printable ASCII", "correct it")));
        }
        var _ = reload(running, ConfigEditor.update(readText(file), Map.of(name, value)));
    }

    private Config reload(Config running, String text) throws ConfigException {
        Path file = running.source().file();
        Config reloaded = read(file, text);
        Settings settings = new Settings(file, ConfigParser.parse(file, text, new ArrayList<>()), new ArrayList<>());
        List<Key<?>> fixed = Key.ALL.stream()
                .filter(key -> !key.isReloadable() && differs(key, running, reloaded))
                .toList();
        List<ConfigProblem> problems = new ArrayList<>(fixed.stream()
                .map(key -> settings.problem(
                        key,
                        key + " has changed, but it cannot be changed while the agent is running",
                        "restart the agent on this node, or revert the change"))
                .toList());
        MasterPorts ports = running.master().ports();
        boolean portsChanged = !reloaded.master().ports().equals(ports);
        if (portsChanged) {
            problems.add(settings.problem(
                    Key.MASTER_CFG,
                    "the ports in " + reloaded.master().cfg()
                            + " have changed, but they cannot be changed while the agent is running",
                    "revert the change (" + ports + "), or see " + Guide.FIREWALL.reference()));
        }
        if (!problems.isEmpty()) {
            throw new NotReloadableException(
                    problems, fixed.stream().map(Key::toString).toList(), portsChanged);
        }
        return reloaded;
    }

    /**
     * Validates the current content of a running agent's configuration file. Returns the errors that would prevent the
     * agent from starting with it or, if there are none, the warnings.
     */
    public List<ConfigProblem> recheck(Config running) {
        if (running.source().file().equals(ConfigSource.NO_FILE)) {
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
        return Key.ALL.stream()
                .filter(key -> differs(key, before, after))
                .map(key -> after.source().text(key).isEmpty()
                        ? key + " is no longer set"
                        : key + " = " + after.source().text(key))
                .toList();
    }

    /**
     * Returns whether a setting differs. Node lists are compared as sets, because the same membership can be written in
     * several ways and the agent rewrites these lists itself when the membership changes.
     */
    private static boolean differs(Key<?> key, Config before, Config after) {
        for (NodeKind kind : NodeKind.values()) {
            if (key.equals(Key.listing(kind))) {
                return !Set.copyOf(before.cluster().nodes(kind))
                        .equals(Set.copyOf(after.cluster().nodes(kind)));
            }
        }
        return !before.source().text(key).equals(after.source().text(key));
    }

    /**
     * Reads only the path of the control socket, so that CLI commands work even if the rest of the file is invalid.
     *
     * @throws ConfigException if the file cannot be read or contains an invalid path
     */
    public Path readControlSocket(Path file) throws ConfigException {
        return readPart(file, Key.DATA_PATH, Key.CONTROL_SOCKET).local().controlSocket();
    }

    /**
     * Reads only the paths needed to restore metadata, so that a restore works even if the rest of the file is invalid.
     *
     * @throws ConfigException if the file cannot be read or contains an invalid path
     */
    public MasterFiles readMasterFiles(Path file) throws ConfigException {
        return readPart(file, Key.DATA_PATH, Key.MASTER_PROGRAM, Key.MASTER_CFG).masterFiles();
    }

    /** Returns this node, or empty if the file does not list it. Validates no key. */
    public Optional<Node> readSelf(Path file) throws ConfigException {
        ConfigSource source = readPart(file);
        return source.nodes().stream()
                .filter(node -> node.name().equals(source.value(Key.NODE_NAME)))
                .findFirst();
    }

    /** Returns the value of a key. Validates only that key. */
    public <T> T readValue(Path file, Key<T> key) throws ConfigException {
        return readPart(file, key).value(key);
    }

    /** Returns whether {@code ELECTION} is {@code external}. Validates only that key. */
    public boolean readIsExternal(Path file) throws ConfigException {
        return readPart(file, Key.ELECTION).value(Key.ELECTION) == ElectionMode.EXTERNAL;
    }

    /** Returns whether {@code SYNCHRONOUS} is {@code strict}. Validates only that key. */
    public boolean readIsStrict(Path file) throws ConfigException {
        return readPart(file, Key.SYNCHRONOUS).value(Key.SYNCHRONOUS) == SynchronousStandbys.Mode.STRICT;
    }

    /** Returns whether a line with this key and value, in any accepted spelling, sets {@code SYNCHRONOUS = strict}. */
    public static boolean selectsStrict(String name, String value) {
        ConfigParser.Entry entry = ConfigParser.parse(ConfigSource.NO_FILE, name + " = " + value, new ArrayList<>())
                .get(Key.SYNCHRONOUS);
        return entry != null
                && Key.SYNCHRONOUS
                        .parse(entry.value(), (_, _) -> {})
                        .equals(Optional.of(SynchronousStandbys.Mode.STRICT));
    }

    /** Returns the addresses in {@code VIRTUAL_IP}, skipping invalid ones. Validates no other key. */
    public List<Inet4Address> readVirtualIps(Path file) throws ConfigException {
        return virtualIps(readPart(file, Key.VIRTUAL_IP));
    }

    private static List<Inet4Address> virtualIps(ConfigSource source) {
        return Stream.of(source.value(Key.VIRTUAL_IP).split(",", -1))
                .flatMap(entry -> ValueType.parseIpv4(entry.strip().replaceFirst("/.*", "")).stream())
                .toList();
    }

    /** Returns the endpoints at which mounts reach the master. Needs neither a network nor a valid rest of the file. */
    public List<InetSocketAddress> readClientEndpoints(Path file) throws ConfigException {
        Map<Key<?>, ConfigParser.Entry> entries = readEntries(file);
        int port = masterPorts(new Settings(file, entries, new ArrayList<>())).clients();
        return virtualIps(validatePart(file, entries, Key.VIRTUAL_IP)).stream()
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    /** Returns the default paths for restoring metadata on a host that has no configuration file. */
    public MasterFiles defaultMasterFiles() {
        return unchecked(Map.of()).masterFiles();
    }

    /**
     * Returns the settings that the file sets explicitly, in its order. Defaults are not added, and values are not
     * validated.
     *
     * @throws ConfigException if the file cannot be read, or has a malformed line or an unknown or duplicate key
     */
    public Map<String, String> readExplicitSettings(Path file) throws ConfigException {
        List<ConfigProblem> problems = new ArrayList<>();
        Map<Key<?>, ConfigParser.Entry> entries = ConfigParser.parse(file, readText(file), problems);
        if (problems.stream().anyMatch(ConfigProblem::critical)) {
            throw new ConfigException(problems);
        }
        Map<String, String> explicit = new LinkedHashMap<>();
        entries.forEach((key, entry) -> explicit.put(key.name, entry.value()));
        return explicit;
    }

    private static ConfigSource readPart(Path file, Key<?>... keys) throws ConfigException {
        return validatePart(file, readEntries(file), keys);
    }

    /** Skips malformed lines. */
    private static Map<Key<?>, ConfigParser.Entry> readEntries(Path file) throws ConfigException {
        return ConfigParser.parse(file, readText(file), new ArrayList<>());
    }

    private static ConfigSource validatePart(Path file, Map<Key<?>, ConfigParser.Entry> entries, Key<?>... keys)
            throws ConfigException {
        List<ConfigProblem> problems = new ArrayList<>();
        var settings = new Settings(file, entries, problems);
        settings.validate(List.of(keys));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return settings.source();
    }

    private static String readText(Path file) throws ConfigException {
        try {
            return ConfigFile.read(file);
        } catch (ConfigFile.UnusableException e) {
            throw unreadable(
                    file,
                    String.valueOf(e.getMessage()),
                    "check that this is the mfsha configuration file, and save it as UTF-8");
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
        return unchecked(settings).nodes();
    }

    /** Returns the name of the setting that lists the nodes of a kind. */
    public static String keyListing(NodeKind kind) {
        return Key.listing(kind).name;
    }

    /** Returns the primary virtual IP from the given settings, or empty if it is missing or invalid. */
    public static Optional<Inet4Address> virtualIp(Map<String, String> settings) {
        return ValueType.parseIpv4(unchecked(settings).value(Key.VIRTUAL_IP).replaceFirst("/.*", ""));
    }

    /** Returns the path of the cluster key file from the given settings, or the default path. */
    public static Path keyFile(Map<String, String> settings) {
        return unchecked(settings).value(Key.KEY_FILE);
    }

    private static ConfigSource unchecked(Map<String, String> settings) {
        return new ConfigSource(ConfigSource.NO_FILE, settings);
    }

    private static Optional<Node> self(Settings settings, List<Node> nodes) {
        String name = settings.value(Key.NODE_NAME);
        if (name.isEmpty()) {
            settings.report(
                    Key.NODE_NAME,
                    "NODE_NAME is not set",
                    "set it to this node's name as listed in CANDIDATES, WITNESSES or REMOTE_STANDBYS");
            return Optional.empty();
        }
        Optional<Node> self =
                nodes.stream().filter(node -> node.name().equals(name)).findFirst();
        if (self.isEmpty()) {
            String known = String.join(", ", nodes.stream().map(Node::name).toList());
            String message = "NODE_NAME = " + name + " is not listed in CANDIDATES, WITNESSES or REMOTE_STANDBYS";
            settings.report(
                    Key.NODE_NAME,
                    message,
                    known.isEmpty() ? "add this node to one of those lists" : "use one of: " + known);
        }
        return self;
    }

    private static MasterPorts masterPorts(Settings settings) {
        Path cfg = settings.value(Key.MASTER_CFG);
        try {
            return MasterPorts.of(MasterConfigFile.read(cfg));
        } catch (BoundedInput.TooLargeException e) {
            settings.report(Key.MASTER_CFG, e.getMessage(), "check that this file is mfsmaster.cfg");
            return MasterPorts.DEFAULT;
        } catch (IOException _) {
            return MasterPorts.DEFAULT; // On a candidate, ConfigChecks reports the unreadable file.
        } catch (IllegalArgumentException e) {
            settings.report(
                    Key.MASTER_CFG, cfg + ": " + e.getMessage(), "set three distinct port numbers in that file");
            return MasterPorts.DEFAULT;
        }
    }
}
