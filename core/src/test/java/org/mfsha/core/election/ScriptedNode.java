package org.mfsha.core.election;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Drives a single {@link Coordinator} step by step and captures the actions of the latest step. By default, the cluster
 * has the candidates a and b and the witness w. Times are in milliseconds.
 */
final class ScriptedNode {
    static final NodeId A = new NodeId("a");
    static final NodeId B = new NodeId("b");
    static final NodeId W = new NodeId("w");
    static final Timing TIMING = Timing.lan();
    private static final long MILLI = 1_000_000L;

    final Coordinator node;
    private long now = 1_000 * MILLI;
    private List<Action> actions = List.of();
    private UnaryOperator<ElectionStateMachine> filter = UnaryOperator.identity();

    ScriptedNode(NodeId self, VoterState voterState) {
        this(new Membership(self, List.of(A, B), List.of(W)), voterState);
    }

    ScriptedNode(Membership members, VoterState voterState) {
        node = new Coordinator(members, TIMING, voterState, bothInSync(voterState.accepted()), now);
    }

    static Lineage lineage(EpochRecord... records) {
        return new Lineage(List.of(records));
    }

    static EpochRecord record(long epoch, NodeId leader, long firstVersion) {
        return new EpochRecord(epoch, leader, firstVersion, EpochRecord.Reason.LEASE_LOST);
    }

    static ReplicaStatus hot(long epoch, long version) {
        return new ReplicaStatus(new Position(epoch, version), 42, true);
    }

    static ReplicaStatus cold(long epoch, long version) {
        return new ReplicaStatus(new Position(epoch, version), 42, false);
    }

    /** Advances the clock without delivering a tick. */
    ScriptedNode advanceClock(long millis) {
        now += millis * MILLI;
        return this;
    }

    /** Advances the clock, delivers a tick at each of the node's deadlines, and captures all resulting actions. */
    ScriptedNode runFor(long millis) {
        long end = now + millis * MILLI;
        var collected = new ArrayList<Action>();
        for (int ticks = 0; node.nextDeadline(now).orElse(Long.MAX_VALUE) <= end; ticks++) {
            if (ticks > millis + 10) {
                throw new AssertionError("the node requests ticks in a busy loop: " + view());
            }
            now = Math.max(now + 1, node.nextDeadline(now).getAsLong());
            collected.addAll(node.handle(new Event.Tick(), now));
        }
        now = Math.max(now, end);
        actions = List.copyOf(collected);
        return this;
    }

    /** Runs until the node sends the given message, but for at most one second. */
    ScriptedNode runUntilSent(NodeId to, Message message) {
        for (int i = 0; i < 1_000 && !actions.contains(new Action.Send(to, message)); i++) {
            runFor(1);
        }
        return this;
    }

    /** Passes all further events through a stateless wrapper. */
    ScriptedNode filteredBy(UnaryOperator<ElectionStateMachine> wrapper) {
        filter = wrapper;
        return this;
    }

    ScriptedNode on(Event event) {
        actions = filter.apply(node).handle(event, now);
        return this;
    }

    ScriptedNode receive(NodeId from, Message message) {
        return on(new Event.Received(from, message));
    }

    ScriptedNode promisedBy(
            NodeId voter,
            long epoch,
            boolean preVote,
            long grantedEpoch,
            long ageMillis,
            Lineage accepted,
            ReplicaStatus status) {
        return receive(
                voter,
                new Message.Promise(
                        epoch,
                        preVote,
                        new LastGrant(grantedEpoch, ageMillis * MILLI),
                        accepted,
                        Optional.empty(),
                        status,
                        bothInSync(accepted)));
    }

    /** Returns the oldest in-sync set of the lineage's epoch, with which both a and b may take over. */
    static InSyncSet bothInSync(Lineage accepted) {
        return accepted.epoch() == 0
                ? InSyncSet.UNKNOWN
                : new InSyncSet(accepted.epoch(), 0, Position.NONE, List.of(A, B));
    }

    /** Requests synchronous standbys, and reports the resulting set as stored on this node. */
    ScriptedNode requesting(SyncStandbys request) {
        List<Action> requested = on(new Event.SyncStandbysChanged(1, request)).actions();
        actions =
                Stream.concat(requested.stream(), storing().actions().stream()).toList();
        return this;
    }

    ScriptedNode storing() {
        return on(new Event.InSyncStored(view().inSync()));
    }

    Coordinator.View view() {
        return node.view(now);
    }

    List<Action> actions() {
        return actions;
    }

    <T extends Action> Stream<T> actionsOf(Class<T> type) {
        return actions.stream().filter(type::isInstance).map(type::cast);
    }

    <T extends Action> boolean emitted(Class<T> type) {
        return actionsOf(type).findAny().isPresent();
    }

    <T extends Message> List<T> sent(Class<T> type) {
        return actionsOf(Action.Send.class)
                .map(Action.Send::message)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    /** Returns node a as the cluster's first leader, serving epoch 1 from version 101. */
    static ScriptedNode servingA() {
        ScriptedNode a = new ScriptedNode(A, VoterState.INITIAL).on(new Event.LocalStatusChanged(hot(0, 101)));
        a.runFor(600);
        for (boolean preVote : new boolean[] {true, false}) {
            a.promisedBy(B, 1, preVote, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
            a.promisedBy(W, 1, preVote, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
        }
        a.receive(W, new Message.Grant(1, 1, 1, ReplicaStatus.EMPTY));
        return a.on(new Event.MasterListening(1));
    }

    /** Returns node b as a hot standby at version 200 that follows a in epoch 1. */
    static ScriptedNode followingB() {
        Lineage first = lineage(record(1, A, 101));
        return new ScriptedNode(B, new VoterState(1, first))
                .on(new Event.LocalStatusChanged(hot(1, 200)))
                .receive(A, new Message.Renew(1, 1, cold(1, 200)));
    }
}
