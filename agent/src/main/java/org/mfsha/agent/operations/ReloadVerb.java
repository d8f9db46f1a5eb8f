package org.mfsha.agent.operations;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.control.Verb;
import org.mfsha.agent.control.VerbException;

/**
 * {@code mfsha reload}, and SIGHUP: the configuration is read again. Either all that has changed takes effect, or, when anything
 * is wrong or needs a restart, nothing. Thread-safe.
 */
public final class ReloadVerb implements Verb {
    private static final Logger LOG = System.getLogger(ReloadVerb.class.getName());

    private final Consumer<Config> apply;
    private final Supplier<Config> running;

    /**
     * @param running what applies now
     * @param apply gives everybody the new values
     */
    public ReloadVerb(Supplier<Config> running, Consumer<Config> apply) {
        this.running = running;
        this.apply = apply;
    }

    @Override
    public synchronized Object run(Map<String, Object> arguments) throws VerbException {
        try {
            Config before = running.get();
            Config read = new ConfigReader().readAgain(before);
            List<String> changes = ConfigReader.changes(before, read);
            apply.accept(read);
            return changes.isEmpty()
                    ? "nothing has changed in " + read.source().file() + "; MooseFS's own files need `mfsha apply`"
                    : String.join(", ", changes);
        } catch (ConfigException e) {
            throw new VerbException("nothing was changed:\n" + e.getMessage());
        }
    }

    /** For whoever cannot read an answer. */
    public void onSignal() {
        try {
            LOG.log(Level.INFO, "SIGHUP: {0}", run(Map.of()));
        } catch (VerbException e) {
            LOG.log(Level.ERROR, "SIGHUP: {0}", e.getMessage());
        }
    }
}
