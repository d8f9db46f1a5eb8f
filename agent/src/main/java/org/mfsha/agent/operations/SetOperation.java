package org.mfsha.agent.operations;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigEditor;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.Operation;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.workers.Failures;

/**
 * Implements {@code mfsha set}. Every node validates the change before any node makes it. A node that is down would
 * keep its old value, so all must reply. Thread-safe.
 */
public final class SetOperation implements Operation<Api.SetKey, Api.KeySet> {
    private final Supplier<Config> config;
    private final Requester requester;
    private final Operation<Api.Empty, Outcome> reload;

    /** @param config supplies the configuration in effect */
    public SetOperation(Supplier<Config> config, Requester requester, Operation<Api.Empty, Outcome> reload) {
        this.config = config;
        this.requester = requester;
        this.reload = reload;
    }

    @Override
    public Api.KeySet run(Api.SetKey request, Caller caller) throws OperationException, InterruptedException {
        ClusterConfig cluster = config.get().cluster();
        List<Node> nodes = Stream.concat(Stream.of(cluster.self()), cluster.peers().stream())
                .toList();
        for (Node node : nodes) {
            try {
                send(node, new Requests.SettingChange(request.key(), request.value(), true));
            } catch (IOException e) {
                throw new OperationException(
                        "nothing was changed, because of " + node.name() + ": " + Failures.message(e));
            }
        }
        List<String> failures = new ArrayList<>();
        for (Node node : request.dryRun() ? List.<Node>of() : nodes) {
            try {
                send(node, new Requests.SettingChange(request.key(), request.value(), false));
            } catch (IOException e) {
                failures.add(node.name() + ": " + Failures.message(e));
            }
        }
        if (!failures.isEmpty()) {
            throw new OperationException(
                    "these nodes may still have the old value, so repeat the command:\n" + String.join("\n", failures));
        }
        return new Api.KeySet(
                request.key(),
                request.value(),
                cluster.nodes().stream().map(Node::name).toList());
    }

    private void send(Node node, Requests.SettingChange change) throws IOException, InterruptedException {
        var _ = node.name().equals(config.get().cluster().self().name())
                ? changeHere(change)
                : requester.call(new NodeId(node.name()), Requests.CHANGE_SETTING, change);
    }

    /** Handles {@link Requests#CHANGE_SETTING}: edits this node's file, and reloads it. */
    public synchronized Requests.Empty changeHere(Requests.SettingChange change)
            throws IOException, InterruptedException {
        try {
            Config running = config.get();
            new ConfigReader().validateEdit(running, change.key(), change.value());
            Path file = running.source().file().toRealPath();
            if (!Files.isWritable(file) || !Files.isWritable(file.resolveSibling("."))) {
                throw new IOException(
                        file + " or its directory is read-only: change the setting where that file comes from");
            }
            if (!change.dryRun()) {
                ConfigEditor.update(file, Map.of(change.key(), change.value()));
                var _ = reload.run(Api.EMPTY, Caller.LOCAL);
            }
            return Requests.EMPTY;
        } catch (ConfigException | OperationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
