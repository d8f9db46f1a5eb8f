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
 * The follower role under external election: tracks the leader on another node, and handles its announcements, its
 * resignation and its silence.
 */
final class ExternalFollower extends ExternalRole {
    ExternalFollower(ExternalContext context) {
        super(context);
    }

    /** Handles an announcement that a leader sent or another node forwarded. */
    void onAnnouncement(NodeId from, Announcement announcement) {
        context.observeEpoch(announcement.epoch());
        if (isObsolete(announcement) || announcement.leader().equals(context.members.self())) {
            return;
        }
        if (state.stage instanceof Leading leading) {
            context.leader.resolveConflict(leading, announcement);
        } else {
            context.poller.markServing(announcement.leader());
        }
        if (!(state.stage instanceof Leading)) {
            if (announcement.epoch() < state.voterState.accepted().epoch()) {
                notifyOutdated(from, announcement);
            } else {
                follow(announcement);
            }
        }
    }

    /** Returns whether the announcement was sent before its leader resigned. */
    private boolean isObsolete(Announcement announcement) {
        return state.resignation
                .filter(resignation -> resignation.epoch() >= announcement.epoch()
                        && resignation.holder().equals(announcement.leader()))
                .isPresent();
    }

    /**
     * Replies to an outdated leader with the announcement of the later leader. If there is no such leader, notifies it
     * that it needs a higher epoch.
     */
    private void notifyOutdated(NodeId from, Announcement announcement) {
        long known = state.voterState.accepted().epoch();
        context.send(
                from,
                state.master
                        .filter(master -> master.announcement().epoch() > announcement.epoch())
                        .<ExternalMessage>map(Master::announcement)
                        .orElseGet(() -> new ExternalMessage.Outdated(announcement.epoch(), known)));
    }

    private void follow(Announcement announcement) {
        boolean known = state.master
                .filter(master -> master.followed() && master.announcement().epoch() == announcement.epoch())
                .isPresent();
        boolean follows = known || !(state.stage instanceof Settling);
        state.coldStart = ColdStart.NONE;
        state.master = Optional.of(new Master(announcement, now, follows));
        context.persist(
                new VoterState(Math.max(state.voterState.promised(), announcement.epoch()), announcement.lineage()));
        if (follows && !known) {
            context.emit(new Action.Follow(announcement.leader(), announcement.lineage()));
        }
    }

    /** Handles a leader's resignation. */
    void onResignation(Resignation resignation) {
        context.observeEpoch(resignation.epoch());
        recordResignation(resignation);
        if (state.master
                .filter(master -> master.node().equals(resignation.holder())
                        && master.announcement().epoch() <= resignation.epoch())
                .isPresent()) {
            loseMaster();
        }
        if (context.poller.isNeeded()) {
            context.poller.sendRequest(); // Poll now, so that a waiting promotion can proceed.
        }
    }

    void recordResignation(Resignation resignation) {
        if (state.resignation
                .filter(known -> known.epoch() >= resignation.epoch())
                .isEmpty()) {
            state.resignation = Optional.of(resignation);
        }
    }

    private void loseMaster() {
        state.master = Optional.empty();
        context.emit(new Action.LoseLeader());
    }

    void tick() {
        if (state.master.filter(master -> now >= detectionDeadline(master)).isPresent()) {
            loseMaster();
        }
    }

    long detectionDeadline(Master master) {
        return master.lastContactAt() + timing.detectionNanos();
    }
}
