package org.mfsha.agent.cli;

import java.time.Duration;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "adopt",
        description =
                "Take over from an mfsmaster that runs on this host but was not started by mfsha. Clients are blocked"
                        + " briefly. No changelog entry is lost. The files in MASTER_DATA_PATH are then renamed, so"
                        + " backup jobs must be changed.")
final class AdoptCommand extends SimpleCommand<Api.Adopt> {
    @Option(
            names = "--force",
            description =
                    "adopt even if clients or chunkservers use another address of this host and will be disconnected,"
                            + " or if an account in the exports cannot be resolved")
    private boolean force;

    AdoptCommand() {
        super(Api.ADOPT, Duration.ofSeconds(60));
    }

    @Override
    Api.Adopt request() {
        return new Api.Adopt(force);
    }
}
