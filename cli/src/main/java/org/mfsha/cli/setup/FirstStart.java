package org.mfsha.cli.setup;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ControlException;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Status;
import org.mfsha.node.workers.Failures;

/** Waits until the agents of a new cluster are ready for the adoption, or have elected a leader. */
final class FirstStart {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Covers loading large metadata, and the hour until MooseFS 3 saves its metadata for the first time. */
    private static final Duration LOAD_TIMEOUT = Duration.ofHours(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

    private FirstStart() {}

    /**
     * An event that the setup waits for.
     *
     * @param detail the current state or the remedy, which is printed if the wait takes long
     */
    record Awaited(String event, String detail, Duration timeout) {}

    /** Polls the local agent, and prints what it is waiting for. */
    static void await(Config config, Consumer<String> output) throws SetupException, InterruptedException {
        Map<String, Duration> waited = new HashMap<>(); // Summed for each event, so that alternating ones end too.
        long polledAt = System.nanoTime();
        long reportedAt = polledAt;
        for (Optional<Awaited> next = poll(config); next.isPresent(); next = poll(config)) {
            Awaited awaited = next.get();
            long now = System.nanoTime();
            boolean isNew = !waited.containsKey(awaited.event());
            Duration total = waited.merge(awaited.event(), Duration.ofNanos(now - polledAt), Duration::plus);
            polledAt = now;
            String state = awaited.event() + " after " + total.toSeconds() + " s: " + awaited.detail();
            if (total.compareTo(awaited.timeout()) > 0) {
                throw new SetupException("gave up waiting for " + state + SetupReport.INCOMPLETE);
            }
            if (isNew || now - reportedAt > REPORT_INTERVAL.toNanos()) {
                output.accept(isNew ? "Waiting for " + awaited.event() + " ..." : "Still waiting for " + state);
                reportedAt = now;
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private static Optional<Awaited> poll(Config config) {
        try {
            Status status = new ControlClient(config.local().controlSocket(), TIMEOUT).request(Api.STATUS, Api.EMPTY);
            return awaited(status, config.cluster().agentPort());
        } catch (ControlException e) {
            return Optional.of(new Awaited("the agent on this host", Failures.message(e), TIMEOUT));
        }
    }

    private static Optional<Awaited> awaited(Status status, int agentPort) {
        for (NodeStatus node : status.nodes()) {
            if (!node.reachable()) {
                return Optional.of(new Awaited(
                        "the agent on " + node.name(),
                        "firewalls must allow the UDP and TCP port " + agentPort
                                + " between the nodes; see also `mfsha doctor` on that host",
                        TIMEOUT));
            }
        }
        NodeStatus self = status.nodes().stream()
                .filter(node -> node.name().equals(status.node()))
                .findFirst()
                .orElseThrow();
        if (status.leader().isPresent() || self.isBlockedBy(Reason.AWAITING_ADOPTION)) {
            return Optional.empty();
        }
        String detail = self.notReadyReason().or(status::noLeaderReason).orElse("see `mfsha status`");
        return Optional.of(
                self.isBlockedBy(Reason.NO_REPLICA)
                        ? new Awaited(self.name() + " to load the metadata", detail, LOAD_TIMEOUT)
                        : new Awaited(self.name() + " to become ready", detail, TIMEOUT));
    }
}
