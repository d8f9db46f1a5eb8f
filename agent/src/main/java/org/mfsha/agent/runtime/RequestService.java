package org.mfsha.agent.runtime;

import java.util.List;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.transport.RejectedPeer;
import org.mfsha.agent.network.transport.StreamServer;

/** Serves the requests of other agents. Thread-safe. */
final class RequestService implements AutoCloseable {
    private final Network network;
    private final RequestHandlers handlers;
    private volatile List<StreamServer> servers = List.of();

    RequestService(Network network, RequestHandlers handlers) {
        this.network = network;
        this.handlers = handlers;
    }

    void start() {
        servers = network.serve(handlers);
    }

    /** Returns the peers whose connections were recently refused. */
    List<RejectedPeer> rejectedPeers() {
        return servers.stream()
                .flatMap(server -> server.rejectedPeers().stream())
                .toList();
    }

    @Override
    public void close() {
        servers.forEach(StreamServer::close);
    }
}
