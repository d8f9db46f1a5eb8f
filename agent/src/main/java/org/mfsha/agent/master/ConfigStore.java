package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.config.SharedConfig;
import org.mfsha.agent.store.DurableFile;
import org.mfsha.agent.store.Ownership;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;

/**
 * Keeps the MooseFS configuration that is in force on this node: the latest one that was applied to the cluster, or else this host's
 * files as they were when the agent started or {@linkplain #rereadUnlessApplied read them again}.
 *
 * <p>mfsmaster reads copies, never the operator's files, so that an edit has no effect until it has been validated. Thread-safe.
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

    /** The configuration in force. Only the first successful call reads from disk. */
    public SharedConfig current() throws IOException {
        return current.isPresent() ? current.orElseThrow() : load();
    }

    private synchronized SharedConfig load() throws IOException {
        if (current.isEmpty()) {
            Optional<List<String>> saved = DurableFile.read(file);
            current = Optional.of(saved.isPresent() ? SharedConfig.decode(saved.get()) : edited());
        }
        return current.orElseThrow();
    }

    /**
     * Makes the operator's current files the configuration in force, unless one has been applied to the cluster.
     *
     * @return whether the configuration has changed
     */
    public synchronized boolean rereadUnlessApplied() throws IOException {
        SharedConfig previous = current();
        if (previous.version() == 0) {
            current = Optional.of(edited());
        }
        return !current().equals(previous);
    }

    /** What the operator's files contain now. */
    public SharedConfig edited() throws IOException {
        return SharedConfig.read(masterCfg);
    }

    /**
     * Persists a configuration, unless a newer one is in force. The caller then has mfsmaster reload it.
     *
     * @return whether it has replaced an older one
     */
    public synchronized boolean install(SharedConfig config) throws IOException {
        if (config.version() <= current().version()) {
            return false;
        }
        DurableFile.write(file, config.encode());
        current = Optional.of(config);
        return true;
    }

    /** Updates the operator's files, so that the next edit on this host starts from the configuration in force. */
    public synchronized void updateOperatorFiles() throws IOException {
        SharedConfig config = current();
        for (SettingsFile changed : config.differences(edited())) {
            replace(
                    changed.target(masterCfg),
                    changed == SettingsFile.MASTER
                            ? config.masterCfg(MasterConfigFile.read(masterCfg)).text()
                            : config.text(changed));
        }
    }

    /** Keeps the previous file as FILE.old, and its owner and permissions. */
    private static void replace(Path target, String text) throws IOException {
        Path temporary = target.resolveSibling(target.getFileName() + ".new");
        Files.deleteIfExists(temporary);
        if (Files.exists(target)) {
            Path old = target.resolveSibling(target.getFileName() + ".old");
            Files.copy(
                    target,
                    old,
                    StandardCopyOption.COPY_ATTRIBUTES,
                    StandardCopyOption.REPLACE_EXISTING,
                    LinkOption.NOFOLLOW_LINKS);
            Files.copy(target, temporary, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
        } else {
            createPrivate(temporary);
        }
        Files.writeString(
                temporary,
                text,
                StandardCharsets.ISO_8859_1,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.SYNC,
                LinkOption.NOFOLLOW_LINKS);
        Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
    }

    /** The complete mfsmaster.cfg for a configuration, with this host's own settings. */
    MasterConfigFile masterCfg(SharedConfig config) throws IOException {
        return config.masterCfg(MasterConfigFile.read(masterCfg)).withWarningsLogged();
    }

    /**
     * Writes the files that mfsmaster reads besides mfsmaster.cfg into a directory.
     *
     * @return the mfsmaster.cfg that refers to them
     */
    MasterConfigFile export(SharedConfig config, Path directory) throws IOException {
        MasterConfigFile cfg = masterCfg(config);
        Map<String, String> paths = new HashMap<>();
        for (SettingsFile each : SettingsFile.values()) {
            if (each != SettingsFile.MASTER) {
                Path copy = directory.resolve(each.usualName());
                writeForMaster(copy, config.text(each), Ownership.of(MasterUser.of(cfg)));
                paths.put(each.key(), copy.toString());
            }
        }
        return cfg.with(paths);
    }

    /** Replaces a file atomically, because mfsmaster may be reloading it. Only root and mfsmaster's group can read it. */
    static void writeForMaster(Path file, String text, Ownership ownership) throws IOException {
        if (Files.exists(file)
                && Files.readString(file, StandardCharsets.ISO_8859_1).equals(text)) {
            ownership.letRead(file);
            return; // This works on a full disk, too.
        }
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        Files.deleteIfExists(temporary);
        Files.writeString(createPrivate(temporary), text, StandardCharsets.ISO_8859_1);
        ownership.letRead(temporary);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static Path createPrivate(Path file) throws IOException {
        return Files.createFile(
                file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }
}
