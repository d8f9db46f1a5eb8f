package org.mfsha.agent.monitoring.readiness;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.node.config.Host;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.KnownChunkservers;

/**
 * Reports that this candidate reaches none of the chunkservers on other hosts. At a takeover, it could then not ask
 * them about the previous leader's commands. {@link #check} needs a dedicated thread; {@link #problem} may be called by
 * any thread.
 */
final class ChunkserverPathMonitor {
    /** The time between two checks. */
    static final Duration INTERVAL = Duration.ofSeconds(7);

    /** Prevents a false alarm in the 10 s for which mfsmaster still lists a lost chunkserver as connected. */
    private static final int MIN_FAILURES = 3;

    private static final int MAX_TRIED = 3;

    private final AtomicInteger failures = new AtomicInteger();
    private volatile List<String> tried = List.of();

    /** Connects to a few chunkservers, until one accepts. */
    void check(KnownChunkservers known) {
        Host host = Host.local();
        List<ChunkserverList.Chunkserver> others = known.all().stream()
                .filter(server -> server.connected()
                        && !host.hasAddress(server.socketAddress().getAddress()))
                .limit(MAX_TRIED)
                .toList();
        failures.set(others.isEmpty() || others.stream().anyMatch(known::isReachable) ? 0 : failures.get() + 1);
        tried = others.stream().map(ChunkserverList.Chunkserver::endpoint).toList();
    }

    Optional<Problem> problem() {
        if (failures.get() < MIN_FAILURES) {
            return Optional.empty();
        }
        return Optional.of(ProblemId.CHUNKSERVERS_UNREACHABLE.local(
                "the node cannot connect to the chunkservers, so files with snapshots can lose data when it"
                        + " takes over",
                "check that they are running, and allow it to reach them, for example " + String.join(", ", tried)));
    }
}
