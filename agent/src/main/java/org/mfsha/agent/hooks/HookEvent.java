package org.mfsha.agent.hooks;

import java.util.Map;

/**
 * An event for which hooks are run.
 *
 * @param epoch the epoch that the event refers to, or 0 if there is none
 * @param reason the reason as a keyword like those in the takeover history, or an empty string
 * @param previousLeader the node from which this node took over, or an empty string if there is none
 * @param target the node that is to become the leader, or an empty string if none was specified
 */
record HookEvent(HookType type, long epoch, String reason, String previousLeader, String target) {
    /** Creates an event without a target. */
    HookEvent(HookType type, long epoch, String reason, String previousLeader) {
        this(type, epoch, reason, previousLeader, "");
    }

    /** Returns the environment variables that describe this event to a hook. */
    Map<HookVariable, String> variables() {
        return Map.of(
                HookVariable.MFSHA_EVENT, type.directory() + " " + type.argument(),
                HookVariable.MFSHA_EPOCH, Long.toString(epoch),
                HookVariable.MFSHA_REASON, reason,
                HookVariable.MFSHA_PREVIOUS_LEADER, previousLeader,
                HookVariable.MFSHA_TARGET, target);
    }
}
