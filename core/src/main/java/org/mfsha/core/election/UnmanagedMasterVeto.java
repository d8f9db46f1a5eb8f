package org.mfsha.core.election;

import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;

/**
 * Denies all vote requests while an unmanaged mfsmaster is serving on this host, in both election modes. That mfsmaster
 * is a live leader that the other nodes do not know about. The first election needs the vote of every node, so no other
 * node can take the virtual IP or start with different metadata before it is adopted.
 *
 * <p>Votes are also denied while this node is still loading the metadata that an mfsmaster left on this host. Otherwise
 * a node with an older, smaller copy would be ready first. All other events are passed to the wrapped state machine.
 * Not thread-safe.
 */
public final class UnmanagedMasterVeto implements ElectionStateMachine {
    private static final long RETRY_NANOS = 1_000_000_000L;

    private final ElectionStateMachine delegate;
    private final BooleanSupplier unmanagedMasterServes;
    private final BooleanSupplier loadingExistingMetadata;

    /**
     * Wraps the state machine of a candidate. The two conditions are queried for each vote request instead of being
     * reported as events, so that a vote never depends on an outdated report.
     */
    public UnmanagedMasterVeto(
            ElectionStateMachine delegate,
            BooleanSupplier unmanagedMasterServes,
            BooleanSupplier loadingExistingMetadata) {
        this.delegate = delegate;
        this.unmanagedMasterServes = unmanagedMasterServes;
        this.loadingExistingMetadata = loadingExistingMetadata;
    }

    @Override
    public List<Action> handle(Event event, long now) {
        if (event instanceof Event.Received(var from, Message.Propose proposal) && mustDeny(proposal)) {
            long promised = delegate.view(now).voterState().promised();
            return List.of(
                    new Action.Send(from, new Message.VoteDenied(proposal.epoch(), promised, true, RETRY_NANOS)));
        }
        return delegate.handle(event, now);
    }

    private boolean mustDeny(Message.Propose proposal) {
        boolean hasPreClusterData =
                proposal.status().position().epoch() == 0; // No leader of this cluster has served it.
        return unmanagedMasterServes.getAsBoolean() || (hasPreClusterData && loadingExistingMetadata.getAsBoolean());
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
