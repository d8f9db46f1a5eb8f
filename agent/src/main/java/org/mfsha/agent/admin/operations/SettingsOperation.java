package org.mfsha.agent.admin.operations;

import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.admin.doctor.NodeFiles;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.config.Config;
import org.mfsha.core.NodeId;

/**
 * Returns the mfsmaster settings of a local or remote candidate, for comparison between nodes. Reads only mfsmaster's
 * configuration files.
 */
public final class SettingsOperation implements RoutedOperation {
    private final Supplier<Config> config;

    public SettingsOperation(Supplier<Config> config) {
        this.config = config;
    }

    /** Returns the candidate named by the argument {@code node}. */
    @Override
    public NodeId targetNode(Map<String, Object> arguments) throws OperationException {
        return RoutedOperation.candidate(
                config.get().cluster(), RoutedOperation.stringArgument(arguments, "node"), "it has no mfsmaster");
    }

    @Override
    public Object run(Map<String, Object> arguments, Consumer<String> progress) throws OperationException {
        Config local = config.get();
        try {
            return NodeFiles.readLocal(local.cluster().self().name(), local.master())
                    .toMap();
        } catch (IOException | RuntimeException e) {
            throw new OperationException("could not read the mfsmaster settings: " + e.getMessage());
        }
    }
}
