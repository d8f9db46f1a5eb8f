package org.mfsha.core.election;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.CampaignState.Stage.Accept;
import org.mfsha.core.election.CampaignState.Stage.CatchUp;
import org.mfsha.core.election.CampaignState.Stage.PreVote;
import org.mfsha.core.election.CampaignState.TimedPromise;
import org.mfsha.core.election.InSyncTracker.Progress;
import org.mfsha.core.election.NormalizedState.NodeSettings;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;

/**
 * Normalizes a node's state so that equivalent states compare equal. Every timestamp becomes relative to
 * {@link NormalizedState#NOW}, and is clamped once it is so old that its exact age no longer affects any decision.
 *
 * <p>State that affects no decision within the searched time is dropped. The search never reaches
 * {@code Timing.graceNanos} (twenty detection timeouts), so the time since which fetches from a node have failed is not
 * kept. The in-sync set is kept only in scenarios with synchronous replication; otherwise it can only prevent a node
 * from becoming the leader.
 */
final class StateNormalizer {
    private static final int MAX_FAILURES = 3;
    private static final long MAX_ROUND_AGE = 8;

    private final NodeSettings settings;
    private final Timing timing;
    private final long elapsed;

    /**
     * Creates a normalizer that also advances the clock.
     *
     * @param elapsed the elapsed time, in nanoseconds
     */
    StateNormalizer(NodeSettings settings, long elapsed) {
        this.settings = settings;
        this.timing = settings.timing();
        this.elapsed = elapsed;
    }

    /** Returns the age up to which a grant can delay a takeover. */
    static long fenceNanos(Timing timing) {
        return timing.leaseNanos() + timing.marginNanos();
    }

    void normalize(NodeState state) {
        state.voter = normalize(state.voter, state.follower);
        state.follower = normalize(state.follower);
        state.backoff = normalize(state.backoff);
        state.inSync = settings.normalize(state.inSync);
        state.campaign = state.campaign.map(this::normalize);
        state.leadership = state.leadership.map(this::normalize);
        state.resignationNotice = state.resignationNotice.map(
                notice -> new Leader.Notice(notice.message(), shift(notice.nextAt(), 0), shift(notice.until(), 0)));
    }

    private VotingState normalize(VotingState voter, FollowerState follower) {
        return new VotingState(
                voter.voterState(),
                voter.promisedTo(),
                voter.grantedEpoch(),
                shift(voter.grantedAt(), fenceNanos(timing)),
                pausedUntil(voter, follower));
    }

    /**
     * Returns the normalized end of the voter's pause. An ended pause matters only if it outlasted the detection
     * timeout since the last contact with the leader.
     */
    private long pausedUntil(VotingState voter, FollowerState follower) {
        boolean paused = voter.pause().durationNanos() > 0 && voter.pausedUntil() - elapsed > NormalizedState.NOW;
        boolean delaysCampaign = voter.pausedUntil() > follower.lastContactAt() + timing.detectionNanos();
        return paused || delaysCampaign ? shift(voter.pausedUntil(), maxSilence()) : NormalizedState.NOW - maxSilence();
    }

    private FollowerState normalize(FollowerState follower) {
        OptionalLong failingSince = follower.renewalsFailingSince();
        return new FollowerState(
                follower.leader(),
                follower.epoch(),
                shift(follower.lastContactAt(), maxSilence()),
                failingSince.isPresent()
                        ? OptionalLong.of(shift(failingSince.getAsLong(), timing.detectionNanos()))
                        : failingSince,
                follower.resignation(),
                follower.resignation().isPresent()
                        ? shift(follower.resignationAt(), 2 * timing.renewNanos() + maxSilence())
                        : NormalizedState.NOW);
    }

    private CampaignBackoff normalize(CampaignBackoff backoff) {
        return new CampaignBackoff(
                shift(backoff.backoffUntil(), 0),
                Math.min(backoff.failedAttempts(), Campaign.MAX_BACKOFF_DOUBLINGS),
                backoff.fetchFailingSince().keySet().stream()
                        .collect(Collectors.toUnmodifiableMap(node -> node, _ -> NormalizedState.NOW)),
                Optional.empty(),
                shift(backoff.lossAcceptedUntil(), 0));
    }

    private PauseState normalize(PauseState pauseState) {
        return new PauseState(
                pauseState.serial(),
                pauseState.requestedUntil() == 0 ? 0 : shift(pauseState.requestedUntil(), 0),
                pauseState.extendedLeaseUntil() == 0 ? 0 : shift(pauseState.extendedLeaseUntil(), 0),
                pauseState.confirmed(),
                pauseState.isRequesting() ? shift(pauseState.deadline(), 0) : 0,
                pauseState.shortening(),
                pauseState.note(),
                pauseState.ignoredHang());
    }

    private long shift(long time, long maxAge) {
        return Math.max(time - elapsed, NormalizedState.NOW - maxAge);
    }

    private long maxSilence() {
        return timing.detectionNanos() + 2 * timing.staggerNanos();
    }

    private long epochBumpDelay() {
        return 2 * timing.detectionNanos();
    }

    private CampaignState normalize(CampaignState campaign) {
        Map<NodeId, TimedPromise> promises = campaign.promises().entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, entry -> normalize(campaign, entry.getValue())));
        return new CampaignState(
                campaign.epoch(),
                normalize(campaign.stage()),
                shift(campaign.deadline(), 0),
                shift(campaign.resendAt(), 0),
                promises,
                campaign.deniedBy(),
                campaign.deniedForLiveLeader(),
                campaign.peerStatuses());
    }

    /**
     * Keeps only the time of the voter's last grant, and only in the stages in which the campaign may still have to
     * wait for that lease to expire.
     */
    private TimedPromise normalize(CampaignState campaign, TimedPromise timed) {
        Promise promise = timed.promise();
        boolean awaitsFence = !(campaign.stage() instanceof PreVote || campaign.stage() instanceof Accept);
        long grantedAt = awaitsFence ? timed.receivedAt() - promise.lastGrant().ageNanos() : 0;
        var grant = new LastGrant(awaitsFence ? promise.lastGrant().epoch() : 0, 0);
        var normalized = new Promise(
                promise.epoch(),
                promise.preVote(),
                grant,
                promise.accepted(),
                promise.resignation(),
                promise.status(),
                settings.normalize(promise.inSync()),
                promise.memberSet(),
                promise.afterFence());
        return new TimedPromise(normalized, shift(grantedAt, fenceNanos(timing)));
    }

    private CampaignState.Stage normalize(CampaignState.Stage stage) {
        return switch (stage) {
            case CatchUp(
                    var fetch,
                    var failures,
                    long retryAt,
                    long startedAt,
                    var requestedAt,
                    var finalReportsFrom) -> {
                Map<NodeId, Integer> capped = failures.entrySet().stream()
                        .collect(Collectors.toUnmodifiableMap(
                                Map.Entry::getKey, entry -> Math.min(MAX_FAILURES, entry.getValue())));
                yield new CatchUp(
                        fetch,
                        capped,
                        shift(retryAt, 0),
                        shift(startedAt, timing.electionTimeoutNanos()),
                        requestedAt.isPresent()
                                ? OptionalLong.of(shift(requestedAt.getAsLong(), timing.retryNanos()))
                                : requestedAt,
                        finalReportsFrom);
            }
            case Accept(var lineage, long round, var lease) -> new Accept(lineage, round, normalize(lease, 0, 0));
            default -> stage;
        };
    }

    private LeaderState normalize(LeaderState leadership) {
        return new LeaderState(
                leadership.lineage(),
                leadership.memberSet(),
                leadership.firstEpoch(),
                leadership.startPosition(),
                normalize(leadership.stage()),
                leadership.suspended(),
                normalize(leadership.lease()),
                leadership.needsEpochBump(),
                leadership.pendingMembership(),
                settings.tracksPeers() ? leadership.peers() : Map.of(),
                settings.tracksInSync() ? normalize(leadership.progress()) : Progress.NONE,
                normalize(leadership.pauseState()));
    }

    /**
     * Drops the time of the last position sample, because the search never reaches {@code Timing.lagNanos}. Drops the
     * round that first carried the set, because all voters report what they have stored.
     */
    private Progress normalize(Progress progress) {
        Announcement current = progress.announcement();
        var storage = new Announcement.Storage(
                current.storage().firstSerial(), 0, current.storage().voters());
        long requestedAt = current.isAnnounced() ? 0 : shift(current.requestedAt(), timing.leaseNanos());
        return new Progress(
                progress.older(),
                progress.newer(),
                NormalizedState.NOW,
                new Announcement(current.requested(), requestedAt, current.announced(), storage, current.isAnswered()));
    }

    private Lease normalize(Lease lease) {
        return new Lease(
                normalize(lease.grants(), lease.round(), lease.round() - MAX_ROUND_AGE),
                shift(lease.until(), epochBumpDelay()),
                0,
                shift(lease.renewAt(), 0));
    }

    private LeaderState.Stage normalize(LeaderState.Stage stage) {
        return switch (stage) {
            case LeaderState.Stage.Draining(var target, long deadline) ->
                new LeaderState.Stage.Draining(target, shift(deadline, 0));
            case LeaderState.Stage.AwaitingSuccessor(var target, var end, long deadline) ->
                new LeaderState.Stage.AwaitingSuccessor(target, end, shift(deadline, 0));
            case LeaderState.Stage.Resigning(var target, var end, long deadline) ->
                new LeaderState.Stage.Resigning(target, end, shift(deadline, 0));
            case LeaderState.Stage.Salvaging(long deadline) -> new LeaderState.Stage.Salvaging(shift(deadline, 0));
            default -> stage;
        };
    }

    /** Drops requests that were sent long before the last lease expired, because a reply to them has no effect. */
    private LeaseTracker normalize(LeaseTracker lease, long firstRound, long oldestRound) {
        var sentAt = new HashMap<Long, Long>();
        lease.sentAt().forEach((round, sent) -> {
            if (sent - elapsed > NormalizedState.NOW - timing.leaseNanos() - epochBumpDelay() && round >= oldestRound) {
                sentAt.put(round - firstRound, sent - elapsed);
            }
        });
        var granted = new HashMap<NodeId, Long>();
        lease.granted()
                .forEach((voter, sent) -> granted.put(voter, shift(sent, timing.leaseNanos() + epochBumpDelay())));
        return new LeaseTracker(sentAt, granted);
    }

    /** Returns the leader's latest request round, to which all other rounds are made relative. */
    static Optional<Long> round(NodeState state) {
        return state.leadership.map(leadership -> leadership.lease().round());
    }
}
