package org.mfsha.agent.leader.chunks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Reports the chunkservers that try to register with a virtual IP. The interposer refuses them. Uses no
 * clock. Thread-safe.
 */
final class MovingChunkservers {
    /** Three times the default MASTER_RECONNECTION_DELAY, after which a refused chunkserver tries again. */
    static final long MEMORY_NANOS = Duration.ofSeconds(15).toNanos();

    /** Any host can send a registration. */
    private static final int MAX_SOURCES = 32;

    private static final String LISTEN_REMEDY = "in its mfschunkserver.cfg, set CSSERV_LISTEN_HOST = *";
    private static final String BIND_REMEDY = ", and set BIND_HOST to the host's own address";
    private static final String RESTART = "; then restart that chunkserver";

    private final List<String> virtualIps;
    private final String self;
    private final UnaryOperator<String> hostName;

    /** The time of the last refusal, by the address from which the chunkserver has connected. */
    @GuardedBy("this")
    private final Map<String, Long> refusedAt = new TreeMap<>();

    /** @param self the name of this node, on whose host a connection from a virtual IP originates */
    MovingChunkservers(List<Inet4Address> virtualIps, String self, UnaryOperator<String> hostName) {
        this.virtualIps = virtualIps.stream().map(Inet4Address::getHostAddress).toList();
        this.self = self;
        this.hostName = hostName;
    }

    synchronized void onRefused(Inet4Address source, long nowNanos) {
        if (refusedAt.size() < MAX_SOURCES || refusedAt.containsKey(source.getHostAddress())) {
            refusedAt.put(source.getHostAddress(), nowNanos);
        }
    }

    private synchronized List<String> sources(long nowNanos) {
        refusedAt.values().removeIf(time -> nowNanos - time > MEMORY_NANOS);
        return List.copyOf(refusedAt.keySet());
    }

    /** Returns one problem for all such chunkservers, including any that mfsmaster has accepted all the same. */
    Optional<Problem> problem(ChunkserverList list, long nowNanos) {
        Optional<Chunkserver> accepted = list.servers().stream()
                .filter(server -> server.connected() && virtualIps.contains(server.address()))
                .findFirst();
        if (accepted.isPresent()) {
            return Optional.of(ProblemId.CHUNKSERVER_ADDRESS_MOVES.problem(
                    Problem.CLUSTER,
                    "a chunkserver is registered at the virtual IP, as "
                            + accepted.get().endpoint(),
                    "its data can go to another chunkserver, so that its own copies become wrong",
                    "stop it now. `mfsha doctor` on its host names the setting to change"));
        }
        List<String> sources = sources(nowNanos);
        if (sources.isEmpty()) {
            return Optional.empty();
        }
        List<String> hosts = sources.stream()
                .map(source -> virtualIps.contains(source) ? self : hostName.apply(source))
                .distinct()
                .toList();
        return Optional.of(ProblemId.CHUNKSERVER_ADDRESS_MOVES.problem(
                hosts.size() == 1 ? hosts.getFirst() : Problem.CLUSTER,
                "a chunkserver on " + PeerCounts.firstOf(hosts.stream(), hosts.size())
                        + " is refused, because it registers with a virtual IP",
                "its copies are unavailable; otherwise its data would go to another chunkserver",
                LISTEN_REMEDY + (sources.stream().anyMatch(virtualIps::contains) ? BIND_REMEDY : "") + RESTART));
    }

    /** Returns whether the refusals account for all unavailable chunkservers, which then need no other problem. */
    boolean explainsAbsences(ChunkserverList list, long nowNanos) {
        List<String> sources = sources(nowNanos);
        long absent = list.unusable().size();
        return absent <= sources.size()
                && list.unusable().stream()
                        .allMatch(server -> !server.connected()
                                && (sources.contains(server.address()) || virtualIps.contains(server.address())));
    }
}
