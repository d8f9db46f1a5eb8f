package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "switchover",
        description = "Let another node lead, while everything works. No changelog entry is lost.")
final class SwitchoverCommand implements Callable<Integer> {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Mixin
    private Asking asking;

    @Parameters(
            arity = "0..1",
            paramLabel = "TARGET",
            description = "the node that shall lead (default: the hot standby that has most, of equals the first)")
    private Optional<String> target = Optional.empty();

    @Option(
            names = {"-n", "--dry-run"},
            description = "only say whether it would be accepted now, who would lead, and what clients would notice")
    private boolean dryRun;

    @Option(names = "--force", description = "switch over even if the successor is degraded")
    private boolean force;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        Map<String, Object> arguments = new HashMap<>();
        target.ifPresent(name -> arguments.put("target", name));
        if (force) {
            arguments.put("force", true);
        }
        if (dryRun) {
            arguments.put("dryRun", true);
        }
        PrintWriter out = spec.commandLine().getOut();
        asking.orderInSteps(out, "switchover", arguments, LIMIT);
        if (dryRun) {
            out.println("""
                    Clients would wait for about a second, and no acknowledged metadata change would be lost. With MooseFS 3,
                    access to existing data would wait until the chunkservers have registered it. Nothing was done.""");
        }
        out.flush();
        return ExitStatus.OK;
    }
}
