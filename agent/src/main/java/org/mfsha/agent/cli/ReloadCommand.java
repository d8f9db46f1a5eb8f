package org.mfsha.agent.cli;

import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
        name = "reload",
        description = "Read this node's mfsha.cfg again; SIGHUP does the same. Only keys that are marked [reload]"
                + " there can change. If another key was changed, or anything is wrong, all of it is listed and"
                + " nothing changes. For MooseFS's own files see `mfsha apply`.")
final class ReloadCommand extends Order {
    ReloadCommand() {
        super(Duration.ofSeconds(10));
    }
}
