package org.mfsha.node.installation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.ChangelogSaveMode;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterConfigFile.IgnoredLine;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.storage.Ownership;

/**
 * Holds the MooseFS configuration that is in effect on this node. This is the one that was last {@linkplain #install
 * installed} or, if there is none, the contents of this host's files when the agent started or last
 * {@linkplain #rereadOwnFiles reread them}.
 *
 * <p>mfsmaster reads copies, never the operator's files, so that an edit has no effect until it has been validated.
 * Its copy of the exports has the {@link #accounts} in place of their names. Thread-safe.
 */
public final class ConfigStore {
    private static final Logger LOG = System.getLogger(ConfigStore.class.getName());

    public static final String FILE_NAME = "moosefs-config";

    private final Path masterCfg;
    private final Path file;
    private final Path accountsFile;
    private volatile Optional<InEffect> inEffect = Optional.empty();
    private volatile Optional<Map.Entry<MasterUser, Ownership>> ownership = Optional.empty();
    private volatile Optional<MasterConfigFile> lastHostSettings = Optional.empty();

    @GuardedBy("this")
    private ExportAccounts savedAccounts = ExportAccounts.NONE;

    /** One value, so that mfsmaster never gets the exports of one configuration with the accounts of another. */
    private record InEffect(SharedConfig config, ExportAccounts accounts, boolean fromOwnFiles) {
        InEffect {
            accounts = accounts.limitedTo(config);
        }
    }

    /**
     * @param masterCfg the operator's mfsmaster.cfg
     * @param file where an installed configuration is persisted; the accounts are persisted beside it
     */
    public ConfigStore(Path masterCfg, Path file) {
        this.masterCfg = masterCfg;
        this.file = file;
        this.accountsFile = file.resolveSibling("export-accounts");
    }

    /** Fails if a new agent could not load the configuration, or could not find mfsmaster's user and group. */
    public static void check(Path masterCfg, Path dataPath) throws IOException {
        var store = new ConfigStore(masterCfg, dataPath.resolve(FILE_NAME));
        store.current();
        store.ownership();
    }

    /** Returns the configuration in effect. Only the first successful call reads from disk. */
    public SharedConfig current() throws IOException {
        return inEffect().config();
    }

    /** Returns whether the configuration in effect comes from this host's files, because none has been installed. */
    public boolean isFromOwnFiles() throws IOException {
        return inEffect().fromOwnFiles();
    }

    /** Compares the configuration in effect with one that {@link #current} has returned earlier. Does not block. */
    public boolean replaysDifferentlyFrom(SharedConfig earlier) {
        return inEffect.orElseThrow().config().replaysDifferentlyFrom(earlier);
    }

    private InEffect inEffect() throws IOException {
        return inEffect.isPresent() ? inEffect.orElseThrow() : load();
    }

    private synchronized InEffect load() throws IOException {
        if (inEffect.isEmpty()) {
            loadAccounts();
            Optional<List<String>> saved = DurableFile.read(file);
            SharedConfig config = saved.isPresent() ? SharedConfig.decode(saved.get()) : readOperatorFiles();
            inEffect = Optional.of(new InEffect(config, savedAccounts, saved.isEmpty()));
        }
        return inEffect.orElseThrow();
    }

    private synchronized void loadAccounts() {
        try {
            savedAccounts = ExportAccounts.decode(DurableFile.read(accountsFile).orElse(List.of()));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read {0}, so the accounts are resolved again: {1}", accountsFile, e);
        }
    }

    /**
     * Returns the IDs that mfsmaster gets for the accounts in the exports. Once an account has IDs, only
     * {@link #install} and {@link #replaceAccounts} change them. No reply of a directory service can therefore change
     * an export in use.
     */
    public ExportAccounts accounts() throws IOException {
        return inEffect().accounts();
    }

    /**
     * Adopts the IDs of those accounts that have none yet. The caller must then trigger a reload of mfsmaster.
     *
     * @return whether the exports have changed
     */
    public synchronized boolean addAccounts(ExportAccounts found) throws IOException {
        return replaceAccounts(accounts().withFallback(found));
    }

    /** Like {@link #addAccounts}, but also replaces the IDs that this node has for the same accounts. */
    public synchronized boolean replaceAccounts(ExportAccounts found) throws IOException {
        ExportAccounts before = accounts();
        inEffect = Optional.of(new InEffect(current(), found.withFallback(before), isFromOwnFiles()));
        try {
            saveAccounts(accounts());
        } catch (IOException e) {
            // A full disk must not remove an export. The next call tries again.
            LOG.log(Level.WARNING, "could not save the IDs of the accounts in {0}: {1}", accountsFile, e);
        }
        return !accounts().equals(before);
    }

    /**
     * Looks up the accounts that have no IDs yet, and {@linkplain #addAccounts adds} them. Call it before the first
     * mfsmaster starts. Does not ask a directory service if all accounts have IDs.
     */
    public void resolveNewAccounts(Duration timeout) throws IOException, InterruptedException {
        addAccounts(AccountLookup.complete(accounts(), current(), timeout));
    }

    private synchronized void saveAccounts(ExportAccounts latest) throws IOException {
        if (!latest.equals(savedAccounts)) {
            DurableFile.write(accountsFile, latest.encode());
            savedAccounts = latest;
        }
    }

    /**
     * Returns the user and group that mfsmaster runs as. They are looked up only once, unless their setting changes,
     * because a takeover must not wait for a directory service.
     */
    public Ownership ownership() throws IOException {
        MasterUser user = MasterUser.of(hostSettings());
        Optional<Ownership> known =
                ownership.filter(entry -> entry.getKey().equals(user)).map(Map.Entry::getValue);
        Ownership result = known.isPresent() ? known.get() : Ownership.of(user);
        ownership = Optional.of(Map.entry(user, result));
        return result;
    }

    /**
     * Replaces the configuration in effect with the contents of the operator's files, unless a configuration has been
     * installed.
     *
     * @return whether the configuration has changed
     */
    public synchronized boolean rereadOwnFiles() throws IOException {
        SharedConfig previous = current();
        if (isFromOwnFiles()) {
            inEffect = Optional.of(new InEffect(readOperatorFiles(), accounts(), true));
        }
        return !current().equals(previous);
    }

    /** Returns the current contents of the operator's files. */
    public SharedConfig readOperatorFiles() throws IOException {
        return SharedConfig.read(masterCfg);
    }

    /**
     * Persists a configuration if it is newer than the one in effect, or if neither has a version. The caller must then
     * trigger a reload of mfsmaster.
     *
     * @param newAccounts replace the IDs that this node has for the same accounts
     * @return whether the configuration was installed
     */
    public synchronized boolean install(SharedConfig config, ExportAccounts newAccounts) throws IOException {
        boolean isNewCopy = current().version() == 0 && (isFromOwnFiles() || !config.equals(current()));
        if (config.version() <= current().version() && !isNewCopy) {
            return false;
        }
        // The accounts of the previous configuration remain, because it stays in effect if the second write fails.
        ExportAccounts merged = newAccounts.limitedTo(config).withFallback(accounts());
        saveAccounts(merged);
        DurableFile.write(file, config.encode());
        inEffect = Optional.of(new InEffect(config, merged, false));
        return true;
    }

    /**
     * Updates the operator's files, so that the next edit on this host starts from the configuration in effect. Each
     * replaced file is kept as {@code FILE.old} until the next change. If it had contents of its own, it is also kept
     * permanently as {@code FILE.local.N}.
     *
     * @param previous the configuration that was installed before; empty if there was none
     */
    public synchronized void updateOperatorFiles(Optional<SharedConfig> previous) throws IOException {
        SharedConfig config = current();
        SharedConfig found = readOperatorFiles();
        for (SettingsFile changed : config.differences(found)) {
            String text = changed == SettingsFile.MASTER
                    ? config.masterCfg(MasterConfigFile.read(masterCfg)).text()
                    : config.text(changed);
            Path target = changed.target(masterCfg);
            boolean exists = Files.exists(target);
            if (exists && !previous.map(before -> before.text(changed)).equals(Optional.of(found.text(changed)))) {
                keepPermanently(target);
            }
            DurableFile.replaceWithBackup(target, Content.of(text, StandardCharsets.ISO_8859_1));
            if (!exists) {
                ownership().grantRead(target); // A plain mfsmaster reads it after `mfsha leave`.
            }
        }
    }

    /** Gives a file a second name, which retains its contents, owner and mode when the first one is replaced. */
    private static void keepPermanently(Path file) throws IOException {
        Path copy = Stream.iterate(1, number -> number + 1)
                .map(number -> Path.of(file + ".local." + number))
                .filter(name -> !Files.exists(name, LinkOption.NOFOLLOW_LINKS))
                .findFirst()
                .orElseThrow();
        Files.createLink(copy, file);
        DurableFile.fsyncParent(copy);
        LOG.log(
                Level.WARNING,
                "{0} differs from the configuration of the cluster, which replaces it; the file is kept as {1}",
                file,
                copy);
    }

    /**
     * Fails if mfsmaster would ignore a line of the configuration's mfsmaster.cfg, which it may do silently. The
     * message quotes no part of that line, which may be a password.
     */
    public void checkSyntax(SharedConfig config) throws IOException {
        MasterConfigFile file = masterCfg(config);
        Optional<String> defect = file.ignoredLines().map(IgnoredLine::defect).findFirst();
        if (defect.isPresent()) {
            // Only the operator's file has the numbers that an editor shows. Another node's file may be the source.
            String line = hostSettings()
                    .ignoredLines()
                    .filter(own -> own.defect().equals(defect.get()))
                    .map(own -> masterCfg + ": line " + own.number())
                    .findFirst()
                    .orElse("mfsmaster.cfg: a line");
            throw new IOException(line + " " + defect.get() + ", so mfsmaster would ignore it; correct or delete it");
        }
        if (ChangelogSaveMode.isInvalid(file)) {
            throw new IOException("mfsmaster.cfg: CHANGELOG_SAVE_MODE is not 0, 1 or 2; correct or delete it");
        }
    }

    /** Returns the complete mfsmaster.cfg for a configuration, including the host-specific settings. */
    public MasterConfigFile masterCfg(SharedConfig config) throws IOException {
        return config.masterCfg(hostSettings()).withWarningsLogged();
    }

    /** Reads the operator's mfsmaster.cfg. If that fails, returns its last contents, because a takeover needs them. */
    private MasterConfigFile hostSettings() throws IOException {
        try {
            MasterConfigFile read = MasterConfigFile.read(masterCfg);
            lastHostSettings = Optional.of(read);
            return read;
        } catch (IOException e) {
            return lastHostSettings.orElseThrow(() -> e); // The unreadable file is reported as config-error.
        }
    }

    /**
     * Writes all files of the configuration in effect except mfsmaster.cfg to a directory. Looks up no account.
     *
     * @return an mfsmaster.cfg that refers to the written files
     */
    public MasterConfigFile export(Path directory) throws IOException {
        InEffect latest = inEffect();
        return export(latest.config(), latest.accounts(), directory);
    }

    /** Like {@link #export(Path)}, for any configuration. */
    MasterConfigFile export(SharedConfig config, ExportAccounts ids, Path directory) throws IOException {
        MasterConfigFile cfg = masterCfg(config);
        Map<String, String> paths = new HashMap<>();
        for (SettingsFile each : SettingsFile.values()) {
            if (each != SettingsFile.MASTER) {
                Path copy = directory.resolve(each.defaultName());
                String text = each == SettingsFile.EXPORTS ? ids.numericExports(config) : config.text(each);
                writeForMaster(copy, text, ownership());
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
