package org.mfsha.core.election;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Generation;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Superseded;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Forces a new cluster after the quorum is permanently lost, and fences the nodes of the old one.
 *
 * <p>The new cluster consists of this node alone and starts a new {@link Generation}. A higher epoch would not be
 * enough: the old nodes may return with a quorum of their own, and would then elect a leader in a still higher one.
 * Messages of an earlier generation therefore have no effect except for the reply {@link Superseded}. A node with
 * state from an earlier generation is superseded as soon as it learns of a later one: it stops serving, never votes or
 * follows again, and passes the news on. Its metadata stays on disk.
 */
final class NewCluster extends Role {
    /** Why a superseded node refuses to work, and the remedy. */
    static final String SUPERSEDED = "a new cluster was forced without this node, so it can no longer vote or serve";

    NewCluster(Context context) {
        super(context);
    }

    // ---------------------------------------------------------------- fencing

    /** Handles a message if it must not reach the other roles, and returns whether it did so. */
    boolean intercept(NodeId from, Message message) {
        long local = Generation.of(state.voter.promised());
        long remote = Generation.of(message.epoch());
        if (remote < local) {
            context.send(from, new Superseded(state.voter.promised()));
        } else if (remote > local && state.voter.accepted().epoch() > 0) { // A blank node may join any generation.
            supersede(from, message.epoch());
        }
        return remote < local || state.voter.voterState().isSuperseded();
    }

    /**
     * Fences a node of an earlier generation as soon as its agent is running, usually before it can be elected. A
     * superseded node does the same for its peers, which may have missed its first notice.
     */
    void onHeartbeatReceived(NodeId node) {
        boolean isOutsider = Generation.of(state.voter.promised()) > 0 && !context.members.isMember(node);
        if (isOutsider || state.voter.voterState().isSuperseded()) {
            context.send(node, new Superseded(state.voter.promised()));
        }
    }

    private void supersede(NodeId from, long epoch) {
        context.leader.stepDown(SUPERSEDED);
        context.follower.leave();
        state.campaign = Optional.empty();
        context.voter.update(state.voter.promising(epoch, now));
        context.send(context.members.followers(), new Superseded(epoch));
        context.log(SUPERSEDED + " (epoch " + epoch + ", reported by " + from + ")");
    }

    // ---------------------------------------------------------------- forcing

    void onRequest(Event.NewClusterRequested request) {
        Optional<String> blocker = localBlocker().or(() -> peerBlocker(request.reachable()));
        Position position = state.localStatus.position();
        if (blocker.isPresent()) {
            context.reply(false, blocker.get());
        } else if (request.confirmed().isEmpty()) {
            context.reply(true, "this node can start a new cluster");
        } else if (!request.confirmed().get().equals(position)) {
            context.reply(false, "this node's log position has changed since the confirmation: run the command again");
        } else {
            start(request.address());
            context.reply(true, "this node is starting a new cluster");
        }
    }

    private Optional<String> localBlocker() {
        if (state.voter.voterState().isSuperseded()) {
            return Optional.of(SUPERSEDED);
        }
        if (!context.members.isMember(context.members.self())) {
            return Optional.of("this node was removed from the cluster, which may still be serving");
        }
        if (context.follower.hasLiveLeader()) {
            return Optional.of(state.follower.leader().orElse(context.members.self()) + " is the leader");
        }
        long silentSince = state.leadership.map(LeaderState::servesUntil).orElse(state.follower.lastContactAt());
        if (now - silentSince < timing.graceNanos()) {
            return Optional.of("the leader may only be delayed: try again in "
                    + Math.ceilDiv(silentSince + timing.graceNanos() - now, 1_000_000_000L) + " s");
        }
        boolean canServe = state.leadership
                .map(leadership -> leadership.stage() instanceof Stage.Serving)
                .orElse(state.localStatus.hot());
        if (!canServe) {
            return Optional.of("this node is not ready to serve: `mfsha status` shows the reason");
        }
        return state.localStatus.position().epoch() == 0
                ? Optional.of("this node has never replicated the metadata of the cluster")
                : Optional.empty();
    }

    private Optional<String> peerBlocker(Map<NodeId, ReplicaStatus> reachable) {
        Membership members = context.members;
        List<NodeId> voters = members.voters().stream()
                .filter(node -> node.equals(members.self()) || reachable.containsKey(node))
                .toList();
        boolean hasCandidate = voters.stream().anyMatch(members.candidates()::contains);
        if (voters.size() >= members.quorum() && hasCandidate) {
            return Optional.of("the nodes " + voters + " are reachable and can elect a leader: `mfsha status` on one of"
                    + " them shows why they have not, and whether `mfsha failover` is needed");
        }
        Lineage known = state.voter.accepted();
        Position local = known.normalise(state.localStatus.position());
        return members.followers().stream()
                .filter(reachable::containsKey)
                .filter(node -> local.isBehind(
                        known.normalise(requireNonNull(reachable.get(node)).position())))
                .findFirst()
                .map(node -> node + " has more recent metadata: run the command on that node, or stop its agent to"
                        + " discard its additional changes");
    }

    /** Accepts the first epoch of the new cluster with a single write, so that a crash leaves either state intact. */
    private void start(String address) {
        NodeId self = context.members.self();
        long epoch = Generation.firstEpochAfter(state.voter.promised());
        Position position = state.localStatus.position();
        // A suspended leader continues its own log, and loses nothing.
        Lineage lineage = state.leadership
                .map(leadership -> leadership
                        .lineage()
                        .followedBy(new EpochRecord(epoch, self, EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP)))
                .orElseGet(() -> state.voter
                        .accepted()
                        .upTo(position.epoch())
                        .followedBy(new EpochRecord(epoch, self, position.version(), EpochRecord.Reason.FORCED)));
        List<NodeId> formerPeers = context.members.followers();
        var alone = new MemberSet(List.of(new MemberSet.Member(self, NodeKind.CANDIDATE, address)));
        state.campaign = Optional.empty();
        state.inSync = InSyncSet.UNKNOWN;
        state.hasAllAcked = false;
        context.observeEpoch(epoch);
        context.voter.update(state.voter.accepting(epoch, lineage, alone, now).granting(epoch, now));
        context.send(formerPeers, new Superseded(epoch));
        context.log("the operator forced a new cluster at log position " + position + ", without " + formerPeers);
        context.leader.elected(lineage, 1, LeaseTracker.EMPTY.sent(1, now).granted(self, 1));
    }
}
