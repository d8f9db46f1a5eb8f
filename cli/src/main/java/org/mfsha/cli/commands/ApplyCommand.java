package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.Optional;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "apply",
        description = {
            "Apply this host's mfsexports.cfg, mfstopology.cfg, mfsipmap.cfg and "
                    + "mfsmaster.cfg, and the cluster-wide keys of its mfsha.cfg, to the whole cluster.",
            "",
            "Every reachable node first validates the files, and the command shows what changes on each. If any "
                    + "node reports an error or its mfsmaster warns, nothing is changed. Paths, addresses, ports and "
                    + "process settings keep their local values on each host. On the other nodes, the previous files "
                    + "are saved as FILE.old, and unapplied edits as FILE.local.N. A node that is down fetches the "
                    + "configuration when it comes back, and cannot take over until it has done so.",
            "",
            "The command names the connected mounts that new exports would lock out, or keep from writing. "
                    + "It refuses such exports unless you add --allow-outage.",
            ""
        })
final class ApplyCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Option(names = "--dry-run", description = "only validate the files and show the changes")
    private boolean dryRun;

    @Option(
            names = "--force",
            description = "with ELECTION = external, apply a change although a candidate is unreachable; that "
                    + "candidate can take over with the previous files until it has reached this node")
    private boolean force;

    @Mixin
    private OutageOption outage;

    @Override
    public Integer call() throws CommandException {
        Optional<Boolean> allowed = Optional.of(outage.isAllowed());
        out().println(agent.request(Api.APPLY, new Api.Apply(true, allowed, Optional.of(force)), TIMEOUT)
                .message());
        outage.check(agent.risks().risksOfApplying());
        out().println(
                        dryRun
                                ? "Nothing was changed"
                                : agent.request(Api.APPLY, new Api.Apply(false, allowed, Optional.of(force)), TIMEOUT)
                                        .message());
        return ExitStatus.OK;
    }
}
