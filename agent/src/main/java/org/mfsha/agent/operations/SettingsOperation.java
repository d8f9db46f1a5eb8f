package org.mfsha.agent.operations;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.installation.MasterProgram;

/**
 * Returns the mfsmaster settings of a local or remote candidate, for comparison between nodes. Reads only mfsmaster's
 * configuration files.
 */
public final class SettingsOperation implements RoutedOperation<Api.ReadSettings, Api.MasterSettings> {
    private final Supplier<Config> config;

    public SettingsOperation(Supplier<Config> config) {
        this.config = config;
    }

    @Override
    public NodeId targetNode(Api.ReadSettings request) throws OperationException {
        return RoutedOperation.candidate(config.get().cluster(), request.node(), "it has no mfsmaster");
    }

    @Override
    public Api.MasterSettings run(Api.ReadSettings request, Caller caller) throws OperationException {
        Config local = config.get();
        try {
            List<Api.NamedText> files = new ArrayList<>();
            for (SettingsFile file : SettingsFile.values()) {
                file.read(local.master().cfg())
                        .ifPresent(text -> files.add(new Api.NamedText(file.defaultName(), text)));
            }
            return new Api.MasterSettings(
                    local.cluster().self().name(),
                    MasterProgram.version(local.master().program()),
                    files,
                    local.cluster().candidates().stream().map(Node::name).toList());
        } catch (IOException | RuntimeException e) {
            throw new OperationException("could not read the mfsmaster settings: " + e.getMessage());
        }
    }
}
