package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.config.SharedConfig;
import org.mfsha.agent.storage.Ownership;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Holds the MooseFS configuration that is in effect on this node. This is the latest configuration applied to the
 * cluster or, if there is none, the contents of this host's files when the agent started or last
 * {@linkplain #rereadUnlessApplied reread them}.
 *
 * <p>mfsmaster reads copies, never the operator's files, so that an edit has no effect until it has been validated.
 * Thread-safe.
 */
public final class ConfigStore {
    private final Path masterCfg;
    private final Path file;
    private volatile Optional<SharedConfig> current = Optional.empty();

    /**
     * @param masterCfg the operator's mfsmaster.cfg
     * @param file where the applied configuration is persisted
     */
    ConfigStore(Path masterCfg, Path file) {
        this.masterCfg = masterCfg;
        this.file = file;
    }

    /** Returns the configuration in effect. Only the first successful call reads from disk. */
    public SharedConfig current() throws IOException {
        return current.isPresent() ? current.orElseThrow() : load();
    }

    private synchronized SharedConfig load() throws IOException {
        if (current.isEmpty()) {
            Optional<List<String>> saved = DurableFile.read(file);
            current = Optional.of(saved.isPresent() ? SharedConfig.decode(saved.get()) : readOperatorFiles());
        }
        return current.orElseThrow();
    }

    /**
     * Replaces the configuration in effect with the contents of the operator's files, unless a configuration has been
     * applied to the cluster.
     *
     * @return whether the configuration has changed
     */
    public synchronized boolean rereadUnlessApplied() throws IOException {
        SharedConfig previous = current();
        if (previous.version() == 0) {
            current = Optional.of(readOperatorFiles());
        }
        return !current().equals(previous);
    }

    /** Returns the current contents of the operator's files. */
    public SharedConfig readOperatorFiles() throws IOException {
        return SharedConfig.read(masterCfg);
    }

    /**
     * Persists a configuration if it is newer than the one in effect. The caller must then trigger a reload of
     * mfsmaster.
     *
     * @return whether the configuration was installed
     */
    public synchronized boolean install(SharedConfig config) throws IOException {
        if (config.version() <= current().version()) {
            return false;
        }
        DurableFile.write(file, config.encode());
        current = Optional.of(config);
        return true;
    }

    /** Updates the operator's files, so that the next edit on this host starts from the configuration in effect. */
    public synchronized void updateOperatorFiles() throws IOException {
        SharedConfig config = current();
        for (SettingsFile changed : config.differences(readOperatorFiles())) {
            String text = changed == SettingsFile.MASTER
                    ? config.masterCfg(MasterConfigFile.read(masterCfg)).text()
                    : config.text(changed);
            DurableFile.replaceWithBackup(changed.target(masterCfg), Content.of(text, StandardCharsets.ISO_8859_1));
        }
    }

    /** Fails if mfsmaster would ignore a line of the configuration's mfsmaster.cfg, which it may do silently. */
    public void checkSyntax(SharedConfig config) throws IOException {
        Optional<String> ignored = masterCfg(config).ignoredKey();
        if (ignored.isPresent()) {
            throw new IOException("mfsmaster.cfg: the line that starts with \"" + ignored.get()
                    + "\" is not a valid KEY = VALUE setting; correct or delete it");
        }
    }

    /** Returns the complete mfsmaster.cfg for a configuration, including the host-specific settings. */
    MasterConfigFile masterCfg(SharedConfig config) throws IOException {
        return config.masterCfg(MasterConfigFile.read(masterCfg)).withWarningsLogged();
    }

    /**
     * Writes all configuration files of mfsmaster except mfsmaster.cfg to a directory.
     *
     * @return an mfsmaster.cfg that refers to the written files
     */
    MasterConfigFile export(SharedConfig config, Path directory) throws IOException {
        MasterConfigFile cfg = masterCfg(config);
        Map<String, String> paths = new HashMap<>();
        for (SettingsFile each : SettingsFile.values()) {
            if (each != SettingsFile.MASTER) {
                Path copy = directory.resolve(each.defaultName());
                writeForMaster(copy, config.text(each), Ownership.of(MasterUser.of(cfg)));
                paths.put(each.key(), copy.toString());
            }
        }
        return cfg.with(paths);
    }

    /**
     * Replaces a file atomically, because mfsmaster may be reloading it. Only root and mfsmaster's group can read it.
     */
    public static void writeForMaster(Path file, String text, Ownership ownership) throws IOException {
        if (Files.exists(file)
                && Files.readString(file, StandardCharsets.ISO_8859_1).equals(text)) {
            ownership.grantRead(file);
            return; // Skipping the write also works on a full disk.
        }
        DurableFile.replaceUnsynced(
                file, DurableFile.OWNER_ONLY, Content.of(text, StandardCharsets.ISO_8859_1), ownership::grantRead);
    }
}
