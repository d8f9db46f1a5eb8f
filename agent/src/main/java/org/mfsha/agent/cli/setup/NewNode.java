package org.mfsha.agent.cli.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.crypto.ClusterKey;
import org.mfsha.agent.cluster.crypto.KeyException;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.ConfigTemplate;
import org.mfsha.agent.storage.IncarnationNumber;
import org.mfsha.agent.storage.ProtectedPaths;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Writes the configuration file and the key file of a new node, and holds the result. Either both files are written or
 * neither is, and a configuration that the operator has edited is never overwritten.
 *
 * @param config the new configuration, validated against this host
 * @param fingerprint the fingerprint of the cluster key
 */
public record NewNode(Config config, String fingerprint) {
    private static final String MASTER_CFG = "MASTER_CFG";
    private static final String MASTER_DATA_PATH = "MASTER_DATA_PATH";

    /** Supplies the cluster key for a new node. */
    @FunctionalInterface
    public interface KeySource {
        /** Returns the cluster key, after writing it to the given file if that file is new. */
        ClusterKey provide(Path file) throws KeyException;
    }

    /**
     * Writes the configuration file and the key file.
     *
     * @param file the path of the configuration file; it may already exist as an unedited template
     * @param settings the settings by key
     * @param existing supplies the key if the key file already exists
     * @param fresh creates the key file if it does not exist
     * @throws SetupException if a configuration already exists, or the file cannot be written
     * @throws ConfigException if the configuration is invalid on this host
     */
    public static NewNode write(Path file, Map<String, String> settings, KeySource existing, KeySource fresh)
            throws SetupException, ConfigException, KeyException {
        ConfigTemplate template = template(file);
        Map<String, String> complete = new LinkedHashMap<>(settings);
        masterDataPath(settings).ifPresent(path -> complete.putIfAbsent(MASTER_DATA_PATH, path));
        String text = template.fillIn(complete);
        Path keyFile = ConfigReader.keyFile(settings);
        boolean keyCreated = !Files.exists(keyFile);
        ClusterKey key = (keyCreated ? fresh : existing).provide(keyFile);
        boolean done = false;
        try {
            Config config = new ConfigReader().read(file, text);
            requireProtected(config.local().dataPath());
            IncarnationNumber.startAfterPredecessors(config.local().dataPath());
            writeAtomically(file, text);
            done = true;
            return new NewNode(config, key.fingerprint());
        } catch (IOException e) {
            throw new SetupException(
                    "could not write " + file + ": " + e + "; make sure that you run this command as root", e);
        } finally {
            if (keyCreated && !done) {
                delete(keyFile);
            }
        }
    }

    /**
     * Verifies that this host is not configured yet. Called before the operator is prompted for any input.
     *
     * @throws SetupException if this host already has a configuration
     */
    public static void requireUnconfigured(Path file) throws SetupException {
        var _ = template(file);
    }

    private static ConfigTemplate template(Path file) throws SetupException {
        if (!Files.exists(file)) {
            return ConfigTemplate.bundled();
        }
        try {
            ConfigTemplate template = ConfigTemplate.of(Files.readString(file));
            if (template.isBlank()) {
                return template;
            }
        } catch (IOException e) {
            throw new SetupException(
                    "could not read " + file + ": " + e + "; make sure that you run this command as root", e);
        }
        throw new SetupException(file + " already exists and will not be overwritten: this host is already set up as a "
                + "node (check it with `mfsha doctor`). To start over, first move this file and the "
                + "key file elsewhere");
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
