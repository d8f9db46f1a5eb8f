package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "adopt",
        description =
                "Take over from an unmanaged mfsmaster, that is, one that runs on this host but was not started by mfsha. Clients are blocked briefly. No changelog entry is lost, and the data directory of the unmanaged mfsmaster is not modified.")
final class AdoptCommand extends SimpleCommand {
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
