package org.mfsha.node.config;

/** The pages and sections of the manual to which messages refer the operator. {@code DocumentsTest} checks them. */
public enum Guide {
    ADD_NODE("guide/nodes.md", "Add or remove a node"),
    ADOPT("guide/setup.md", "Adopt a running mfsmaster"),
    AFTER_TAKEOVER("guide/troubleshooting.md", "Errors and delays after a takeover"),
    BACK_UP("guide/backup.md", "Back up the metadata"),
    CHANGE_SETTINGS("guide/change-settings.md"),
    CLIENTS_HANG("guide/troubleshooting.md", "Clients hang although there is a leader"),
    CLUSTER_KEY("guide/nodes.md", "Change the cluster key"),
    DISK_FULL("guide/troubleshooting.md", "A disk is full or has failed"),
    FIREWALL("guide/networks.md", "Set up the firewall"),
    HOOKS("guide/setup.md", "Run hooks when the master moves"),
    HOST_DOWN("guide/troubleshooting.md", "A host is down"),
    LAST_RESORT("guide/no-leader.md", "Start a plain mfsmaster as the last resort"),
    LOST_CHANGES("guide/damaged-files.md", "Find lost changes"),
    MONITOR("guide/monitoring.md", "Set up alerts"),
    MOOSEFS_MONITORING("guide/monitoring.md", "What MooseFS's own monitoring shows"),
    MOVE_SERVICE("guide/troubleshooting.md", "Move a service from a failed host"),
    NETWORKS("guide/networks.md", "Redundant networks"),
    NO_LEADER("guide/no-leader.md"),
    PAUSE("guide/maintenance.md", "Pause failover during network work"),
    /** Has an entry for each problem, which suffices if the remedy needs no procedure. */
    PROBLEM_LIST("reference/problems.md"),
    PROXMOX("guide/proxmox.md"),
    QUICK_START("guide/quick-start.md"),
    REBOOT("guide/maintenance.md", "Reboot a host"),
    REPAIR_STANDBY("guide/troubleshooting.md", "A standby is not ready"),
    REPLACE_HOST("guide/nodes.md", "Replace a host"),
    REPORT_A_BUG("guide/troubleshooting.md", "Read the logs, and report a bug"),
    SECOND_SITE("guide/second-site.md"),
    SETUP("guide/setup.md"),
    SETUP_WITHOUT_SSH("guide/setup.md", "Set up a cluster without ssh"),
    SHUT_DOWN("guide/maintenance.md", "Shut down and start the site"),
    START_AT_BOOT("guide/setup.md", "Make mounts and services wait for a leader"),
    UNREADABLE_FILE("guide/damaged-files.md", "A file is unreadable"),
    UPGRADE("guide/upgrade.md"),
    WRONG_DATA("guide/damaged-files.md", "A file returns old data or zeros");

    private final String file;
    private final String section;

    Guide(String file) {
        this(file, "");
    }

    Guide(String file, String section) {
        this.file = file;
        this.section = section;
    }

    /** Returns the page's path below {@code docs}, for example {@code guide/no-leader.md}. */
    public String file() {
        return file;
    }

    /** Returns the heading of the section, or an empty string for the whole page. */
    public String section() {
        return section;
    }

    /** Returns the path at which the package installs the page. */
    public String path() {
        return "/usr/share/doc/mfsha/docs/" + file;
    }

    /** Formats the path and the section for a message. */
    public String reference() {
        return reference(section);
    }

    /** Like {@link #reference()}, for the section with the given heading. */
    public String reference(String heading) {
        return heading.isEmpty() ? path() : path() + " (section \"" + heading + "\")";
    }
}
