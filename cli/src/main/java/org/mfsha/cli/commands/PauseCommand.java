package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "pause",
        description = "Pause automatic failover for a limited time. The leader continues to serve even if the "
                + "other nodes or the network between them fail. No takeover happens during the pause, even "
                + "if the leader's mfsmaster or host fails. Do not restart the leader's agent during a "
                + "pause, because that also stops its mfsmaster. The pause expires automatically. If the "
                + "leader is still partitioned from the other nodes then, the file system stops until it "
                + "reaches them again. With SYNCHRONOUS = off, a standby takes over instead, and the changes "
                + "since the partition are lost.")
final class PauseCommand extends SimpleCommand<Api.Pause> {
    @Option(
            names = "--for",
            paramLabel = "TIME",
            defaultValue = "1h",
            description =
                    "duration of the pause, such as 90s, 45min or 1h30min; at most 24h (default: ${DEFAULT-VALUE})")
    private String duration;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "reason for the pause, shown to other operators")
    private String reason;

    PauseCommand() {
        super(Api.PAUSE, Duration.ofSeconds(30));
    }

    @Override
    Api.Pause request() {
        long millis = DurationConverter.parseOption(spec.commandLine(), "--for", duration)
                .toMillis();
        return new Api.Pause(millis, CurrentUser.name(), reason);
    }
}
