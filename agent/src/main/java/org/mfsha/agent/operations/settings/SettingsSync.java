package org.mfsha.agent.operations.settings;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.operations.settings.ConfigRequests.Update;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.config.SharedSettings;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.VersionFiles;

/**
 * Validates and installs the {@link SharedSettings} on any kind of node, and reports differences between nodes.
 *
 * <p>{@code mfsha.cfg} is the only place where they are stored. Each version is installed once, so a later edit by the
 * operator or by a configuration management tool stays in effect. Thread-safe.
 */
public final class SettingsSync {
    private final Members members;
    private final HealthTable health;
    private final Consumer<Config> reconfigure;
    private final ConfigRequests requests;
    private final Path file;
    private final Path versionFile;
    private volatile long version;

    /** Includes the values that were installed but take effect only after a restart. */
    private volatile SharedSettings current;

    /**
     * @param reconfigure passes a changed configuration to all components
     * @throws IOException if the file with the installed version is damaged
     */
    public SettingsSync(Members members, HealthTable health, Requester requester, Consumer<Config> reconfigure)
            throws IOException {
        Config config = members.config();
        this.members = members;
        this.health = health;
        this.requests = new ConfigRequests(members, health, requester);
        this.reconfigure = reconfigure;
        this.file = config.source().file();
        this.versionFile = config.local().dataPath().resolve(VersionFiles.SETTINGS);
        this.version = VersionFiles.read(versionFile);
        this.current = SharedSettings.of(config);
    }

    public long version() {
        return version;
    }

    SharedSettings current() {
        return current;
    }

    /** Passes the configuration that {@code mfsha reload} has read to all components. */
    public synchronized void reloaded(Config config) {
        current = SharedSettings.of(config);
        reconfigure.accept(config);
    }

    /** Reads and validates this host's file. */
    SharedSettings readOperatorFile() throws IOException {
        try {
            return SharedSettings.of(new ConfigReader().read(file));
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns the changes that the settings would make on this node, or fails if they cannot be installed. */
    List<String> validate(SharedSettings settings) throws IOException {
        try {
            var _ = settings.appliedTo(members.config()); // Fails if this node's file is invalid or read-only.
            return Stream.of(current, SharedSettings.read(file))
                    .flatMap(before -> settings.changesSince(before).stream())
                    .distinct()
                    .map(change -> "mfsha.cfg: " + change)
                    .toList();
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Adds the handler with which a witness validates settings. */
    public void addHandler(RequestHandlers handlers) {
        handlers.addSlow(
                Requests.VALIDATE_SETTINGS,
                ConfigRequests.TIMEOUT,
                received -> new Requests.Changes(validate(SharedSettings.received(received.values()))));
    }

    /**
     * Installs the settings of a newer version. The version is saved last, so an interrupted call is repeated. The
     * first leader's version leaves mfsha.cfg unchanged, because no operator has asked to replace its values.
     */
    synchronized void install(Update update) throws IOException {
        if (update.config().version() <= version) {
            return;
        }
        if (SharedConfig.generation(update.config().version()) > 0) {
            write(update.settings());
        }
        DurableFile.rewrite(versionFile, List.of(Long.toString(update.config().version())));
        version = update.config().version();
    }

    private void write(SharedSettings settings) throws IOException {
        try {
            Config changed = settings.appliedTo(members.config());
            settings.writeTo(file);
            current = settings;
            reconfigure.accept(changed);
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Fetches newer settings on a witness. Other nodes receive them through {@link ConfigSync}. */
    public void catchUp() throws IOException {
        Optional<Update> update = requests.fetchNewer(version);
        if (update.isPresent()) {
            install(update.get());
        }
    }

    /** Returns the settings that differ from those of a reachable node, and those that are not in effect yet. */
    public List<Problem> problems() {
        Config config = members.config();
        Node self = config.cluster().self();
        SharedSettings running = SharedSettings.of(config);
        Map<String, Map<String, String>> ofPeers = new TreeMap<>(health.settings());
        ofPeers.remove(self.name());
        List<Problem> problems =
                new ArrayList<>(SettingsRules.settingsMismatches(self.name(), running.summary(self.kind()), ofPeers));
        current.changesSince(running)
                .forEach(change -> problems.add(ProblemId.CONFIG_NOT_APPLIED.local(
                        "a setting is not in effect yet: " + change,
                        "run `mfsha step-down --agent-only && systemctl restart mfsha` on that host")));
        try {
            SharedSettings.read(file)
                    .changesSince(current)
                    .forEach(change -> problems.add(ProblemId.CONFIG_NOT_APPLIED.local(
                            "its mfsha.cfg was edited: " + change,
                            (self.kind().hasReplica() ? "run `mfsha apply` on that host" : "restart its agent")
                                    + ", or revert the edit")));
        } catch (ConfigException _) {
            // An invalid file is reported as config-problem.
        }
        return problems;
    }
}
