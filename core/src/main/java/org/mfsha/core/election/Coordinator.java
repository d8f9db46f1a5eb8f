package org.mfsha.core.election;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.Ballot;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.protocol.Message;

/**
 * One node's decisions: an event in, actions out. Not thread-safe; the shell calls it from one thread.
 *
 * <p>Times are nanoseconds of a clock that never goes back and counts suspended time too (Linux: {@code CLOCK_BOOTTIME}).
 */
public final class Coordinator implements Decider {
    private static final long NEVER = Long.MAX_VALUE;

    private final Membership members;
    private final Timing timing;
    private final NodeState state;

    /**
     * A node that starts, or starts again.
     *
     * @param ballot what it wrote last; {@link Ballot#BLANK} for a new member only, never for one whose disk was lost
     * @param inSync the latest of {@link View#inSync} that it wrote
     * @param now current time
     */
    public Coordinator(Membership members, Timing timing, Ballot ballot, InSync inSync, long now) {
        this(members, timing, new NodeState(ballot, inSync, now));
    }

    /** A node that never heard who is in sync. */
    public Coordinator(Membership members, Timing timing, Ballot ballot, long now) {
        this(members, timing, ballot, InSync.UNKNOWN, now);
    }

    Coordinator(Membership members, Timing timing, NodeState state) {
        this.members = members;
        this.timing = timing;
        this.state = state;
    }

    /** What this node wants done because of an event, in order. */
    @Override
    public List<Action> handle(Event event, long now) {
        var context = new Context(members, timing, state, now);
        // Time first: a lease that has run out must not be revived by what happens to arrive now.
        LeaderRules.tick(context);
        dispatch(context, event);
        FollowerRules.tick(context);
        LeaderRules.tick(context);
        BidRules.tick(context);
        return context.actions();
    }

    private static void dispatch(Context context, Event event) {
        switch (event) {
            case Event.Tick _ -> {}
            case Event.Received(NodeId from, Message message) -> receive(context, from, message);
            case Event.SelfReported(var report) -> MasterRules.onReport(context, report);
            case Event.TailFetched(var report) -> {
                MasterRules.onReport(context, report);
                PreparingRules.onTailFetched(context);
            }
            case Event.TailFailed(NodeId from, String why) -> PreparingRules.onTailFailed(context, from, why);
            case Event.MasterListening listening -> MasterRules.onListening(context, listening);
            case Event.MasterFailed failed -> MasterRules.onFailed(context, failed);
            case Event.MasterHangs hangs -> MasterRules.onHangs(context, hangs);
            case Event.MasterAnswers answers -> MasterRules.onAnswers(context, answers);
            case Event.MasterLost lost -> MasterRules.onLost(context, lost);
            case Event.Salvaged salvaged -> MasterRules.onSalvaged(context, salvaged);
            case Event.Drained drained -> HandoverRules.onDrained(context, drained);
            case Event.DrainFailed failed -> HandoverRules.onDrainFailed(context, failed);
            case Event.Confirming confirming -> InSyncRules.onConfirming(context, confirming);
            case Event.LeaseShortened shortened -> PauseRules.onShortened(context, shortened);
            case Event.SwitchoverRequested request -> HandoverRules.onSwitchover(context, request);
            case Event.SwitchoverRehearsed rehearsal -> HandoverRules.onRehearsal(context, rehearsal);
            case Event.FailoverRequested request -> FailoverRules.onRequest(context, request);
            case Event.MembersRequested request -> MemberRules.onRequest(context, request);
            case Event.PauseRequested request -> PauseRules.onRequest(context, request);
            case Event.ResumeRequested _ -> PauseRules.onResume(context);
            case Event.AddressSeen _ -> {}
            case Event.ElectorCommand _ ->
                context.answer(
                        false, "mfsha elects the leader itself here (ELECTION = internal): use mfsha switchover");
        }
    }

    /**
     * Whoever asks is answered: what a voter may say depends on what it said before, and on no list of nodes, which may be out of
     * date here. Answers count only where the list of their epoch has the voter.
     */
    private static void receive(Context context, NodeId from, Message message) {
        boolean member = context.members.isPeer(from);
        switch (message) {
            case Message.Renew renew -> {
                VoterRules.onRenew(context, from, renew);
                if (member && !renew.leased() && goesOnWithOurLog(context, renew)) {
                    // It serves nobody, but can be asked for what it has.
                    BidRules.onReport(context, from, renew.report());
                }
            }
            case Message.Accept accept -> VoterRules.onAccept(context, from, accept);
            case Message.Propose propose -> {
                if (member) {
                    BidRules.onReport(context, from, propose.report());
                }
                VoterRules.onPropose(context, from, propose);
            }
            case Message.Grant _ when !member -> {}
            case Message.Grant grant -> {
                CommittingRules.onGrant(context, from, grant);
                LeaseRules.onGrant(context, from, grant);
            }
            case Message.Refusal refusal -> LeaseRules.onRefusal(context, from, refusal);
            case Message.Promise promise -> {
                BidRules.onReport(context, from, promise.report());
                BidRules.onPromise(context, from, promise);
            }
            case Message.Rejection rejection -> BidRules.onRejection(context, from, rejection);
            case Message.Paused paused -> BidRules.onPaused(context, from, paused);
            case Message.PauseEnded ended -> HoldRules.onEnded(context, from, ended);
            case Message.Release(var handback) -> FollowerRules.onRelease(context, handback);
        }
    }

    private static boolean goesOnWithOurLog(Context context, Message.Renew renew) {
        return renew.report().position().epoch()
                == context.state.self.position().epoch();
    }

    /**
     * When a {@link Event.Tick} is due at the latest.
     *
     * @param now current time
     * @return a time on the node's clock, not before {@code now}; empty when only an event can change anything
     */
    @Override
    public OptionalLong nextDeadline(long now) {
        var context = new Context(members, timing, state, now);
        long next = BidTiming.bidAt(context).orElse(NEVER);
        if (state.bid.isPresent()) {
            Bid bid = state.bid.get();
            next = Math.min(next, Math.min(bid.deadline(), bid.resendAt()));
            if (bid.stage() instanceof Bid.Stage.Preparing preparing) {
                next = Math.min(
                        next, PreparingRules.nextAt(context, bid, preparing).orElse(NEVER));
            }
        }
        if (state.leadership.isPresent()) {
            next = Math.min(next, nextDeadline(state.leadership.get()));
        } else if (state.following.leader().isPresent()) {
            next = Math.min(next, FollowerRules.followsUntil(context));
        }
        if (state.stepDownNotice.isPresent()) {
            next = Math.min(next, state.stepDownNotice.get().nextAt());
        }
        if (HoldRules.holds(context)) {
            next = Math.min(next, state.voter.heldUntil());
        }
        return next == NEVER ? OptionalLong.empty() : OptionalLong.of(Math.max(next, now));
    }

    private static long nextDeadline(Leadership leadership) {
        long next =
                Math.min(leadership.lease().renewAt(), stageDeadline(leadership).orElse(NEVER));
        next = Math.min(next, PauseRules.deadline(leadership.pausing()).orElse(NEVER));
        boolean serves = !leadership.suspended() && !(leadership.stage() instanceof Leadership.Stage.Elected);
        return serves ? Math.min(next, leadership.servesUntil()) : next;
    }

    private static Optional<Long> stageDeadline(Leadership leadership) {
        return switch (leadership.stage()) {
            case Leadership.Stage.Draining(NodeId _, long deadline) -> Optional.of(deadline);
            case Leadership.Stage.AwaitingSuccessor(NodeId _, var _, long deadline) -> Optional.of(deadline);
            case Leadership.Stage.Salvaging(long deadline) -> Optional.of(deadline);
            default -> Optional.empty();
        };
    }

    /** The current timeout for one stage of an election, in nanoseconds. It grows while votes do not produce a leader. */
    public long electionTimeoutNanos() {
        return ElectionTimeout.nanos(timing, state);
    }

    /** A node in the same state that goes its own way from here: for searches that try every continuation. */
    public Coordinator fork() {
        return new Coordinator(members, timing, state.copy());
    }

    /** What this node believes, for status and tests. */
    @Override
    public View view(long now) {
        Optional<Leadership> leadership = state.leadership;
        return new View(
                state.voter.ballot(),
                state.following.leader(),
                state.following.epoch(),
                leadership.map(Leadership::servesUntil).filter(until -> until > now),
                leadership.map(LeaderStage::of),
                state.bid.map(bid -> bid.stage().getClass().getSimpleName()),
                state.self,
                state.highestSeen,
                PauseView.of(new Context(members, timing, state, now)),
                state.inSync,
                state.candidacy.unfit());
    }

    /**
     * What a node believes.
     *
     * @param ballot on its stable storage
     * @param leader whom it follows; itself when it leads
     * @param leaderEpoch in which epoch
     * @param leaseUntil when it leads and holds a lease: until when, on its own clock
     * @param leading when it leads: how
     * @param bidStage when it bids: how far it is
     * @param self its own data
     * @param highestSeen highest epoch it ever heard of
     * @param pause what it knows of a pause
     * @param inSync which nodes may replace the leader: to be on stable storage soon, though nothing waits for that
     * @param unfit why its data keeps it from leading, as its latest bid found out; empty when it does not, or did not bid
     */
    public record View(
            Ballot ballot,
            Optional<NodeId> leader,
            long leaderEpoch,
            Optional<Long> leaseUntil,
            Optional<LeaderStage> leading,
            Optional<String> bidStage,
            org.mfsha.core.protocol.Report self,
            long highestSeen,
            Optional<PauseView> pause,
            InSync inSync,
            Optional<CatchUp.Verdict.Hopeless> unfit) {
        /** The history this node accepted. */
        public Lineage lineage() {
            return ballot.accepted();
        }
    }

    /** How a leader leads, in a word. */
    public enum LeaderStage {
        /** No lease that runs yet. */
        ELECTED,
        /** The gate is open. */
        STARTING,
        /** mfsmaster serves. */
        SERVING,
        /** The lease is lost; stopped until it is back. */
        SUSPENDED,
        /** The clients are being handed to another node. */
        HANDING_OVER,
        /** mfsmaster is gone, and in the pause nobody does anything about it. */
        DOWN,
        /** mfsmaster is gone; what it left is being read. */
        SALVAGING;

        private static LeaderStage of(Leadership leadership) {
            if (leadership.suspended()) {
                return SUSPENDED;
            }
            return switch (leadership.stage()) {
                case Leadership.Stage.Elected _ -> ELECTED;
                case Leadership.Stage.Starting _ -> STARTING;
                case Leadership.Stage.Serving _ -> SERVING;
                case Leadership.Stage.Draining _, Leadership.Stage.AwaitingSuccessor _ -> HANDING_OVER;
                case Leadership.Stage.Down _ -> DOWN;
                case Leadership.Stage.Salvaging _ -> SALVAGING;
            };
        }
    }
}
