package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.external.ExternalMessage.Announcement;
import org.mfsha.core.external.ExternalState.Master;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.external.Stage.Settling;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Resignation;

/**
 * Tracks the leader on another node under external election: handles its announcements, its resignation and its
 * silence.
 */
final class PeerRules {
    private PeerRules() {}

    /** Handles an announcement that a leader sent or another node forwarded. */
    static void onAnnouncement(ExternalContext context, NodeId from, Announcement announcement) {
        ExternalState state = context.state;
        context.observeEpoch(announcement.epoch());
        if (isObsolete(state, announcement) || announcement.leader().equals(context.members.self())) {
            return;
        }
        if (state.stage instanceof Leading leading) {
            ServingRules.resolveConflict(context, leading, announcement);
        } else {
            PeerPollRules.markServing(context, announcement.leader());
        }
        if (!(state.stage instanceof Leading)) {
            if (announcement.epoch() < state.voterState.accepted().epoch()) {
                notifyOutdated(context, from, announcement);
            } else {
                follow(context, announcement);
            }
        }
    }

    /** Returns whether the announcement was sent before its leader resigned. */
    private static boolean isObsolete(ExternalState state, Announcement announcement) {
        return state.resignation
                .filter(resignation -> resignation.epoch() >= announcement.epoch()
                        && resignation.holder().equals(announcement.leader()))
                .isPresent();
    }

    /**
     * Replies to an outdated leader with the announcement of the later leader. If there is no such leader, notifies it
     * that it needs a higher epoch.
     */
    private static void notifyOutdated(ExternalContext context, NodeId from, Announcement announcement) {
        long known = context.state.voterState.accepted().epoch();
        context.send(
                from,
                context.state
                        .master
                        .filter(master -> master.announcement().epoch() > announcement.epoch())
                        .<ExternalMessage>map(Master::announcement)
                        .orElseGet(() -> new ExternalMessage.Outdated(announcement.epoch(), known)));
    }

    private static void follow(ExternalContext context, Announcement announcement) {
        ExternalState state = context.state;
        boolean known = state.master
                .filter(master -> master.followed() && master.announcement().epoch() == announcement.epoch())
                .isPresent();
        boolean follows = known || !(state.stage instanceof Settling);
        state.master = Optional.of(new Master(announcement, context.now, follows));
        context.persist(
                new VoterState(Math.max(state.voterState.promised(), announcement.epoch()), announcement.lineage()));
        if (follows && !known) {
            context.emit(new Action.Follow(announcement.leader(), announcement.lineage()));
        }
    }

    /** Handles a leader's resignation. */
    static void onResignation(ExternalContext context, Resignation resignation) {
        context.observeEpoch(resignation.epoch());
        recordResignation(context, resignation);
        if (context.state
                .master
                .filter(master -> master.node().equals(resignation.holder())
                        && master.announcement().epoch() <= resignation.epoch())
                .isPresent()) {
            loseMaster(context);
        }
        if (PeerPollRules.isNeeded(context)) {
            PeerPollRules.sendRequest(context); // Poll now, so that a waiting promotion can proceed.
        }
    }

    static void recordResignation(ExternalContext context, Resignation resignation) {
        if (context.state
                .resignation
                .filter(known -> known.epoch() >= resignation.epoch())
                .isEmpty()) {
            context.state.resignation = Optional.of(resignation);
        }
    }

    private static void loseMaster(ExternalContext context) {
        context.state.master = Optional.empty();
        context.emit(new Action.LoseLeader());
    }

    static void tick(ExternalContext context) {
        if (context.state
                .master
                .filter(master -> context.now >= detectionDeadline(context, master))
                .isPresent()) {
            loseMaster(context);
        }
    }

    static long detectionDeadline(ExternalContext context, Master master) {
        return master.lastContactAt() + context.timing.detectionNanos();
    }
}
