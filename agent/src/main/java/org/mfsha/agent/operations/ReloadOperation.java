package org.mfsha.agent.operations;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.function.Supplier;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.operations.settings.SettingsSync;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.NotReloadableException;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;

/**
 * Implements {@code mfsha reload} and SIGHUP, which reread the configuration file and the key file. Either all changes
 * take effect, or, if any change is invalid or requires a restart, none does. Thread-safe.
 */
public final class ReloadOperation implements Operation<Api.Empty, Outcome> {
    private static final Logger LOG = System.getLogger(ReloadOperation.class.getName());

    private final SettingsSync settings;
    private final Supplier<Config> currentConfig;
    private final KeyRing ring;

    /**
     * @param currentConfig supplies the configuration in effect
     * @param settings passes the new configuration to all components
     */
    public ReloadOperation(Supplier<Config> currentConfig, KeyRing ring, SettingsSync settings) {
        this.ring = ring;
        this.currentConfig = currentConfig;
        this.settings = settings;
    }

    @Override
    public synchronized Outcome run(Api.Empty request, Caller caller) throws OperationException {
        try {
            Config before = currentConfig.get();
            Config reloaded = new ConfigReader().reload(before);
            List<ClusterKey> keys = KeyFile.read(reloaded.local().keyFile());
            if (keys.stream()
                    .allMatch(key -> ring.byFingerprint(key.fingerprint()).isEmpty())) {
                throw refusal("nothing was changed: " + reloaded.local().keyFile()
                        + " contains no key that the agent uses, so this node would lose contact "
                        + "with the others. Restore the file, and see `mfsha rotate-key --help`");
            }
            List<String> changes = ConfigReader.changes(before, reloaded);
            ring.replace(keys);
            settings.reloaded(reloaded);
            String message = changes.isEmpty()
                    ? "no settings have changed in " + reloaded.source().file()
                            + "; to apply changes to the MooseFS configuration files, run `mfsha apply`"
                    : String.join(", ", changes);
            return Outcome.of(message, new Api.Reloaded(!changes.isEmpty(), List.of(), false));
        } catch (NotReloadableException e) {
            throw new OperationException(Outcome.of(
                    "nothing was changed:\n" + e.getMessage(), new Api.Reloaded(false, e.keys(), e.portsChanged())));
        } catch (ConfigException | KeyException e) {
            throw refusal("nothing was changed:\n" + e.getMessage());
        }
    }

    /** Returns a refusal that no restart would end. */
    private static OperationException refusal(String message) {
        return new OperationException(Outcome.of(message, new Api.Reloaded(false, List.of(), false)));
    }

    /** Reloads the configuration on SIGHUP and logs the result. */
    public void onSignal() {
        try {
            LOG.log(
                    Level.INFO,
                    "reloaded the configuration on SIGHUP: {0}",
                    run(Api.EMPTY, Caller.LOCAL).message());
        } catch (OperationException e) {
            LOG.log(Level.ERROR, "could not reload the configuration on SIGHUP: {0}", e.getMessage());
        }
    }
}
