package org.mfsha.agent.leader.connections;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;
import org.mfsha.agent.network.requests.EvictedSessions;
import org.mfsha.agent.network.requests.EvictedSessions.Evicted;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Reports the evicted mounts that try to reconnect. Uses no clock and performs no I/O. Not thread-safe. */
final class ReturnedMounts {
    /** A fenced mount tries again after at most three seconds (mastercomm.c, fs_receive_thread). */
    static final Duration SILENCE = Duration.ofSeconds(10);

    private record Attempts(long count, long reportUntil) {}

    private final LongUnaryOperator refusals;
    private final UnaryOperator<String> hostName;
    private Map<Long, Attempts> attempts = Map.of();

    /** @param refusals returns a session's counter of discarded refusals, including those before its eviction */
    ReturnedMounts(LongUnaryOperator refusals, UnaryOperator<String> hostName) {
        this.refusals = refusals;
        this.hostName = hostName;
    }

    /** Returns the problem at a time, which is in nanoseconds on a monotonic clock. */
    Optional<Problem> update(EvictedSessions evicted, long now) {
        Map<Long, Attempts> latest = new HashMap<>();
        List<Evicted> returned = new ArrayList<>();
        for (Evicted session : evicted.fenced()) {
            long count = refusals.applyAsLong(session.id());
            Attempts before = attempts.getOrDefault(session.id(), new Attempts(count, now));
            long reportUntil = count > before.count ? now + SILENCE.toNanos() : before.reportUntil;
            latest.put(session.id(), new Attempts(count, reportUntil));
            if (reportUntil - now > 0) {
                returned.add(session);
            }
        }
        attempts = latest;
        return returned.isEmpty() ? Optional.empty() : Optional.of(problem(returned));
    }

    private Problem problem(List<Evicted> returned) {
        boolean isOneHost = returned.stream().map(Evicted::address).distinct().count() == 1;
        String host = isOneHost ? hostName.apply(returned.getFirst().address()) : "each of these hosts";
        String names = PeerCounts.firstOf(
                returned.stream().map(session -> hostName.apply(session.address()) + ":" + session.mountPoint()),
                returned.size());
        return ProblemId.EVICTED_MOUNT_RETURNED.problem(
                isOneHost ? host : Problem.CLUSTER,
                returned.size() == 1
                        ? "the evicted mount " + names + " has returned, and is refused"
                        : "the evicted mounts " + names + " have returned, and are refused",
                "the programs there are still running, but have lost their locks; their file operations hang and fail",
                "on " + host + ", disable the services that have moved, and reboot");
    }
}
