package org.mfsha.core.election;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * A deliberately injected protocol bug. Each one disables a safeguard, usually by modifying a node's state or its input
 * event just before the event is handled.
 */
public enum Flaw {
    /** The unmodified protocol. */
    NONE,

    /** A restarted node loses its last write of the voter state and loads the previous one. */
    PROMISE_LOST_IN_CRASH,

    /** The leader attributes every grant to its latest lease request, regardless of the request it replies to. */
    LEASE_COUNTED_FROM_REPLY {
        @Override
        Event intercept(NodeState state, Event event) {
            return event
                                    instanceof
                                    Event.Received(
                                            var from,
                                            Grant(
                                                    long epoch,
                                                    long _,
                                                    long accepted,
                                                    var status,
                                                    long pause,
                                                    var stored))
                            && state.leadership
                                    .filter(leadership -> leadership.epoch() == epoch)
                                    .isPresent()
                    ? new Event.Received(
                            from,
                            new Grant(
                                    epoch,
                                    state.leadership.orElseThrow().lease().round(),
                                    accepted,
                                    status,
                                    pause,
                                    stored))
                    : event;
        }
    },

    /** A campaigning node assumes that all earlier leases have expired. */
    NO_FENCE_WAIT {
        @Override
        Promise intercept(NodeState state, Promise promise) {
            return withLastGrant(promise, new LastGrant(0, LONG_AGO));
        }
    },

    /**
     * A campaigning node treats every grant as one time unit older than it is, which removes the clock drift margin.
     */
    NO_DRIFT_MARGIN {
        @Override
        Promise intercept(NodeState state, Promise promise) {
            LastGrant grant = promise.lastGrant();
            return withLastGrant(promise, new LastGrant(grant.epoch(), grant.ageNanos() + ONE_UNIT));
        }
    },

    /** A restarted voter assumes that it has never granted a lease. */
    LAST_GRANT_LOST_IN_CRASH {
        @Override
        void onStart(NodeState state) {
            state.voter = state.voter.granting(0, state.voter.grantedAt() - LONG_AGO);
        }
    },

    /** A voter promises the same epoch to a second node, and also accepts that epoch from a second leader. */
    EPOCH_PROMISED_TWICE {
        @Override
        Event intercept(NodeState state, Event event) {
            if (event instanceof Event.Received(var from, Propose(long epoch, boolean _, var _, var _))
                    && epoch == state.voter.promised()) {
                state.voter = state.voter.promisingTo(from);
            }
            if (event instanceof Event.Received(var _, Accept accept)
                    && accept.epoch() == state.voter.accepted().epoch()) {
                state.voter = with(
                        state.voter,
                        new VoterState(
                                state.voter.promised(), state.voter.accepted().withoutLast()));
            }
            return super.intercept(state, event);
        }
    },

    /** A voter grants a lease even if it has promised a later epoch. */
    GRANT_IGNORES_PROMISE {
        @Override
        Event intercept(NodeState state, Event event) {
            if (event instanceof Event.Received(var _, Renew renew) && renew.epoch() < state.voter.promised()) {
                state.voter = with(state.voter, new VoterState(renew.epoch(), state.voter.accepted()));
            }
            return event;
        }
    },

    /**
     * A voter treats every vote request as a pre-vote and records nothing, but the campaigning node counts the reply as
     * a real promise.
     */
    PRE_VOTE_COUNTS_AS_PROMISE {
        @Override
        Event intercept(NodeState state, Event event) {
            return event instanceof Event.Received(var from, Propose(long epoch, boolean _, var status, var _))
                    ? new Event.Received(from, new Propose(epoch, true, status))
                    : super.intercept(state, event);
        }

        @Override
        Promise intercept(NodeState state, Promise promise) {
            boolean voting = state.campaign
                    .filter(campaign -> campaign.stage() instanceof CampaignState.Stage.Vote)
                    .isPresent();
            return voting
                    ? new Promise(
                            promise.epoch(),
                            false,
                            promise.lastGrant(),
                            promise.accepted(),
                            promise.resignation(),
                            promise.status(),
                            promise.inSync())
                    : promise;
        }
    },

    /** A campaigning node ignores the log positions that voters report. */
    VOTER_POSITIONS_IGNORED {
        @Override
        Event intercept(NodeState state, Event event) {
            Event intercepted = super.intercept(state, event);
            state.campaign = state.campaign.map(campaign -> new CampaignState(
                    campaign.epoch(),
                    campaign.stage(),
                    campaign.deadline(),
                    campaign.resendAt(),
                    campaign.promises(),
                    campaign.deniedBy(),
                    campaign.deniedForLiveLeader(),
                    Map.of()));
            return intercepted;
        }

        @Override
        Promise intercept(NodeState state, Promise promise) {
            return new Promise(
                    promise.epoch(),
                    promise.preVote(),
                    promise.lastGrant(),
                    promise.accepted(),
                    promise.resignation(),
                    new ReplicaStatus(
                            new Position(0, 0),
                            promise.status().metadataId(),
                            promise.status().hot()),
                    promise.inSync());
        }
    },

    /** A restarted voter does not know that the cluster is paused. */
    PAUSE_LOST_IN_RESTART {
        @Override
        void onStart(NodeState state) {
            state.voter = with(state.voter, new VoterState(state.voter.promised(), state.voter.accepted()));
        }
    },

    /** A voter ends its pause four time units earlier than requested. */
    VOTER_PAUSE_TOO_SHORT {
        @Override
        Event intercept(NodeState state, Event event) {
            return event
                                    instanceof
                                    Event.Received(
                                            var from,
                                            Renew(
                                                    long epoch,
                                                    long round,
                                                    boolean leased,
                                                    var status,
                                                    Pause pause,
                                                    var _))
                            && pause.durationNanos() > 0
                    ? new Event.Received(
                            from,
                            new Renew(
                                    epoch,
                                    round,
                                    leased,
                                    status,
                                    new Pause(pause.serial(), Math.max(0, pause.durationNanos() - 4 * ONE_UNIT), "")))
                    : event;
        }
    },

    /** A voter assumes that every candidate is in the leader's in-sync set. */
    IN_SYNC_SET_LOST {
        @Override
        Event intercept(NodeState state, Event event) {
            if (state.leadership.isEmpty()) {
                state.inSync = withAllNodes(state.inSync);
            }
            return event;
        }
    },

    /** Voters assume that a standby stays in sync during a pause, although the leader may continue without it. */
    IN_SYNC_DURING_PAUSE {
        @Override
        Event intercept(NodeState state, Event event) {
            if (state.leadership.isEmpty() && state.voter.pause().durationNanos() > 0) {
                state.inSync = withAllNodes(state.inSync);
            }
            return event;
        }
    },

    /** A voter reports the removal of the last standby as stored, although it is not on its disk yet. */
    IN_SYNC_SET_CONFIRMED_TOO_EARLY,

    /** A node that has lost power reports its log as if it had not. */
    POWER_FAILURE_HIDDEN,

    /**
     * The leader acknowledges entries that a synchronous standby lacks before a quorum knows that this standby is no
     * longer synchronous.
     */
    STANDBY_EXCLUDED_TOO_EARLY,

    /** The guard confirms a shortened lease but keeps the longer deadline. */
    GUARD_IGNORES_SHORTENED_LEASE,

    /** A leader announces its resignation but keeps serving, because the runtime ignores the core's action to stop. */
    SERVES_AFTER_RESIGNATION;

    /** The time unit of the exhaustive search, in nanoseconds. */
    public static final long ONE_UNIT = 10;

    private static final long LONG_AGO = 1_000 * ONE_UNIT;

    /** Applies this flaw to the node's state and returns the event that the node handles in place of the given one. */
    Event intercept(NodeState state, Event event) {
        return event instanceof Event.Received(var from, Promise promise)
                ? new Event.Received(from, (Message) intercept(state, promise))
                : event;
    }

    Promise intercept(NodeState state, Promise promise) {
        return promise;
    }

    /** Applies this flaw to the state that a node has just loaded from disk. */
    void onStart(NodeState state) {}

    private static InSyncSet withAllNodes(InSyncSet inSync) {
        List<NodeId> all = Stream.of("a", "b", "c").map(NodeId::new).toList();
        return new InSyncSet(inSync.epoch(), inSync.serial(), inSync.position(), all, inSync.synchronous());
    }

    private static VotingState with(VotingState voter, VoterState voterState) {
        return new VotingState(
                voterState, voter.promisedTo(), voter.grantedEpoch(), voter.grantedAt(), voter.pausedUntil());
    }

    private static Promise withLastGrant(Promise promise, LastGrant grant) {
        return new Promise(
                promise.epoch(),
                promise.preVote(),
                grant,
                promise.accepted(),
                promise.resignation(),
                promise.status(),
                promise.inSync());
    }
}
