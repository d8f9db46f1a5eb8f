package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "adopt",
        description =
                "Take over from an mfsmaster that runs on this host but was not started by mfsha. Clients are blocked"
                        + " briefly. No changelog entry is lost. The files in MASTER_DATA_PATH are then renamed, so"
                        + " backup jobs must be changed.")
final class AdoptCommand extends AgentCommand {
    @Option(
            names = "--force",
            description =
                    "adopt even if clients or chunkservers use another address of this host and will be disconnected,"
                            + " if an account in the exports cannot be resolved, or if the boot configuration seems"
                            + " to assign the wrong address")
    private boolean force;

    @Override
    public Integer call() throws CommandException {
        agent.executeWithProgress(out(), Api.ADOPT, new Api.Adopt(force), Duration.ofSeconds(60));
        return ExitStatus.OK;
    }
}
