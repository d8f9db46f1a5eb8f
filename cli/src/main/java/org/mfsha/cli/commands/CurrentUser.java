package org.mfsha.cli.commands;

import java.util.Optional;

/** Identifies the operator who runs a command. */
final class CurrentUser {
    private CurrentUser() {}

    /** Returns {@code SUDO_USER} if it is set, and otherwise the name of the user that owns this process. */
    static String name() {
        return Optional.ofNullable(System.getenv("SUDO_USER")).orElse(System.getProperty("user.name", ""));
    }
}
