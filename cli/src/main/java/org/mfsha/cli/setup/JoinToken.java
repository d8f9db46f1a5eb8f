package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.ConfigTemplate;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;

/**
 * A join token: the settings that all nodes share and the cluster key, which a node needs to join the cluster. The
 * token is secret, because anyone who has it can impersonate any node.
 *
 * <p>The text form consists of comments, a header, {@code KEY = VALUE} lines, MooseFS's files in Base64, and the two
 * lines of the key file. The key comes last, so that a truncated token is rejected.
 *
 * @param settings the shared settings by key
 * @param files the MooseFS configuration of the inviting node, decoded as ISO 8859-1; empty if that is a witness
 * @param key the cluster key as returned by {@link KeyFile#export}
 */
public record JoinToken(Map<String, String> settings, Map<SettingsFile, String> files, String key) {
    private static final String HEADER = "mfsha-join-token-v1";
    private static final String DAMAGED =
            "the join token is damaged, perhaps by line wrapping: copy it as a file or through a pipe";

    public JoinToken {
        settings = new LinkedHashMap<>(settings);
        files = Map.copyOf(files);
    }

    /** Creates a join token for the cluster of the given configuration file. */
    public static JoinToken from(Path configuration) throws ConfigException, KeyException, IOException {
        var reader = new ConfigReader();
        Config config = reader.read(configuration);
        return of(
                config,
                reader.readExplicitSettings(configuration),
                KeyFile.export(config.local().keyFile()));
    }

    /** Creates a join token from the settings of a node whose configuration file need not exist yet. */
    static JoinToken of(Config config, Map<String, String> settings, String key) throws IOException {
        Map<String, String> shared = new LinkedHashMap<>(settings);
        boolean isRouted = config.virtualIp().filter(VirtualIpConfig::isRouted).isPresent();
        // Host-specific keys are left out. The exception is the INTERFACE of a routed virtual IP: that is the loopback
        // interface, which every host has.
        shared.keySet().removeIf(name -> Key.isHostSpecific(name) && !(isRouted && name.equals("INTERFACE")));
        Map<SettingsFile, String> files = new EnumMap<>(SettingsFile.class);
        if (config.cluster().self().kind().hasReplica()) {
            for (SettingsFile file : SettingsFile.values()) {
                file.read(config.master().cfg()).ifPresent(text -> files.put(file, text));
            }
        }
        if (files.containsKey(SettingsFile.MASTER)) {
            MasterConfigFile master = MasterConfigFile.parse(files.get(SettingsFile.MASTER));
            files.put(
                    SettingsFile.MASTER,
                    master.without(name -> name.endsWith("_LISTEN_HOST"))
                            .with(unusualPaths(config.master(), master))
                            .text());
        }
        return new JoinToken(shared, files, key);
    }

    /** Returns the paths that mfsmaster.cfg omits and a new node could not guess, as in a build for another prefix. */
    private static Map<String, String> unusualPaths(MasterConfig master, MasterConfigFile content) throws IOException {
        Map<String, String> paths = new HashMap<>();
        if (!master.dataPath().equals(RunningMaster.USUAL_DATA_PATH)) {
            paths.put(MasterConfigFile.DATA_PATH, master.dataPath().toString());
        }
        for (SettingsFile file : SettingsFile.values()) {
            Path path = file.path(master.cfg(), content);
            if (file != SettingsFile.MASTER
                    && !path.equals(RunningMaster.USUAL_CFG.resolveSibling(file.defaultName()))) {
                paths.put(file.key(), path.toString());
            }
        }
        // mfsmaster.cfg can hold only short values in ASCII.
        paths.entrySet()
                .removeIf(path -> content.value(path.getKey()).isPresent()
                        || !path.getValue().matches("[ -~]{1,900}"));
        return paths;
    }

    /** Returns a copy whose membership includes the given node, for a host that is being added to the cluster. */
    public JoinToken including(Node node) {
        Map<String, String> extended = new LinkedHashMap<>(settings);
        String key = ConfigReader.keyListing(node.kind());
        if (ConfigReader.nodes(settings).stream().noneMatch(node::equals)) {
            extended.merge(key, node.toString(), (present, added) -> present + ", " + added);
        }
        return new JoinToken(extended, files, this.key);
    }

    /** Returns a copy for this node. A witness does not need MooseFS's files, which contain passwords. */
    JoinToken forNode(Node node) {
        return node.kind().hasReplica() ? this : new JoinToken(settings, Map.of(), key);
    }

    /**
     * Returns a copy without MooseFS's passwords, with which a host can plan its setup. It has the same files, but of
     * their content only the paths in mfsmaster.cfg.
     */
    JoinToken withoutPasswords() {
        Map<SettingsFile, String> paths = new EnumMap<>(SettingsFile.class);
        files.forEach((file, text) -> paths.put(file, file == SettingsFile.MASTER ? pathsIn(text) : ""));
        return new JoinToken(settings, paths, key);
    }

    private static String pathsIn(String masterCfg) {
        return MasterConfigFile.parse(masterCfg).values().entrySet().stream()
                .filter(entry -> entry.getKey().matches(MasterConfigFile.DATA_PATH + "|.*_FILENAME"))
                .map(entry -> entry.getKey() + " = " + entry.getValue() + "\n")
                .collect(Collectors.joining());
    }

    /**
     * Parses the text form of a join token.
     *
     * @throws SetupException if the text is not a join token or is truncated
     */
    public static JoinToken parse(String text) throws SetupException {
        List<String> lines = text.lines().map(String::strip).toList();
        int headerIndex = lines.indexOf(HEADER);
        int keyIndex = lines.indexOf(KeyFile.HEADER);
        if (headerIndex < 0 || keyIndex < headerIndex || lines.size() < keyIndex + 2) {
            throw new SetupException(
                    text.isBlank()
                            ? "the join token is empty: use `ssh root@FIRST_NODE mfsha invite | mfsha join`, "
                                    + "and check whether `mfsha invite` reports an error on that node"
                            : "the join token is invalid or truncated: create one "
                                    + "with `mfsha invite` on a node of the cluster");
        }
        try {
            Map<SettingsFile, String> files = new EnumMap<>(SettingsFile.class);
            List<String> others = new ArrayList<>();
            for (String line : lines.subList(headerIndex + 1, keyIndex)) {
                // The line of an empty file has lost its trailing space.
                SettingsFile.decode(line + " ")
                        .ifPresentOrElse(file -> files.put(file.getKey(), file.getValue()), () -> others.add(line));
            }
            // Do not quote such a line: it may be part of a file with passwords.
            if (!others.stream().allMatch(line -> line.matches("|#.*|[A-Z_]+ =.*"))) {
                throw new SetupException(DAMAGED);
            }
            return new JoinToken(
                    ConfigTemplate.parse(Path.of("join token"), others),
                    files,
                    String.join("\n", lines.subList(keyIndex, keyIndex + 2)) + "\n");
        } catch (IllegalArgumentException e) {
            throw new SetupException(DAMAGED, e);
        } catch (ConfigException e) {
            throw new SetupException(
                    e.getMessage() + "\ncheck that the same version of mfsha is installed on both nodes", e);
        }
    }

    /** Returns the text form of the token, which contains the secret cluster key. */
    public String text() {
        List<String> lines = new ArrayList<>(List.of(
                "# Join token for an mfsha cluster; pass it to `mfsha join`. It "
                        + "contains the cluster key, so delete it after use.",
                HEADER));
        ConfigTemplate.of("").fillIn(settings).lines().forEach(lines::add);
        files.forEach((file, text) -> lines.add(file.encode(text)));
        return String.join("\n", lines) + "\n" + key;
    }

    /** Omits the cluster key, and the files, which may contain passwords. */
    @Override
    public String toString() {
        return "JoinToken" + settings;
    }
}
