package org.mfsha.core.election;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LogComparison.Verdict.Fetch;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * The state of a campaign: one attempt to become the leader of an epoch. Immutable.
 *
 * @param epoch the proposed epoch
 * @param stage the current stage
 * @param deadline the time at which the campaign is aborted
 * @param resendAt the time at which unanswered requests are resent
 * @param promises the promises received so far, including this node's own
 * @param deniedBy the voters that denied their vote
 * @param deniedForLiveLeader the voters that denied their vote only because they were still in contact with a leader
 * @param peerStatuses the replica status that each peer has reported during the campaign, with or without a promise
 */
record CampaignState(
        long epoch,
        Stage stage,
        long deadline,
        long resendAt,
        Map<NodeId, TimedPromise> promises,
        Set<NodeId> deniedBy,
        Set<NodeId> deniedForLiveLeader,
        Map<NodeId, ReplicaStatus> peerStatuses) {
    CampaignState {
        promises = Map.copyOf(promises);
        deniedBy = Set.copyOf(deniedBy);
        deniedForLiveLeader = Set.copyOf(deniedForLiveLeader);
        peerStatuses = Map.copyOf(peerStatuses);
    }

    /** A promise and its time of receipt. The grant age in the promise was measured no later than that time. */
    record TimedPromise(Promise promise, long receivedAt) {
        /** Returns an upper bound for the time of the voter's latest grant, on this node's clock. */
        long grantedAt() {
            return receivedAt - promise.lastGrant().ageNanos();
        }

        /** Returns whether the voter has sent the promise after all older leases had expired. */
        boolean isAfterFence() {
            return promise.afterFence().orElse(false);
        }

        boolean hasNoData() {
            return !promise.status().hasData();
        }

        /**
         * Returns this promise with the earlier of the two estimates of the grant time, if both promises refer to a
         * grant for the same epoch. The promise that spent less time in transit gives the more accurate estimate.
         */
        private TimedPromise withEarlierGrantTime(TimedPromise other) {
            boolean sameEpoch =
                    promise.lastGrant().epoch() == other.promise.lastGrant().epoch();
            return sameEpoch && other.grantedAt() < grantedAt()
                    ? new TimedPromise(
                            promise, other.grantedAt() + promise.lastGrant().ageNanos())
                    : this;
        }
    }

    /** The stages of a campaign, in order. */
    sealed interface Stage {
        /** Checks whether a quorum would promise the epoch. Ends when a quorum has agreed, or at the deadline. */
        record PreVote() implements Stage {}

        /** Collects promises. Ends when a quorum has promised, or at the deadline. */
        record Vote() implements Stage {}

        /**
         * Waits for older leases to expire and fetches missing changelog entries. Ends when both are done, or at the
         * deadline.
         *
         * @param fetching the fetch in progress, if any
         * @param failures the number of failed fetches per peer
         * @param nextFetchAt the earliest time for the next fetch
         * @param startedAt the time at which a quorum had promised
         * @param finalReportsRequestedAt the time at which the candidates that had promised were asked for a final
         *     report of their log position
         * @param finalReportsFrom the nodes that have sent their final report
         */
        record CatchUp(
                Optional<Fetch> fetching,
                Map<NodeId, Integer> failures,
                long nextFetchAt,
                long startedAt,
                OptionalLong finalReportsRequestedAt,
                Set<NodeId> finalReportsFrom)
                implements Stage {
            public CatchUp {
                failures = Map.copyOf(failures);
                finalReportsFrom = Set.copyOf(finalReportsFrom);
            }

            static CatchUp startedAt(long now) {
                return new CatchUp(Optional.empty(), Map.of(), now, now, OptionalLong.empty(), Set.of());
            }

            CatchUp fetching(Fetch fetch) {
                return new CatchUp(
                        Optional.of(fetch),
                        failures,
                        nextFetchAt,
                        startedAt,
                        finalReportsRequestedAt,
                        finalReportsFrom);
            }

            CatchUp fetched() {
                return new CatchUp(
                        Optional.empty(), failures, nextFetchAt, startedAt, finalReportsRequestedAt, finalReportsFrom);
            }

            CatchUp requestingFinalReports(long now) {
                return new CatchUp(fetching, failures, nextFetchAt, startedAt, OptionalLong.of(now), finalReportsFrom);
            }

            boolean awaitsFinalReport(NodeId candidate) {
                return finalReportsRequestedAt.isPresent() && !finalReportsFrom.contains(candidate);
            }

            CatchUp withFinalReport(NodeId candidate) {
                return new CatchUp(
                        fetching,
                        failures,
                        nextFetchAt,
                        startedAt,
                        finalReportsRequestedAt,
                        with(finalReportsFrom, candidate));
            }

            CatchUp failed(NodeId from, long retryAt) {
                var updated = new HashMap<>(failures);
                updated.merge(from, 1, Integer::sum);
                return new CatchUp(
                        Optional.empty(), updated, retryAt, startedAt, finalReportsRequestedAt, finalReportsFrom);
            }
        }

        /**
         * Collects acceptances. Ends when a quorum has accepted, or at the deadline.
         *
         * @param lineage the lineage that ends with the proposed epoch
         * @param round the latest round sent
         * @param lease tracks the acceptances, each of which is also a lease grant
         */
        record Accept(Lineage lineage, long round, LeaseTracker lease) implements Stage {}
    }

    CampaignState withStage(Stage next, long newDeadline, long newResendAt) {
        return new CampaignState(
                epoch, next, newDeadline, newResendAt, promises, deniedBy, deniedForLiveLeader, peerStatuses);
    }

    CampaignState withStage(Stage next) {
        return new CampaignState(
                epoch, next, deadline, resendAt, promises, deniedBy, deniedForLiveLeader, peerStatuses);
    }

    CampaignState withoutPromises() {
        return new CampaignState(epoch, stage, deadline, resendAt, Map.of(), Set.of(), Set.of(), peerStatuses);
    }

    /**
     * Adds a promise. Promises from one voter may arrive in any order, so the one with the higher log position is kept.
     */
    CampaignState withPromise(NodeId voter, TimedPromise promise) {
        var updated = new HashMap<>(promises);
        updated.merge(
                voter,
                promise,
                (old, recent) -> positionOf(recent).isBehind(positionOf(old))
                        ? old.withEarlierGrantTime(recent)
                        : recent.withEarlierGrantTime(old));
        return new CampaignState(
                epoch,
                stage,
                deadline,
                resendAt,
                updated,
                without(deniedBy, voter),
                without(deniedForLiveLeader, voter),
                peerStatuses);
    }

    private static Position positionOf(TimedPromise timed) {
        return timed.promise().status().position();
    }

    CampaignState withDenial(NodeId voter, boolean liveLeader) {
        Set<NodeId> liveLeaderDenials =
                liveLeader ? with(deniedForLiveLeader, voter) : without(deniedForLiveLeader, voter);
        return new CampaignState(
                epoch, stage, deadline, resendAt, promises, with(deniedBy, voter), liveLeaderDenials, peerStatuses);
    }

    CampaignState withPeerStatus(NodeId peer, ReplicaStatus status) {
        var updated = new HashMap<>(peerStatuses);
        updated.put(peer, status);
        return new CampaignState(epoch, stage, deadline, resendAt, promises, deniedBy, deniedForLiveLeader, updated);
    }

    private static Set<NodeId> with(Set<NodeId> nodes, NodeId node) {
        var updated = new HashSet<>(nodes);
        updated.add(node);
        return updated;
    }

    private static Set<NodeId> without(Set<NodeId> nodes, NodeId node) {
        var updated = new HashSet<>(nodes);
        updated.remove(node);
        return updated;
    }

    CampaignState resentAt(long next) {
        return new CampaignState(epoch, stage, deadline, next, promises, deniedBy, deniedForLiveLeader, peerStatuses);
    }

    /** Returns whether this is the cluster's first election: no voter that promised has ever accepted an epoch. */
    boolean isFirstElection() {
        return latestEpoch() == 0;
    }

    /** Returns the latest epoch accepted by any voter that promised, or 0 if there is none. */
    long latestEpoch() {
        return receivedPromises().stream()
                .mapToLong(promise -> promise.accepted().epoch())
                .max()
                .orElse(0);
    }

    /** Returns the number of voters that have either promised or denied their vote. */
    int replyCount() {
        return promises.size() + deniedBy.size();
    }

    /** Returns the latest in-sync set reported in any promise. */
    InSyncSet inSync() {
        return InSyncSet.latest(
                promises.values().stream().map(timed -> timed.promise().inSync()));
    }

    /**
     * Returns whether {@link #inSync} is at least as recent as every set that a quorum has stored. A voter that reports
     * no set is no evidence, because it may have lost one.
     */
    boolean hasLatestInSync(Membership electorate) {
        return promises.entrySet().stream()
                        .filter(entry -> electorate.contains(entry.getKey()))
                        .filter(entry -> entry.getValue().promise().inSync().isIssued())
                        .count()
                >= electorate.quorum();
    }

    /** Returns all promises, in no particular order. */
    List<Promise> receivedPromises() {
        return promises.values().stream().map(TimedPromise::promise).toList();
    }
}
