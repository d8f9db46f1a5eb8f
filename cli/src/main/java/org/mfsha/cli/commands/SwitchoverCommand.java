package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "switchover",
        description = "Transfer leadership to another node in a healthy cluster. No changelog entry is lost.")
final class SwitchoverCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Parameters(
            arity = "0..1",
            paramLabel = "TARGET",
            description = "node that becomes the leader (default: the hot standby with the "
                    + "highest log position; on a tie, the one listed first)")
    private Optional<String> target = Optional.empty();

    @Option(
            names = {"-n", "--dry-run"},
            description = "only check whether the switchover would be accepted now, and "
                    + "show the new leader and the impact on clients")
    private boolean dryRun;

    @Option(names = "--force", description = "switch over even if the target node is degraded")
    private boolean force;

    @Override
    public Integer call() throws CommandException {
        if (!dryRun) {
            agent.requireLoginAtOwnAddress();
        }
        agent.executeWithProgress(out(), Api.SWITCHOVER, new Api.Switchover(target, force, dryRun), TIMEOUT);
        if (dryRun) {
            out().println("""
                    Clients would be blocked for about a second, and no acknowledged metadata change would be lost. \
                    With MooseFS 3,
                    access to existing data would be delayed until the chunkservers have registered it. Dry run: \
                    nothing was changed.""");
        }
        return ExitStatus.OK;
    }
}
