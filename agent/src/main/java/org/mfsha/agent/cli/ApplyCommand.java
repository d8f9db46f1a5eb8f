package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "apply",
        description = {
            "Apply this host's mfsexports.cfg, mfstopology.cfg, mfsipmap.cfg and "
                    + "mfsmaster.cfg, and the cluster-wide keys of its mfsha.cfg, to the whole cluster.",
            "",
            "Every reachable node first validates the files, and the command shows what changes on each. "
                    + "If any node reports an error or its mfsmaster warns, nothing is changed. Paths, addresses, "
                    + "ports and process settings keep their local values on each host. On the other nodes, the "
                    + "previous files are saved as FILE.old. A node that is down fetches the configuration when it "
                    + "comes back, and cannot take over until it has done so.",
            ""
        })
final class ApplyCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Option(names = "--dry-run", description = "only validate the files and show the changes")
    private boolean dryRun;

    @Mixin
    private AgentOptions agent;

    @Mixin
    private OutageOption outage;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        PrintWriter out = spec.commandLine().getOut();
        out.println(agent.request(Api.APPLY, new Api.Apply(true), TIMEOUT));
        out.flush();
        outage.check(agent.risks().risksOfApplying());
        out.println(dryRun ? "Nothing was changed" : agent.request(Api.APPLY, new Api.Apply(false), TIMEOUT));
        out.flush();
        return ExitStatus.OK;
    }
}
