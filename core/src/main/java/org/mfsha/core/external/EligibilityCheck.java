package org.mfsha.core.external;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LogComparison;
import org.mfsha.core.election.LogComparison.Verdict;
import org.mfsha.core.external.ExternalMessage.StatusResponse;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Decides from the peers' replies whether this node's log makes it eligible to serve. The rules are those of the
 * internal election ({@link LogComparison}), applied after one history has been chosen. A network partition may have
 * produced two histories, and if neither has a leader left, the conflict is still unresolved. The longer history wins,
 * not the one with the later epoch, which may come from a host that was down for weeks and then briefly served alone.
 */
final class EligibilityCheck {
    private final ReplicaStatus localStatus;
    private final Map<NodeId, StatusResponse> responses = new HashMap<>();
    private final LogComparison comparison;

    EligibilityCheck(ExternalContext context) {
        ExternalState state = context.state;
        this.localStatus = state.localStatus;
        state.poll.ifPresent(poll -> poll.responses().forEach((node, timed) -> responses.put(node, timed.response())));
        responses.entrySet().removeIf(entry -> hasServedSince(entry.getKey(), entry.getValue(), responses.values()));
        responses.put(context.members.self(), context.poller.localResponse(0));
        Map<NodeId, StatusResponse> received = Map.copyOf(responses);
        responses.replaceAll((_, response) -> withoutDiscardedEpochs(response, received));
        chooseHistory(responses.values()).ifPresent(history -> {
            responses
                    .entrySet()
                    .removeIf(entry -> !entry.getKey().equals(context.members.self())
                            && !isPartOf(history, entry.getValue().status()));
            responses.replaceAll((_, response) ->
                    new StatusResponse(response.requestId(), history, response.resignation(), response.status()));
        });
        Map<NodeId, Promise> promises = responses.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> asPromise(entry.getValue())));
        this.comparison = new LogComparison(state.localStatus, promises, Map.of(), Optional.empty());
    }

    Verdict verdict() {
        Verdict verdict = comparison.verdict(List.of());
        return verdict instanceof Verdict.Fetch(NodeId from, Position _) && !sharesHistoryWith(from)
                ? new Verdict.Ineligible("node " + from + " has a history that is unrelated to this node's")
                : verdict;
    }

    /**
     * Returns whether this node's log belongs to the other node's history. During a partition, epochs grow
     * independently on both sides, so a higher epoch does not imply a shared history.
     */
    private boolean sharesHistoryWith(NodeId other) {
        long localEpoch = localStatus.position().epoch();
        return localEpoch
                        == requireNonNull(responses.get(other))
                                .status()
                                .position()
                                .epoch()
                || responses.values().stream()
                        .map(StatusResponse::accepted)
                        .max(Comparator.comparingLong(Lineage::epoch))
                        .filter(history -> history.contains(localEpoch))
                        .isPresent();
    }

    /** Returns the latest epoch of the chosen history. */
    long latestEpoch() {
        return responses.values().stream()
                .mapToLong(response -> response.accepted().epoch())
                .max()
                .orElse(0);
    }

    Lineage lineageWith(EpochRecord next) {
        return comparison.lineageWith(next);
    }

    /**
     * Returns whether another reply shows an epoch that the node started after it had sent its own reply. Replies are
     * not binding under external election, and the stale reply would wrongly prove that the epoch never served.
     */
    private static boolean hasServedSince(NodeId node, StatusResponse response, Collection<StatusResponse> responses) {
        return responses.stream()
                .flatMap(other -> other.accepted().last().stream())
                .anyMatch(record -> record.leader().equals(node)
                        && record.epoch() > response.accepted().epoch());
    }

    /**
     * Removes the last epochs of a reply's lineage if their entries no longer exist: their leader has joined another
     * history, and no responding node has followed them. A history that ends with such an epoch cannot be continued.
     */
    private static StatusResponse withoutDiscardedEpochs(StatusResponse response, Map<NodeId, StatusResponse> all) {
        Lineage lineage = response.accepted();
        while (lineage.last().filter(last -> isDiscarded(last, all)).isPresent()) {
            lineage = lineage.withoutLast();
        }
        return new StatusResponse(response.requestId(), lineage, response.resignation(), response.status());
    }

    private static boolean isDiscarded(EpochRecord record, Map<NodeId, StatusResponse> all) {
        StatusResponse leader = all.get(record.leader());
        return leader != null
                && leader.accepted().epoch() > record.epoch()
                && !leader.accepted().contains(record.epoch())
                && all.values().stream()
                        .noneMatch(other -> other.status().position().epoch() == record.epoch());
    }

    /**
     * Returns the history to continue if there are several, and otherwise empty. All nodes that have the same replies
     * choose the same history.
     */
    private static Optional<Lineage> chooseHistory(Collection<StatusResponse> responses) {
        List<Lineage> histories = responses.stream()
                .map(StatusResponse::accepted)
                .filter(history -> responses.stream().noneMatch(other -> continues(other.accepted(), history)))
                .distinct()
                .toList();
        if (histories.size() <= 1) {
            return Optional.empty();
        }
        return histories.stream()
                .max(Comparator.comparingLong((Lineage history) -> length(history, responses))
                        .thenComparingLong(Lineage::epoch));
    }

    private static boolean isPartOf(Lineage history, ReplicaStatus status) {
        return history.relationOf(status.position()) instanceof Lineage.Relation.Prefix;
    }

    private static boolean continues(Lineage longer, Lineage history) {
        return longer.epoch() != history.epoch() && (history.records().isEmpty() || longer.contains(history.epoch()));
    }

    /**
     * Returns the highest version of the history that a responding node has. The last epoch of the history may never
     * have served, or may exist only on an unresponsive node.
     */
    private static long length(Lineage history, Collection<StatusResponse> responses) {
        return responses.stream()
                .map(StatusResponse::status)
                .filter(status -> isPartOf(history, status))
                .mapToLong(status -> status.position().version())
                .max()
                .orElse(0);
    }

    /**
     * Converts a reply to a promise of the internal election. The resignation is dropped, so entries that no responding
     * node has are not waited for.
     */
    private static Promise asPromise(StatusResponse response) {
        return new StatusResponse(response.requestId(), response.accepted(), Optional.empty(), response.status())
                .toWireMessage();
    }
}
