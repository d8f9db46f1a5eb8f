package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import picocli.CommandLine.Command;

@Command(
        name = "resume",
        description = "End a pause and resume automatic failover. If the leader's mfsmaster has exited, a "
                + "standby takes over. The command is refused while the agent of the paused leader is "
                + "unreachable, because that node may still be serving.")
final class ResumeCommand extends SimpleCommand<Api.Empty> {
    ResumeCommand() {
        super(Api.RESUME, Duration.ofSeconds(30));
    }

    @Override
    Api.Empty request() {
        return Api.EMPTY;
    }
}
