package org.mfsha.agent.operations;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.Coordinator.View;
import org.mfsha.core.protocol.Event;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.control.Outcome;

/**
 * Implements the operations that the hooks of an external failover manager call: {@code promote}, {@code demote} and
 * {@code external-check}. Thread-safe.
 */
public final class FailoverManagerOperations {
    private static final Logger LOG = System.getLogger(FailoverManagerOperations.class.getName());

    /** The time allowed for fetching missing changelog entries, and for stopping mfsmaster. */
    private static final Duration WORK_TIMEOUT = Duration.ofSeconds(10);

    private final CoreClient core;
    private final Runnable pollVirtualIp;
    private final BooleanSupplier unmanagedMasterServes;
    private final Duration promotionTimeout;

    /**
     * @param pollVirtualIp reports to the core whether this host has the virtual IP
     * @param unmanagedMasterServes returns whether an unmanaged mfsmaster is serving on this host, which a promotion
     *     would adopt
     * @param promotion the time allowed for a promotion, excluding the fetching of changelog entries
     */
    public FailoverManagerOperations(
            CoreClient core, Runnable pollVirtualIp, BooleanSupplier unmanagedMasterServes, Duration promotion) {
        this.core = core;
        this.pollVirtualIp = pollVirtualIp;
        this.unmanagedMasterServes = unmanagedMasterServes;
        this.promotionTimeout = promotion.plus(WORK_TIMEOUT);
    }

    /** Adds the three operations to the table. */
    public void addTo(OperationTable operations) {
        operations.add(Api.PROMOTE, (_, _) -> Outcome.of(promote()));
        operations.add(Api.DEMOTE, (_, _) -> Outcome.of(demote()));
        operations.add(Api.EXTERNAL_CHECK, (_, _) -> Outcome.of(check()));
    }

    /** Promotes this node. Returns when it is serving, and throws if the promotion fails. */
    String promote() throws OperationException {
        pollVirtualIp.run(); // The virtual IP was added only a moment ago.
        core.submitOrThrow(new Event.PromoteRequested(unmanagedMasterServes.getAsBoolean()), "");
        core.await(
                view -> CoreClient.isServing(view)
                        || (view.leading().isEmpty() && view.campaignStage().isEmpty()),
                promotionTimeout);
        View view = core.view();
        if (CoreClient.isServing(view)) {
            return "this node is the leader in epoch " + view.leaderEpoch();
        }
        if (view.leading().equals(Optional.of(LeaderStage.STARTING))) {
            // A failure would make the failover manager end the takeover. It learns the outcome from its next checks.
            return "this node is taking over in epoch " + view.leaderEpoch() + "; its mfsmaster is still replaying";
        }
        throw new OperationException("could not promote this node: "
                + core.submit(new Event.CheckRequested()).text());
    }

    /** Demotes this node. Returns when it is no longer serving. */
    private String demote() throws OperationException {
        core.submitOrThrow(new Event.DemoteRequested("the external failover manager removed the virtual IP"), "");
        if (!core.await(view -> view.leading().isEmpty(), WORK_TIMEOUT)) {
            throw new OperationException("mfsmaster did not stop in time: check the agent's log");
        }
        return "no mfsmaster is serving on this node";
    }

    private String check() throws OperationException {
        return core.submitOrThrow(new Event.CheckRequested(), "");
    }

    /**
     * Demotes this node before the agent exits, so that the agent reads all changelog entries that mfsmaster has
     * written.
     */
    public void demoteBeforeShutdown() throws OperationException {
        try {
            core.submit(new Event.DemoteRequested("the agent is shutting down"));
        } catch (OperationException e) {
            LOG.log(
                    Level.WARNING,
                    "could not request demotion before shutdown; waiting for the core thread: {0}",
                    e.getMessage());
        }
        core.await(view -> view.leading().isEmpty(), WORK_TIMEOUT);
    }
}
