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
        context.follower.tick();
        switch (context.state.stage) {
            case Idle _ -> {}
            case Settling settling -> context.promotion.tick(settling);
            case Leading leading -> context.leader.tick(leading);
        }
        context.poller.tick();
    }

    private static void dispatch(ExternalContext context, Event event) {
        switch (event) {
            case Event.Tick _,
                    Event.MasterResponsive _,
                    Event.LeaseShortened _,
                    Event.InSyncStored _,
                    Event.HeartbeatReceived _,
                    Event.FailbackConfigured _ -> {}
            case Event.Received(NodeId from, Message message) -> {
                if (context.members.isPeer(from)) {
                    ExternalMessage.of(message).ifPresent(external -> receive(context, from, external));
                }
            }
            case Event.SyncStandbysChanged(long epoch, var request) -> // There is no in-sync set to store.
                context.emit(new Action.AwaitAcks(epoch, request));
            case Event.ColdStarted(long waitNanos) -> context.state.coldStart = new ColdStart(waitNanos);
            case Event.LocalStatusChanged(var status) -> context.leader.onLocalStatus(status);
            case Event.TailFetched(var status) -> {
                context.leader.onLocalStatus(status);
                context.promotion.onFetched();
            }
            case Event.TailFailed(NodeId from, String reason) -> context.promotion.onFetchFailed(from, reason);
            case Event.VirtualIpObserved(boolean present) -> {
                if (context.state.hasVirtualIp && !present) {
                    context.state.virtualIpLostAt = context.now;
                }
                context.state.hasVirtualIp = present;
            }
            case Event.PromoteRequested(boolean adopts) -> context.commands.onPromote(adopts);
            case Event.DemoteRequested(String reason) -> context.commands.onDemote(reason);
            case Event.CheckRequested _ -> context.commands.onCheck();
            case Event.Command _ ->
                context.reply(
                        false,
                        "an external failover manager chooses the leader (ELECTION = "
                                + "external): use it to move the virtual IP or to keep it in place");
            case Event.MasterListening listening -> context.leader.onListening(listening);
            case Event.MasterFailed failed -> context.leader.onFailed(failed);
            case Event.MasterHangs hangs -> context.leader.onHangs(hangs);
            case Event.MasterLost lost -> context.leader.onLost(lost);
            case Event.Salvaged salvaged -> context.leader.onSalvaged(salvaged);
            case Event.Drained drained -> context.leader.onDrained(drained);
            case Event.DrainFailed failed -> context.leader.onDrainFailed(failed);
        }
    }

    private static void receive(ExternalContext context, NodeId from, ExternalMessage message) {
        switch (message) {
            case ExternalMessage.StatusRequest request -> context.poller.onRequest(from, request);
            case ExternalMessage.StatusResponse response -> context.poller.onResponse(from, response);
            case ExternalMessage.AlreadyServing(long _, long epoch) -> {
                context.observeEpoch(epoch);
                context.poller.markServing(from);
            }
            case ExternalMessage.Announcement announcement -> context.follower.onAnnouncement(from, announcement);
            case ExternalMessage.Outdated(long _, long latest) -> {
                context.observeEpoch(latest);
                context.leader.onOutdated(latest);
            }
            case ExternalMessage.Resign(var resignation) -> context.follower.onResignation(resignation);
        }
    }

    @Override
    public OptionalLong nextDeadline(long now) {
        var context = new ExternalContext(members, timing, settleNanos, state, now);
        LongStream.Builder times = LongStream.builder();
        switch (state.stage) {
            case Idle _ -> {}
            case Settling settling ->
                LongStream.of(settling.settledAt(), settling.deadline(), settling.fetchAt(), state.coldStart.endsAt())
                        .filter(time -> time > state.lastTickAt)
                        .forEach(times::add);
            case Leading leading -> {
                times.add(leading.phaseEnd());
                if (leading.phase() != LeaderStage.SUSPENDED) {
                    times.add(leading.renewAt());
                }
                if (ExternalLeader.needsVirtualIp(leading) && !state.hasVirtualIp) {
                    times.add(state.virtualIpLostAt + settleNanos);
                }
            }
        }
        if (context.poller.isNeeded()) {
            times.add(state.nextPollAt);
        }
        state.master.ifPresent(master -> times.add(context.follower.detectionDeadline(master)));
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
