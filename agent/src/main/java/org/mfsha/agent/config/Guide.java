package org.mfsha.agent.config;

/** The installed guides to which messages refer the operator. */
public enum Guide {
    OPERATIONS("operations"),
    PROXMOX("proxmox"),
    SECOND_SITE("second-site"),
    TROUBLESHOOTING("troubleshooting");

    private final String name;

    Guide(String name) {
        this.name = name;
    }

    /** Returns the path at which the package installs this guide. */
    public String path() {
        return "/usr/share/doc/mfsha/docs/guide/" + name + ".md";
    }

    /** Returns a reference to a section. Pass a literal, so that {@code DocumentsTest} can find the heading. */
    public String section(String heading) {
        return "\"" + heading + "\" in " + path();
    }
}
