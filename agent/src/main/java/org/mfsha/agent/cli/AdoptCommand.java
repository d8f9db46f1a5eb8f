package org.mfsha.agent.cli;

import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
        name = "adopt",
        description = "Take over from the mfsmaster that runs on this host and that mfsha did not start. Clients"
                + " wait for a moment. No changelog entry is lost. The old master's directory is not"
                + " changed.")
final class AdoptCommand extends Order {
    AdoptCommand() {
        super(Duration.ofSeconds(60));
    }
}
