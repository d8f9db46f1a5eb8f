package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigFile;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.ConfigTemplate;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.storage.IncarnationNumber;
import org.mfsha.node.storage.ProtectedPaths;

/**
 * Validates the configuration and the key of a new node, and writes their files. An existing configuration is never
 * overwritten. It is accepted if it has the same settings and key, so that a setup can be repeated.
 *
 * @param config the configuration, validated against this host
 * @param settings the settings that the configuration file sets
 * @param key the cluster key as returned by {@link KeyFile#export}
 * @param unwritten the text of the configuration file; empty if an earlier run has written it
 */
record NewNode(Config config, Map<String, String> settings, String key, Optional<String> unwritten) {
    private static final String MASTER_CFG = "MASTER_CFG";
    private static final String MASTER_DATA_PATH = "MASTER_DATA_PATH";

    /**
     * Validates a node without changing the host.
     *
     * @param file the path of the configuration file; it may already exist as an unedited template
     * @param newFiles the content of the MooseFS configuration files that the caller will create
     * @throws SetupException if this host has another configuration
     * @throws ConfigException if the configuration is invalid on this host
     */
    static NewNode plan(Path file, Map<String, String> settings, String key, Map<Path, String> newFiles)
            throws SetupException, ConfigException, KeyException, IOException {
        if (NodeLeave.isCommitted(file)) {
            throw new SetupException("this host is leaving a cluster: run `mfsha leave` on it to complete that");
        }
        var _ = KeyFile.fingerprint(key); // Rejects a damaged key before anything is written.
        if (isConfigured(file)) {
            return existing(file, settings, key);
        }
        Set<Path> created = new HashSet<>(newFiles.keySet());
        Path keyFile = ConfigReader.keyFile(settings);
        if (!Files.exists(keyFile)) {
            created.add(keyFile);
        } else if (!KeyFile.export(keyFile).equals(key)) {
            throw new KeyException(keyFile + " already exists and contains the key of another cluster;"
                    + " move it away if it is no longer needed");
        }
        Map<String, String> complete = new LinkedHashMap<>(settings);
        Optional.ofNullable(newFiles.get(masterCfg(settings)))
                .flatMap(text -> MasterConfigFile.parse(text).value(MasterConfigFile.DATA_PATH))
                .or(() -> masterDataPath(settings))
                .ifPresent(path -> complete.putIfAbsent(MASTER_DATA_PATH, path));
        String text = template(file).fillIn(complete);
        Config config = ConfigReader.assuming(created).read(file, text);
        requireProtected(config.local().dataPath());
        return new NewNode(config, complete, key, Optional.of(text));
    }

    private static NewNode existing(Path file, Map<String, String> settings, String key)
            throws SetupException, ConfigException, KeyException {
        var reader = new ConfigReader();
        Map<String, String> existing = reader.readExplicitSettings(file);
        Map<String, String> expected = new TreeMap<>(settings);
        expected.putIfAbsent("WITNESSES", "");
        for (Map.Entry<String, String> setting : expected.entrySet()) {
            String value = existing.getOrDefault(setting.getKey(), "");
            if (!value.equals(setting.getValue())) {
                throw alreadySetUp(
                        file,
                        "its " + setting.getKey() + " is \"" + value + "\" instead of \"" + setting.getValue() + "\"");
            }
        }
        Config config = reader.read(file);
        if (!KeyFile.export(config.local().keyFile()).equals(key)) {
            throw alreadySetUp(file, "it has the key of another cluster");
        }
        return new NewNode(config, existing, key, Optional.empty());
    }

    /** Returns the error for a host whose configuration cannot be used for this setup. */
    static SetupException alreadySetUp(Path file, String reason) {
        return new SetupException(file + " already exists and will not be overwritten: this host is already set up as"
                + " a node, and " + reason + ". To start over, first run `mfsha leave` on it");
    }

    /** Returns whether the file exists and has any setting. */
    static boolean isConfigured(Path file) throws SetupException {
        return !template(file).isBlank();
    }

    /** Writes the key, and then the configuration. If that fails, a new key file is removed again. */
    void write() throws IOException, KeyException {
        Path keyFile = config.local().keyFile();
        boolean keyCreated = !Files.exists(keyFile);
        if (keyCreated) {
            KeyFile.copy(keyFile, key);
        }
        try {
            IncarnationNumber.startAfterPredecessors(config.local().dataPath());
            writeAtomically(config.source().file(), unwritten.orElseThrow());
        } catch (IOException e) {
            if (keyCreated) {
                delete(keyFile);
            }
            throw e;
        }
    }

    /** Omits the cluster key. */
    @Override
    public String toString() {
        return "NewNode" + settings;
    }

    private static ConfigTemplate template(Path file) throws SetupException {
        try {
            return Files.exists(file) ? ConfigTemplate.of(ConfigFile.read(file)) : ConfigTemplate.bundled();
        } catch (IOException e) {
            throw new SetupException(
                    "could not read " + file + ": " + e + "; make sure that you run this command as root", e);
        }
    }

    static Path masterCfg(Map<String, String> settings) {
        return Path.of(settings.getOrDefault(MASTER_CFG, "/etc/mfs/mfsmaster.cfg"));
    }

    /** Returns the {@code DATA_PATH} that is set in mfsmaster.cfg, or empty if mfsmaster uses its default. */
    private static Optional<String> masterDataPath(Map<String, String> settings) {
        Path cfg = masterCfg(settings);
        try {
            return Files.exists(cfg) ? MasterConfigFile.read(cfg).value(MasterConfigFile.DATA_PATH) : Optional.empty();
        } catch (IOException _) {
            return Optional.empty(); // Configuration validation reports the unreadable file.
        }
    }

    /**
     * Fails if another user can modify the DATA_PATH of a new node. For an existing node, the doctor only warns about
     * this, because a refusal would keep the node from serving.
     */
    private static void requireProtected(Path dataPath) throws IOException, SetupException {
        Optional<String> weakness = ProtectedPaths.weakness(dataPath);
        if (weakness.isPresent()) {
            throw new SetupException(weakness.get() + ", and could make the agent overwrite any file through "
                    + dataPath + ": choose a DATA_PATH that only root can modify");
        }
    }

    private static void writeAtomically(Path file, String text) throws IOException {
        Content content = Content.of(text, StandardCharsets.UTF_8);
        if (Files.exists(file)) {
            DurableFile.replace(file, DurableFile.DEFAULT_MODE, content);
            return;
        }
        try {
            DurableFile.createAtomically(file, DurableFile.DEFAULT_MODE, content);
        } catch (FileAlreadyExistsException e) {
            throw new IOException(file + " was created concurrently by another process", e);
        }
    }

    private static void delete(Path keyFile) throws KeyException {
        try {
            Files.deleteIfExists(keyFile);
        } catch (IOException e) {
            throw new KeyException(
                    "setup failed, and the new key file " + keyFile + " could not be removed: " + e.getMessage(), e);
        }
    }
}
