package org.mfsha.node.config;

import java.util.Locale;

/**
 * Identifies the results of configuration and membership commands that scripts, such as the Ansible role, must
 * distinguish. The message ends with the tag, which must not change.
 */
public enum ResultId {
    /** {@code reload}: the file has no changes. */
    UNCHANGED,
    /** {@code reload}: a key needs a restart. */
    RESTART_REQUIRED,
    /** {@code reload}: mfsmaster's ports have changed. */
    PORTS_CHANGED,
    /** {@code member add}: the agent of the new node is not running yet. */
    NO_HEARTBEAT;

    /** Returns a tag such as {@code [unchanged]}, after a space. */
    public String tag() {
        return " [" + label() + "]";
    }

    /** Returns a tag such as {@code [restart-required:DATA_PATH]}, after a space. */
    String tag(Object subject) {
        return " [" + label() + ":" + subject + "]";
    }

    private String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
