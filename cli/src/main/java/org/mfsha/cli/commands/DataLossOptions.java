package org.mfsha.cli.commands;

import java.io.Console;
import java.io.PrintWriter;
import java.util.Optional;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Obtains the operator's confirmation for a command that loses or replaces data. */
final class DataLossOptions {
    @Option(names = "--yes", description = "do not ask for confirmation")
    private boolean yes;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /** Prints what would be lost, and fails unless {@code --yes} is given or the operator types the node's name. */
    void confirm(String preview, String node) throws CommandException {
        confirm(command, yes, preview, node);
    }

    /** Obtains the confirmation for a command that defines {@code --yes} itself. */
    static void confirm(CommandSpec command, boolean yes, String preview, String node) throws CommandException {
        PrintWriter out = command.commandLine().getOut();
        out.println(preview);
        out.flush();
        if (yes) {
            return;
        }
        Console console = Optional.ofNullable(System.console())
                .filter(Console::isTerminal)
                .orElseThrow(
                        () -> cancelled(command, "there is no terminal to ask for confirmation; use --yes to confirm"));
        String typed = console.readLine("Type %s to confirm: ", node);
        if (typed == null || !typed.strip().equals(node)) {
            throw cancelled(command, "the input was not the node's name");
        }
    }

    private static CommandException cancelled(CommandSpec command, String reason) {
        return new CommandException(ExitStatus.FAILED, command.name() + " cancelled: " + reason);
    }
}
