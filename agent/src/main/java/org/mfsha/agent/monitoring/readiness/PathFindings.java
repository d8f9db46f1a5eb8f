package org.mfsha.agent.monitoring.readiness;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Decides when the tests of {@link ClientPathMonitor} are due, and what their results mean. Uses no clock; times are
 * nanoseconds. Not thread-safe, except for {@link #degradations} and {@link #isReplaced}.
 */
final class PathFindings {
    /**
     * The number of consecutive failures of a test that cause a finding. A single failure may be caused by a lost
     * packet, a busy host, or a firewall that is being reloaded.
     */
    private static final int FAILURE_THRESHOLD = 2;

    /**
     * How long a leader stays degraded after it was first replaced for being unreachable. A timeout is needed, because
     * a standby does not have the virtual IP and so cannot test whether the fault has been repaired.
     */
    private static final Duration BACKOFF = Duration.ofMinutes(10);

    private static final int MAX_BACKOFF_DOUBLINGS = 7;

    /**
     * How long an mfsmaster that replies again may still seem unreachable. The standbys' reports that they cannot reach
     * it are outdated for some time, and a chunkserver that has timed out reconnects only every 5 s by default
     * (masterconn.c, 3.0.117 and 4.59.2).
     */
    private static final Duration RECONNECTION_TIME = Duration.ofSeconds(10);

    record Subject(String node, ProblemId cause) {}

    private final Map<Subject, Problem> findings = new ConcurrentHashMap<>();
    private final Map<Subject, Integer> failures = new HashMap<>();
    private final Map<Subject, Long> dueNanos = new HashMap<>();
    private final Subject replaced;
    private int replacements;

    /**
     * The time until which this leader ignores the standbys' reports that it is unreachable. These reports may be due
     * to load or a stall of mfsmaster, or may precede a repair of the firewall.
     */
    private long doubtfulUntilNanos;

    PathFindings(String self) {
        this.replaced = new Subject(self, ProblemId.VIRTUAL_IP_UNREACHABLE);
    }

    List<Problem> degradations() {
        return List.copyOf(findings.values());
    }

    /** Forgets the results about other nodes, which were tested in their former roles. */
    void onLeaderChanged() {
        Stream.of(findings, failures, dueNanos)
                .forEach(map -> map.keySet().removeIf(key -> !key.node().equals(replaced.node())));
    }

    boolean isDue(Subject subject, Duration firstDelay, long now) {
        return now - dueNanos.computeIfAbsent(subject, _ -> now + firstDelay.toNanos()) >= 0;
    }

    void postpone(Subject subject, Duration interval, long now) {
        dueNanos.put(subject, now + interval.toNanos());
    }

    /**
     * Records the result of a test. A single failure causes no finding; the test stays due, so that it is repeated at
     * once.
     */
    void record(Subject subject, Optional<Problem> failure, Duration interval, long now) {
        if (failure.isEmpty()) {
            failures.remove(subject);
        } else if (failures.merge(subject, 1, Integer::sum) < FAILURE_THRESHOLD) {
            return;
        }
        if (failure.isEmpty() && subject.cause() == ProblemId.CLIENT_PATH && findings.containsKey(subject)) {
            // The operator has repaired a path, and may have repaired the leader's too. The standbys' reports about the
            // leader may be older than that.
            doubtfulUntilNanos = Math.max(doubtfulUntilNanos, now + LeaderReachability.TIMEOUT);
        }
        set(subject, failure);
        postpone(subject, interval, now);
    }

    void set(Subject subject, Optional<Problem> finding) {
        finding.ifPresentOrElse(
                found -> findings.put(subject, found.detectedOn(subject.node())), () -> findings.remove(subject));
    }

    /** Records that mfsmaster does not reply because of its load or its disk, which is no fault of the network. */
    void onOverloaded(long now) {
        doubtfulUntilNanos = now + RECONNECTION_TIME.toNanos();
    }

    /** Returns whether all standbys report that they cannot reach this leader. */
    boolean isReportedUnreachable(List<List<Problem>> reportsOfStandbys) {
        return reportsOfStandbys.stream()
                .allMatch(report ->
                        report.stream().anyMatch(found -> new Subject(found.subject(), found.id()).equals(replaced)));
    }

    /**
     * Returns whether all standbys report that they cannot reach this leader, and these reports cannot be explained by
     * a recent overload of mfsmaster, or by a firewall fault that may just have been repaired.
     */
    boolean isUnreachable(List<List<Problem>> reportsOfStandbys, long now) {
        return now - doubtfulUntilNanos >= 0 && isReportedUnreachable(reportsOfStandbys);
    }

    /** Degrades this node, which has switched over because it was unreachable. */
    void onReplaced(long now) {
        Duration backoff = BACKOFF.multipliedBy(1L << Math.min(replacements++, MAX_BACKOFF_DOUBLINGS));
        postpone(replaced, backoff, now);
        findings.put(
                replaced,
                replaced.cause()
                        .problem(
                                replaced.node(),
                                "it was replaced as the leader because its virtual IP was unreachable,"
                                        + " and is avoided for "
                                        + backoff.toMinutes()
                                        + " minutes",
                                "correct its firewall, and test it with `mfsha switchover --force`"));
    }

    /**
     * Returns whether this node is still degraded because it was replaced as an unreachable leader; see
     * {@link #onReplaced}.
     */
    boolean isReplaced() {
        return findings.containsKey(replaced);
    }

    /**
     * Ends the degradation that this node received when it was replaced as an unreachable leader, if the backoff time
     * has passed or {@code superseded} is true.
     *
     * @param superseded whether this node serves again, or the leader's test of this node has found the fault. That
     *     test will then also detect the repair
     */
    void expireReplacement(boolean superseded, long now) {
        if (isReplaced() && (superseded || isDue(replaced, Duration.ZERO, now))) {
            findings.remove(replaced);
        }
    }
}
