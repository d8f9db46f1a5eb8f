package org.mfsha.node.config;

import java.io.Serial;
import java.util.List;

/** Thrown when a valid configuration has changes that a running agent cannot apply. */
public final class NotReloadableException extends ConfigException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final transient List<String> keys;
    private final boolean portsChanged;

    NotReloadableException(List<ConfigProblem> problems, List<String> keys, boolean portsChanged) {
        super(problems);
        this.keys = List.copyOf(keys);
        this.portsChanged = portsChanged;
    }

    /** Returns the changed keys of {@code mfsha.cfg} that need a restart. */
    public List<String> keys() {
        return keys;
    }

    /** Returns whether the ports in {@code mfsmaster.cfg} have changed. */
    public boolean portsChanged() {
        return portsChanged;
    }
}
