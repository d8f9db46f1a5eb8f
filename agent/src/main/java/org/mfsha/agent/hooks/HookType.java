package org.mfsha.agent.hooks;

import java.util.List;

/**
 * The types of hook events. Each type defines the directory that contains its hooks and the argument that they receive.
 */
public enum HookType {
    LEADER_START(
            "leader",
            "start",
            "Runs when this node's mfsmaster starts serving after a takeover, a switchover, an adoption or "
                    + "the first start. Runs again if no other host has been connected to mfsmaster for ten seconds, "
                    + "and then at increasing intervals. The hook is killed if this node is no longer allowed to "
                    + "serve."),
    LEADER_STOP(
            "leader",
            "stop",
            "Runs when this node's mfsmaster stops serving, except for `mfsha leave --master`. Also runs each time "
                    + "the agent starts, because the host may have crashed while it was the leader. Does not run "
                    + "while an expired lease may still be renewed."),
    REDUNDANCY_LOST("redundancy", "lost", "Runs on the leader when there has been no hot standby for ten seconds."),
    REDUNDANCY_RESTORED(
            "redundancy",
            "restored",
            "Runs on the leader when a hot standby is available. Every new leader "
                    + "reports either `redundancy lost` or `redundancy restored`."),
    SYNCHRONOUS_LOST(
            "synchronous",
            "lost",
            "Runs on the leader when `SYNCHRONOUS` is enabled but there has been no synchronous standby "
                    + "for ten seconds. If the leader's host fails in this state, no node takes over until "
                    + "that host returns."),
    SYNCHRONOUS_RESTORED(
            "synchronous", "restored", "Runs on the leader when a synchronous standby has every acknowledged change."),
    BEFORE_SWITCHOVER(
            "before-switchover",
            "check",
            "Runs on the leader before a planned switchover: for `mfsha switchover`, a failback, or "
                    + "maintenance mode. If a hook fails, the switchover is refused, and the last line that the hook "
                    + "printed is shown as the reason. Does not run before an automatic takeover, when the agent "
                    + "shuts down, or with `ELECTION = external`."),
    BEFORE_MAINTENANCE(
            "before-maintenance",
            "check",
            "Runs on a node when an operator runs `mfsha maintenance NODE "
                    + "on` for it. If a hook fails, the command is refused.");

    private final String directory;
    private final String argument;
    private final String description;

    HookType(String directory, String argument, String description) {
        this.directory = directory;
        this.argument = argument;
        this.description = description;
    }

    /** Returns the name of the directory under {@code HOOKS_PATH}. */
    public String directory() {
        return directory;
    }

    /** Returns the argument that is passed to the hooks. */
    public String argument() {
        return argument;
    }

    /** Returns the text for the reference documentation that describes when the hooks run. */
    public String description() {
        return description;
    }

    /**
     * Returns the hooks in execution order. Stop hooks run in reverse order, so that the service started first is
     * stopped last.
     */
    <T> List<T> inOrder(List<T> hooks) {
        return this == LEADER_STOP ? hooks.reversed() : hooks;
    }
}
