package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Workers;

/**
 * Checks that this host can connect to the chunkservers, as a new leader does to verify interrupted commands.
 *
 * @param unreachable the addresses and ports of the connected chunkservers that did not accept a connection
 */
record ChunkserverAccessCheck(ServingCheck serving, List<String> unreachable) implements Check {
    /** Connects to all chunkservers in parallel, which takes at most one connection timeout. */
    static ChunkserverAccessCheck probe(ServingCheck serving, Path masterCfg) throws IOException {
        var known = new KnownChunkservers();
        known.configure(masterCfg);
        List<CompletableFuture<List<String>>> results = serving.chunkservers().servers().stream()
                .filter(Chunkserver::connected)
                .map(server -> CompletableFuture.supplyAsync(
                        () -> known.isReachable(server) ? List.<String>of() : List.of(server.endpoint()),
                        task -> Workers.startVirtual("probe-chunkserver", task::run)))
                .toList();
        return new ChunkserverAccessCheck(
                serving,
                results.stream().flatMap(result -> result.join().stream()).toList());
    }

    @Override
    public String subject() {
        return serving.subject();
    }

    @Override
    public List<Problem> findings() {
        return unreachable.isEmpty()
                ? List.of()
                : List.of(ProblemId.CHUNKSERVERS_UNREACHABLE.local(
                        "this host cannot connect to some chunkservers: " + String.join(", ", unreachable),
                        "after a takeover, this host cannot ask them about interrupted commands, so files can"
                                + " lose chunks",
                        "allow all candidates to connect to these ports"));
    }
}
