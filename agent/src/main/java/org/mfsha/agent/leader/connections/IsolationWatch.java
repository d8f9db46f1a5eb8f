package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.vip.VirtualIpLinks;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Detects that clients cannot reach the leader. {@link #check} runs on one thread; {@link #problem} may be called by
 * any thread.
 */
public final class IsolationWatch {
    private static final Logger LOG = System.getLogger(IsolationWatch.class.getName());
    private static final Duration MIN_REPORTED_ISOLATION = Duration.ofSeconds(2);

    private final VirtualIpLinks links;
    private final Network network;
    private final StepDown stepDown;
    private Optional<Long> isolatedSince = Optional.empty();
    private volatile Optional<Problem> switchoverProblem = Optional.empty();

    /** Creates the watch for one leadership. */
    public IsolationWatch(VirtualIpLinks links, Network network, StepDown stepDown) {
        this.links = links;
        this.network = network;
        this.stepDown = stepDown;
    }

    /** Returns a problem if the leader is isolated and has no successor. */
    Optional<Problem> problem() {
        return switchoverProblem;
    }

    /**
     * Requests a switchover if clients cannot reach this node, and records a problem if none is possible. No failover
     * would happen by itself if the nodes have a separate network, because they still reach this node over it.
     */
    void check() throws IOException {
        Optional<String> secondary = links.secondaryLinkProblem();
        Optional<String> reason = links.linkProblem().or(() -> secondary).or(network::isolationReason);
        long now = BootClock.nanos();
        isolatedSince = reason.flatMap(_ -> isolatedSince.or(() -> Optional.of(now)));
        Duration lasted = Duration.ofNanos(now - isolatedSince.orElse(now));
        Optional<Problem> problem =
                reason.flatMap(cause -> stepDown.reportImpaired(Cause.ISOLATED, Optional.empty(), lasted, cause)
                        .filter(refusal -> !refusal.isEmpty() && lasted.compareTo(MIN_REPORTED_ISOLATION) >= 0)
                        .map(refusal -> ProblemId.LEADER_ISOLATED.local(
                                cause + "; no other node can take over",
                                refusal,
                                "repair the leader's network, or make a standby ready")));
        if (switchoverProblem.isEmpty()) {
            problem.ifPresent(found -> LOG.log(Level.ERROR, found.message()));
        }
        switchoverProblem = problem;
    }
}
