package org.mfsha.core.election;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * A node's state in normalized form, with the clock always at {@link #NOW}. Two instances are equal if the node would
 * behave identically from then on. Events are handled by the production {@link Coordinator}. Immutable.
 */
public final class NormalizedState {
    /** The time on the node's clock. The value is arbitrary. */
    public static final long NOW = 1_000_000;

    private static final List<Field> FIELDS = Arrays.stream(NodeState.class.getDeclaredFields())
            .filter(field -> !Modifier.isStatic(field.getModifiers()))
            .toList();

    private final NodeSettings settings;
    private final NodeState state;
    private final List<Object> content;
    private final int hash;

    /**
     * The constant parameters of a node.
     *
     * @param tracksPeers whether the state includes the leader's record of its followers' status; only switchover and
     *     the in-sync set depend on it
     * @param tracksInSync whether the state includes the in-sync set
     */
    public record NodeSettings(
            Membership members, Timing timing, boolean tracksPeers, boolean tracksInSync, Flaw flaw) {
        /** Without synchronous replication, the set always allows every candidate to take over. */
        InSyncSet normalize(InSyncSet inSync) {
            return tracksInSync ? inSync : new InSyncSet(Integer.MAX_VALUE, 0, Position.NONE, members.candidates());
        }
    }

    /**
     * The result of handling an event: the node's next state and its actions. Times in the actions are relative to now.
     */
    public record Reaction(NormalizedState state, List<Action> actions, RoundShift roundShift) {}

    /**
     * Describes how to renumber the request rounds of in-flight messages, which are relative to the leader's latest
     * round.
     *
     * @param epoch the epoch whose in-flight requests must be renumbered; 0 for none
     * @param advance the number of rounds by which the leader has advanced
     * @param endedEpoch the epoch whose requests have become obsolete; 0 for none
     */
    public record RoundShift(long epoch, long advance, long endedEpoch) {
        /** No renumbering is needed. */
        public static final RoundShift NONE = new RoundShift(0, 0, 0);
    }

    private NormalizedState(NodeSettings settings, NodeState normalized) {
        this.settings = settings;
        this.state = normalized;
        this.content = fieldValues(normalized);
        this.hash = content.hashCode();
    }

    /** Returns the state of a node that has just started or restarted with the given persistent state. */
    public static NormalizedState started(NodeSettings settings, VoterState voterState, InSyncSet inSync) {
        var state = new NodeState(voterState, inSync, NOW);
        settings.flaw().onStart(state);
        return normalized(settings, state, 0);
    }

    private static NormalizedState normalized(NodeSettings settings, NodeState state, long elapsed) {
        new StateNormalizer(settings, elapsed).normalize(state);
        return new NormalizedState(settings, state);
    }

    /** Returns this state after the given time has elapsed, before any event is handled. */
    public NormalizedState after(long nanos) {
        return normalized(settings, state.copy(), nanos);
    }

    /** Returns whether the node's next deadline has been reached. */
    public boolean isDue() {
        return new Coordinator(settings.members(), settings.timing(), state)
                        .nextDeadline(NOW)
                        .orElse(Long.MAX_VALUE)
                <= NOW;
    }

    /** Handles an event on a copy of this state. */
    public Reaction on(Event event) {
        NodeState next = state.copy();
        Event intercepted = settings.flaw().intercept(next, event);
        List<Action> actions = new Coordinator(settings.members(), settings.timing(), next).handle(intercepted, NOW);
        var normalizer = new ActionNormalizer(settings, next, NOW);
        List<Action> normalized = actions.stream().map(normalizer::normalize).toList();
        RoundShift roundShift = roundShift(next);
        return new Reaction(normalized(settings, next, 0), normalized, roundShift);
    }

    private RoundShift roundShift(NodeState next) {
        long before = epochOf(state);
        long after = epochOf(next);
        long advance = StateNormalizer.round(next).orElse(0L);
        return after == before && advance == 0
                ? RoundShift.NONE
                : new RoundShift(after, advance, after == before ? 0 : before);
    }

    private static long epochOf(NodeState state) {
        return state.leadership.map(LeaderState::epoch).orElse(0L);
    }

    // Views

    /** Returns the node's view of the cluster. */
    public Coordinator.View view() {
        return new Coordinator(settings.members(), settings.timing(), state).view(NOW);
    }

    /** Returns the epoch for which the node is collecting real promises, as opposed to pre-votes. */
    public Optional<Long> voteEpoch() {
        return state.campaign
                .filter(campaign -> campaign.stage() instanceof CampaignState.Stage.Vote
                        || campaign.stage() instanceof CampaignState.Stage.CatchUp)
                .map(CampaignState::epoch);
    }

    /** Returns the highest epoch that the node has seen, or for which it is campaigning. */
    public long highestEpoch() {
        return Math.max(
                state.highestSeen, state.campaign.map(CampaignState::epoch).orElse(0L));
    }

    /** Returns whether the node is a leader whose lease has expired. */
    public boolean isSuspended() {
        return state.leadership.filter(LeaderState::suspended).isPresent();
    }

    /** Returns whether the node considers its mfsmaster to be serving. */
    public boolean isServing() {
        return state.leadership
                .filter(leadership -> leadership.stage() instanceof LeaderState.Stage.Serving)
                .isPresent();
    }

    /** Returns whether the node considers itself the leader. */
    public boolean isLeader() {
        return state.leadership.isPresent();
    }

    /** Returns whether the given ID is that of this node. */
    public boolean isSelf(NodeId name) {
        return name.equals(settings.members().self());
    }

    /** Returns whether the node is a leader that has bumped its epoch. */
    public boolean hasBumpedEpoch() {
        return state.leadership
                .filter(leadership -> leadership.firstEpoch() != leadership.epoch())
                .isPresent();
    }

    /** Returns whether the node was elected with all entries that the previous leader had acknowledged to clients. */
    public boolean hasAllAcked() {
        return state.hasAllAcked;
    }

    /** Returns whether the node is still resending its resignation. */
    public boolean isAnnouncingResignation() {
        return state.resignationNotice.isPresent();
    }

    /** Returns the latest status of the local replica that was reported to the node. */
    public ReplicaStatus localStatus() {
        return state.localStatus;
    }

    /** Returns the node's persistent voter state. */
    public VoterState voterState() {
        return state.voter.voterState();
    }

    /** Returns the latest in-sync set known to the node. */
    public InSyncSet inSync() {
        return state.inSync;
    }

    /** Returns whether the node knows that its latest in-sync set is on its disk. */
    public boolean hasStoredInSync() {
        return state.storedInSync.equals(state.inSync);
    }

    private static List<Object> fieldValues(NodeState state) {
        try {
            var values = new ArrayList<>(FIELDS.size());
            for (Field field : FIELDS) {
                values.add(field.get(state));
            }
            return values;
        } catch (IllegalAccessException e) {
            throw new LinkageError("could not read the fields of NodeState", e);
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof NormalizedState that && hash == that.hash && content.equals(that.content);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public String toString() {
        return content.toString();
    }
}
