package org.mfsha.core.election;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message.Promise;

/** Decides from the replies to a campaign whether this node's log makes it eligible to become the leader. */
final class DataCheck {
    private static final int MAX_FETCH_ATTEMPTS = 3;

    private DataCheck() {}

    static LogComparison.Verdict verdict(Context context, Campaign campaign, Map<NodeId, Integer> failures) {
        if (context.state.leadership.isPresent()) {
            return incumbentVerdict(context, campaign);
        }
        if (MemberRules.isRemoved(context, campaign)) {
            return new LogComparison.Verdict.Ineligible("this node was removed from the cluster");
        }
        List<NodeId> lostHolders = Stream.concat(
                        Stream.of(context.members.self()),
                        failures.entrySet().stream()
                                .filter(entry -> entry.getValue() >= MAX_FETCH_ATTEMPTS)
                                .map(Map.Entry::getKey)
                                .filter(node -> isLostHolder(context, campaign, node)))
                .toList();
        LogComparison.Verdict verdict = compareLogs(context, campaign).verdict(lostHolders);
        boolean lossAccepted = verdict instanceof LogComparison.Verdict.Ineligible(String _, boolean onlyDataLoss)
                && onlyDataLoss
                && FailoverRules.isLossAccepted(context);
        return lossAccepted ? new LogComparison.Verdict.Ready() : verdict;
    }

    /**
     * Returns whether to stop waiting for the entries that a node announced in its resignation. A node that does not
     * reply is not waited for any longer. A node that replies, even if only to deny its vote, is alive and may still be
     * reading its disk. It gets {@link org.mfsha.core.Timing#graceNanos} from the first failed fetch, across any
     * number of campaigns. Only entries announced earlier are ever abandoned, never entries that the node reports
     * <em>now</em>.
     */
    private static boolean isLostHolder(Context context, Campaign campaign, NodeId holder) {
        boolean unreachable =
                !campaign.promises().containsKey(holder) && !campaign.deniedBy().contains(holder);
        return unreachable
                || Optional.ofNullable(context.state.backoff.fetchFailingSince().get(holder))
                        .filter(since -> context.now - since >= context.timing.graceNanos())
                        .isPresent();
    }

    /**
     * Returns the verdict for an epoch bump. The leader's log is ahead of every replica, so only a later epoch can
     * supersede it.
     */
    private static LogComparison.Verdict incumbentVerdict(Context context, Campaign campaign) {
        long leaderEpoch = context.state.leadership.orElseThrow().epoch();
        boolean superseded = campaign.receivedPromises().stream()
                .anyMatch(promise -> promise.accepted().epoch() > leaderEpoch);
        return superseded
                ? new LogComparison.Verdict.Ineligible("a later epoch has been accepted")
                : new LogComparison.Verdict.Ready();
    }

    static LogComparison compareLogs(Context context, Campaign campaign) {
        Map<NodeId, Promise> promises = campaign.promises().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().promise()));
        return new LogComparison(
                context.state.localStatus, promises, campaign.peerStatuses(), context.state.follower.resignation());
    }
}
