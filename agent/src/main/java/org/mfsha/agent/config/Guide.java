package org.mfsha.agent.config;

import java.util.Locale;

/** The pages of the guide to which messages refer the operator. Each constant is named after its file. */
public enum Guide {
    ADD_NODE,
    ADOPT,
    AFTER_TAKEOVER,
    BACK_UP,
    CHANGE_SETTINGS,
    CLIENTS_HANG,
    CLUSTER_KEY,
    DISK_FULL,
    FIREWALL,
    HOOKS,
    HOST_DOWN,
    LAST_RESORT,
    LOST_CHANGES,
    MONITOR,
    MOOSEFS_MONITORING,
    MOVE_SERVICE,
    NETWORKS,
    NO_LEADER,
    PAUSE,
    PROXMOX,
    QUICK_START,
    REBOOT,
    REPAIR_STANDBY,
    REPLACE_HOST,
    REPORT_A_BUG,
    SECOND_SITE,
    SETUP,
    SETUP_WITHOUT_SSH,
    SHUT_DOWN,
    START_AT_BOOT,
    UNREADABLE_FILE,
    UPGRADE,
    WRONG_DATA;

    /** Returns the name of the page's file in {@code docs/guide}, for example {@code no-leader.md}. */
    public String fileName() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-') + ".md";
    }

    /** Returns the path at which the package installs the page. */
    public String path() {
        return "/usr/share/doc/mfsha/docs/guide/" + fileName();
    }
}
