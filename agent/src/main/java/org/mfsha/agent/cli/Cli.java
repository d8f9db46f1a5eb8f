package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.util.List;
import org.mfsha.agent.workers.Failures;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The top-level {@code mfsha} command. Dispatches to the subcommands and maps their failures to exit statuses. */
@Command(
        name = "mfsha",
        mixinStandardHelpOptions = false,
        synopsisSubcommandLabel = "COMMAND",
        description = {"Automatic master failover for MooseFS.", ""},
        commandListHeading = "Commands:%n",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:success",
            "1:the command failed",
            "2:invalid options or arguments",
            "3:the agent on this host is not reachable",
            "4:invalid configuration file or key file",
            "5:status only: the cluster has no leader",
            "6:verify only: the replica differs from the leader's metadata",
            "7:verify only: no comparison was possible at this time",
            "8:archive verify only: an archived file is corrupt",
            "9:doctor only: warnings were found",
            "10:doctor only: critical problems were found"
        },
        // These are not subcommands: bin/mfsha passes them to a native program (guard/hook-client) that needs no JVM.
        footer = {
            "",
            "Commands for ucarp or keepalived hooks (ELECTION = external):",
            "  promote         become the leader; call when this host gets the virtual IP",
            "  demote          stop being the leader; call when it loses the virtual IP",
            "  external-check  fail if the virtual IP should move to another host",
            "",
            "Run mfsha COMMAND --help for details about a command."
        })
public final class Cli {
    @SuppressWarnings("UnusedVariable") // picocli sets and reads it
    @CommandLine.Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = CommandLine.ScopeType.INHERIT,
            description = "show this help")
    private boolean help;

    private Cli() {}

    /**
     * Runs the command given by the arguments.
     *
     * @return the exit status, see {@link ExitStatus}
     */
    public static int run(Daemon daemon, PrintWriter out, PrintWriter err, String... arguments) {
        List<Object> commands = commands(daemon);
        List<Object> selected = commands.stream()
                .filter(command -> arguments.length > 0 && name(command).equals(arguments[0]))
                .toList();
        // Register only the requested subcommand, because building picocli's model of all of them slows down startup.
        CommandLine commandLine = commandLine(selected.isEmpty() ? commands : selected)
                .setOut(out)
                .setErr(err)
                .setExecutionExceptionHandler((e, command, _) -> reportFailure(e, command));
        return commandLine.execute(arguments);
    }

    private static String name(Object command) {
        return command.getClass().getAnnotation(Command.class).name();
    }

    /** Returns the command line model with all subcommands registered, for generating the manual pages. */
    public static CommandLine withAllCommands(Daemon daemon) {
        return commandLine(commands(daemon));
    }

    private static CommandLine commandLine(List<Object> commands) {
        CommandLine commandLine = new CommandLine(new Cli());
        commands.forEach(commandLine::addSubcommand);
        return commandLine;
    }

    private static List<Object> commands(Daemon daemon) {
        return List.of(
                new InitCommand(),
                new InviteCommand(),
                new JoinCommand(),
                new DoctorCommand(),
                new SupportBundleCommand(),
                new ApplyCommand(),
                new RunCommand(daemon),
                new StatusCommand(),
                new AdoptCommand(),
                new SwitchoverCommand(),
                new StepDownCommand(),
                new FailoverCommand(),
                new ForceNewClusterCommand(),
                new SkipEntryCommand(),
                new MaintenanceCommand(),
                new MemberCommand(),
                new PauseCommand(),
                new ResumeCommand(),
                new ReloadCommand(),
                new HistoryCommand(),
                new VerifyCommand(),
                new ArchiveCommand(),
                new RestoreCommand(),
                new RollbackCommand(),
                new ReinitCommand(),
                new LeaveCommand(),
                new KeygenCommand(),
                new RotateKeyCommand(),
                new VersionCommand(),
                new WarmUpCommand(daemon));
    }

    private static int reportFailure(Exception e, CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        if (e instanceof CommandException failure) {
            Failures.message(e).lines().forEach(text -> command.getErr().println(name + ": " + text));
            command.getErr().flush();
            return failure.exitStatus();
        }
        e.printStackTrace(command.getErr());
        command.getErr().println(name + ": internal error; please report the stack trace above as a bug");
        command.getErr().flush();
        return ExitStatus.FAILED;
    }
}
