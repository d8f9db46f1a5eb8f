package org.mfsha.agent.cli;

import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.status.ProgramVersion;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(name = "version", description = "Print the mfsha and Java versions.")
final class VersionCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        spec.commandLine().getOut().println(text());
        spec.commandLine().getOut().flush();
        return ExitStatus.OK;
    }

    static String text() {
        return "mfsha " + ProgramVersion.get() + ", Java " + Runtime.version();
    }
}
