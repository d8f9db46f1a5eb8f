package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.Resignation;

/** Resigns the leadership and repeats the announcement to the other nodes. */
final class ResignationRules {
    private ResignationRules() {}

    /**
     * An announcement that a former leader repeats.
     *
     * @param message the message stating that the node has stopped serving
     */
    record Notice(Message message, long nextAt, long until) {}

    static void resign(
            Context context, LeaderState leadership, Position end, Optional<NodeId> successor, String reason) {
        NodeState state = context.state;
        context.emit(new Action.StopServing(leadership.epoch(), reason));
        Position last = leadership.lineage().normalise(end);
        var resignation =
                new Resignation(leadership.epoch(), context.members.self(), last, successor, successor.isPresent());
        state.leadership = Optional.empty();
        state.campaign = Optional.empty();
        FollowerRules.onResignation(context, resignation);
        announce(context, new Resign(resignation));
    }

    /** Broadcasts a message stating that this former leader has stopped serving, and schedules its repetition. */
    static void announce(Context context, Message message) {
        context.broadcast(message);
        long until = context.now + 4 * context.timing.leaseNanos();
        context.state.resignationNotice =
                Optional.of(new Notice(message, context.now + context.timing.retryNanos(), until));
    }

    /**
     * Repeats the announcement, which may have been lost, until there is a new leader or all nodes would have detected
     * the silence anyway.
     */
    static void repeat(Context context, Notice notice) {
        NodeState state = context.state;
        if (context.now >= notice.until()
                || state.follower.epoch() > notice.message().epoch()) {
            state.resignationNotice = Optional.empty();
        } else if (context.now >= notice.nextAt()) {
            context.broadcast(notice.message());
            state.resignationNotice = Optional.of(
                    new Notice(notice.message(), context.now + context.timing.retryNanos(), notice.until()));
        }
    }
}
