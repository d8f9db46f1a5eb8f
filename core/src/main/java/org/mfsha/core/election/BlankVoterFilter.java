package org.mfsha.core.election;

import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;

/**
 * Keeps a voter without any promise out of the elections of an existing cluster, because it may have lost its promises
 * with its disk. Not thread-safe.
 *
 * <p>No other voter is affected. The first election needs a promise from every voter, and a node that is added later
 * first accepts an epoch of which it is not a member. The filter also drops the replies to this node's own campaigns,
 * which therefore never pass the pre-vote.
 */
public final class BlankVoterFilter implements ElectionStateMachine {
    private final ElectionStateMachine delegate;
    private final NodeId self;
    private final BooleanSupplier clusterIsNew;

    /**
     * @param clusterIsNew whether every other voter has reported, since this agent started, that it has never accepted
     *     an epoch
     */
    public BlankVoterFilter(ElectionStateMachine delegate, NodeId self, BooleanSupplier clusterIsNew) {
        this.delegate = delegate;
        this.self = self;
        this.clusterIsNew = clusterIsNew;
    }

    @Override
    public List<Action> handle(Event event, long now) {
        boolean drop = event instanceof Event.Received received
                && delegate.view(now).voterState().promised() == 0
                && !excludesThisNode(received.message())
                && !clusterIsNew.getAsBoolean();
        return delegate.handle(drop ? new Event.Tick() : event, now);
    }

    /** If this node accepted a removal that then fails, it would count as the voter whose promises it has lost. */
    private boolean excludesThisNode(Message message) {
        return message instanceof Message.Accept accept
                && accept.round() > 0
                && !accept.memberSet().equals(MemberSet.CONFIGURED)
                && accept.memberSet().members().stream()
                        .noneMatch(member -> member.id().equals(self));
    }

    @Override
    public OptionalLong nextDeadline(long now) {
        return delegate.nextDeadline(now);
    }

    @Override
    public Coordinator.View view(long now) {
        return delegate.view(now);
    }
}
