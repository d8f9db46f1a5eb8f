package org.mfsha.core.external;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.external.Stage.Settling;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;

/**
 * The state machine of one node when an external failover manager chooses the leader. Like
 * {@link org.mfsha.core.election.Coordinator}, it is pure. The package description explains the rules.
 */
public final class ExternalCoordinator implements ElectionStateMachine {
    private final Membership members;
    private final Timing timing;
    private final long settleNanos;
    private final ExternalState state;

    /**
     * Creates the state machine of a node that is starting or restarting.
     *
     * @param voterState the last persisted voter state
     * @param settleNanos how long a promotion waits for the failover manager to decide which node has the virtual IP
     * @param now the current time
     */
    public ExternalCoordinator(Membership members, Timing timing, long settleNanos, VoterState voterState, long now) {
        // An mfsmaster whose agent has died may serve until its lease expires.
        this(
                members,
                timing,
                Math.max(settleNanos, timing.leaseNanos() + timing.marginNanos()),
                new ExternalState(voterState, now));
    }

    private ExternalCoordinator(Membership members, Timing timing, long settleNanos, ExternalState state) {
        this.members = members;
        this.timing = timing;
        this.settleNanos = settleNanos;
        this.state = state;
    }

    /** Returns an independent copy of this state machine, for tests that explore possible continuations. */
    public ExternalCoordinator fork() {
        return new ExternalCoordinator(members, timing, settleNanos, state.copy());
    }

    @Override
    public List<Action> handle(Event event, long now) {
        var context = new ExternalContext(members, timing, settleNanos, state, now);
        tick(context); // Process timeouts first, so that the event cannot revive an expired lease.
        dispatch(context, event);
        tick(context);
        state.lastTickAt = now;
        return context.actions();
    }

    private static void tick(ExternalContext context) {
        PeerRules.tick(context);
        switch (context.state.stage) {
            case Idle _ -> {}
            case Settling settling -> PromotionRules.tick(context, settling);
            case Leading leading -> ServingRules.tick(context, leading);
        }
        PeerPollRules.tick(context);
    }

    private static void dispatch(ExternalContext context, Event event) {
        switch (event) {
            case Event.Tick _, Event.MasterResponsive _, Event.LeaseShortened _, Event.SyncStandbysChanged _ -> {}
            case Event.Received(NodeId from, Message message) ->
                ExternalMessage.of(message)
                        .filter(_ -> context.members.isPeer(from))
                        .ifPresent(external -> receive(context, from, external));
            case Event.LocalStatusChanged(var status) -> ServingRules.onLocalStatus(context, status);
            case Event.TailFetched(var status) -> {
                ServingRules.onLocalStatus(context, status);
                PromotionRules.onFetched(context);
            }
            case Event.TailFailed(NodeId from, String reason) -> PromotionRules.onFetchFailed(context, from, reason);
            case Event.VirtualIpObserved(boolean present) -> {
                if (context.state.hasVirtualIp && !present) {
                    context.state.virtualIpLostAt = context.now;
                }
                context.state.hasVirtualIp = present;
            }
            case Event.PromoteRequested(boolean adopts) -> FailoverManagerRules.onPromote(context, adopts);
            case Event.DemoteRequested(String reason) -> FailoverManagerRules.onDemote(context, reason);
            case Event.CheckRequested _ -> FailoverManagerRules.onCheck(context);
            case Event.Command _ ->
                context.reply(
                        false,
                        "an external failover manager chooses the leader (ELECTION = external): use it to move the virtual IP or to keep it in place");
            case Event.MasterListening listening -> ServingRules.onListening(context, listening);
            case Event.MasterFailed failed -> DemotionRules.onFailed(context, failed);
            case Event.MasterHangs hangs -> DemotionRules.onHangs(context, hangs);
            case Event.MasterLost lost -> DemotionRules.onLost(context, lost);
            case Event.Salvaged salvaged -> DemotionRules.onSalvaged(context, salvaged);
            case Event.Drained drained -> DemotionRules.onDrained(context, drained);
            case Event.DrainFailed failed -> DemotionRules.onDrainFailed(context, failed);
        }
    }

    private static void receive(ExternalContext context, NodeId from, ExternalMessage message) {
        switch (message) {
            case ExternalMessage.StatusRequest request -> PeerPollRules.onRequest(context, from, request);
            case ExternalMessage.StatusResponse response -> PeerPollRules.onResponse(context, from, response);
            case ExternalMessage.AlreadyServing(long _, long epoch) -> {
                context.observeEpoch(epoch);
                PeerPollRules.markServing(context, from);
            }
            case ExternalMessage.Announcement announcement -> PeerRules.onAnnouncement(context, from, announcement);
            case ExternalMessage.Outdated(long _, long latest) -> {
                context.observeEpoch(latest);
                ServingRules.onOutdated(context, latest);
            }
            case ExternalMessage.Resign(var resignation) -> PeerRules.onResignation(context, resignation);
        }
    }

    @Override
    public OptionalLong nextDeadline(long now) {
        var context = new ExternalContext(members, timing, settleNanos, state, now);
        LongStream.Builder times = LongStream.builder();
        switch (state.stage) {
            case Idle _ -> {}
            case Settling settling ->
                LongStream.of(settling.settledAt(), settling.deadline(), settling.fetchAt())
                        .filter(time -> time > state.lastTickAt)
                        .forEach(times::add);
            case Leading leading -> {
                times.add(leading.phaseEnd());
                if (leading.phase() != LeaderStage.SUSPENDED) {
                    times.add(leading.renewAt());
                }
                if (ServingRules.needsVirtualIp(leading) && !state.hasVirtualIp) {
                    times.add(state.virtualIpLostAt + settleNanos);
                }
            }
        }
        if (PeerPollRules.isNeeded(context)) {
            times.add(state.nextPollAt);
        }
        state.master.ifPresent(master -> times.add(PeerRules.detectionDeadline(context, master)));
        return times.build().map(time -> Math.max(time, now)).min();
    }

    @Override
    public View view(long now) {
        Optional<Leading> leading = state.stage instanceof Leading it ? Optional.of(it) : Optional.empty();
        return new View(
                state.voterState,
                leading.map(_ -> members.self()).or(() -> state.master.map(ExternalState.Master::node)),
                leading.map(Leading::epoch)
                        .or(() ->
                                state.master.map(master -> master.announcement().epoch()))
                        .orElse(0L),
                leading.filter(it -> it.phase() != LeaderStage.SUSPENDED)
                        .map(Leading::leaseUntil)
                        .filter(until -> until > now),
                leading.map(Leading::phase),
                state.stage instanceof Settling ? Optional.of("Settling") : Optional.empty(),
                state.localStatus,
                state.highestSeen,
                Optional.empty(),
                InSyncSet.UNKNOWN,
                Optional.empty());
    }
}
