package org.mfsha.agent.hooks;

/**
 * The environment variables passed to hooks, in addition to {@code PATH}. Every variable is always set, so hooks can
 * use {@code set -u}.
 */
public enum HookVariable {
    MFSHA_NODE("name of this node"),
    MFSHA_VIRTUAL_IP("virtual IP, without the prefix length"),
    MFSHA_INTERFACE("network interface to which the virtual IP is assigned"),
    MFSHA_EVENT("hook directory and argument, for example `leader start`"),
    MFSHA_EPOCH("epoch that the event refers to; 0 for the `leader stop` event at agent startup"),
    MFSHA_REASON("for `start`, the takeover reason as shown by `mfsha history`; for `stop`, one of switchover, "
            + "master-lost, lease-lost, agent-started or agent-stopped; for `check`, switchover or "
            + "maintenance; otherwise empty"),
    MFSHA_PREVIOUS_LEADER("for `start`, the previous leader; empty if there was none"),
    MFSHA_TARGET("for `check`, the node that is to become the leader; empty if none was specified");

    private final String description;

    HookVariable(String description) {
        this.description = description;
    }

    /** Returns the description of the variable for the reference documentation. */
    public String description() {
        return description;
    }
}
