package org.mfsha.core.external;

import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.election.LogComparison.Verdict;
import org.mfsha.core.external.Stage.Idle;
import org.mfsha.core.external.Stage.Leading;
import org.mfsha.core.external.Stage.Settling;

/** Handles the promote, demote and check commands that the external failover manager sends through its hooks. */
final class FailoverManagerCommands extends ExternalRole {
    FailoverManagerCommands(ExternalContext context) {
        super(context);
    }

    void onPromote(boolean adopts) {
        String self = context.members.self().name();
        switch (state.stage) {
            case Leading leading
            when leading.phase() == LeaderStage.SWITCHING_OVER ->
                context.reply(false, "this node is still being demoted: try again");
            case Leading leading -> context.reply(true, self + " is already the leader of epoch " + leading.epoch());
            case Settling _ -> context.reply(true, "promotion is already in progress");
            case Idle _
            when !context.members.isCandidate() ->
                context.reply(false, "a witness has no metadata and cannot be promoted");
            case Idle _ -> {
                state.adopts = adopts;
                context.promotion.start();
                context.reply(true, "promotion started; polling the other nodes");
            }
        }
    }

    void onDemote(String reason) {
        switch (state.stage) {
            case Idle _ -> {}
            case Settling _ -> context.promotion.abort();
            case Leading leading -> context.leader.stop(leading, reason);
        }
        context.reply(true, "demoting");
    }

    /**
     * Answers the health check. The failover manager moves the virtual IP away from a node that fails the check, and
     * does not move it to such a node.
     */
    void onCheck() {
        switch (state.stage) {
            case Settling _ -> context.reply(true, "promotion is in progress");
            case Leading leading ->
                context.reply(isHealthy(leading), "leader of epoch " + leading.epoch() + ": " + leading.phase());
            case Idle _ -> checkStandby();
        }
    }

    /**
     * Returns whether the leader passes the check. A suspended leader passes, because it resumes or stops within the
     * settle time.
     */
    private static boolean isHealthy(Leading leading) {
        return switch (leading.phase()) {
            case STARTING, SERVING, SUSPENDED -> true;
            default -> false;
        };
    }

    private void checkStandby() {
        if (now < state.vetoUntil) {
            context.reply(false, state.vetoReason);
        } else if (state.hasVirtualIp) {
            // Any promote command was lost or has failed. Only a failed check makes the failover manager move the
            // virtual IP.
            context.reply(false, "this node has the virtual IP but has not received a promote command since");
        } else if (!state.localStatus.hot()) {
            context.reply(false, "this node is not a hot standby");
        } else if (state.master.isEmpty()
                && new EligibilityCheck(context).verdict() instanceof Verdict.Ineligible(var reason, var _, var _)) {
            context.reply(false, reason);
        } else {
            context.reply(true, "hot standby, ready for promotion");
        }
    }

    /** Makes the health check fail for long enough that any failover manager notices. */
    void veto(String reason) {
        state.vetoReason = reason;
        state.vetoUntil = now + timing.graceNanos();
    }
}
