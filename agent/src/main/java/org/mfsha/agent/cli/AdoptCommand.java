package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "adopt",
        description = "Take over from the mfsmaster that runs on this host and that mfsha did not start. Clients"
                + " wait for a moment. No changelog entry is lost. The old master's directory is not"
                + " changed.")
final class AdoptCommand extends Order {
    @Option(
            names = "--force",
            description =
                    "adopt even if clients or chunkservers use another address of this host and will be disconnected")
    private boolean force;

    AdoptCommand() {
        super(Duration.ofSeconds(60));
    }

    @Override
    Map<String, ?> arguments() {
        return Map.of("force", force);
    }
}
