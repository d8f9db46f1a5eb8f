package org.mfsha.agent.cli;

import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(name = "version", description = "Print the mfsha and Java versions.")
final class VersionCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        spec.commandLine().getOut().println("mfsha " + version() + ", Java " + Runtime.version());
        spec.commandLine().getOut().flush();
        return ExitStatus.OK;
    }

    /** Returns the version from the JAR manifest, or {@code development} if the classes were not loaded from a JAR. */
    static String version() {
        return Optional.ofNullable(VersionCommand.class.getPackage().getImplementationVersion())
                .orElse("development");
    }
}
