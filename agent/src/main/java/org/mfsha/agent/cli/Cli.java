package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The command {@code mfsha}. */
@Command(
        name = "mfsha",
        mixinStandardHelpOptions = false,
        synopsisSubcommandLabel = "COMMAND",
        description = {"Automatic master failover for MooseFS.", ""},
        commandListHeading = "Commands:%n",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:done",
            "1:the command was understood and failed",
            "2:wrong options or arguments",
            "3:no agent answers on this host",
            "4:the configuration or the key file is wrong",
            "5:status only: the cluster has no leader",
            "6:verify only: the image differs from the leader's metadata",
            "7:verify only: nothing could be compared now",
            "8:archive verify only: a file is damaged",
            "9:doctor only: something should be corrected",
            "10:doctor only: something critical was found"
        },
        // These are not here: bin/mfsha has a program without a JVM do them (guard/ask).
        footer = {
            "",
            "For the hooks of ucarp, keepalived or Pacemaker (ELECTION = external):",
            "  promote        the shared address is here: become master",
            "  demote         the shared address goes away: stop being master",
            "  elector-check  fail when the shared address should go to another machine",
            "",
            "mfsha COMMAND --help tells more about one command."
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
     * Runs one command.
     *
     * @return its exit status, see {@link ExitStatus}
     */
    public static int run(Daemon daemon, PrintWriter out, PrintWriter err, String... arguments) {
        List<Object> commands = commands(daemon);
        List<Object> asked = commands.stream()
                .filter(command -> arguments.length > 0 && name(command).equals(arguments[0]))
                .toList();
        // Whoever names a command does not wait until picocli knows all the others.
        CommandLine line = line(asked.isEmpty() ? commands : asked)
                .setOut(out)
                .setErr(err)
                .setExecutionExceptionHandler((e, command, _) -> report(e, command));
        return line.execute(arguments);
    }

    private static String name(Object command) {
        return command.getClass().getAnnotation(Command.class).name();
    }

    /** With all that it can do. */
    static CommandLine whole(Daemon daemon) {
        return line(commands(daemon));
    }

    private static CommandLine line(List<Object> commands) {
        CommandLine line = new CommandLine(new Cli());
        commands.forEach(line::addSubcommand);
        return line;
    }

    private static List<Object> commands(Daemon daemon) {
        return List.of(
                new InitCommand(),
                new InviteCommand(),
                new JoinCommand(),
                new DoctorCommand(),
                new ApplyCommand(),
                new RunCommand(daemon),
                new StatusCommand(),
                new AdoptCommand(),
                new SwitchoverCommand(),
                new StepDownCommand(),
                new FailoverCommand(),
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
                new KeygenCommand(),
                new VersionCommand(),
                new WarmUpCommand(daemon),
                new ManualCommand(() -> whole(daemon)));
    }

    private static int report(Exception e, CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        if (e instanceof CommandException failure) {
            e.getMessage().lines().forEach(text -> command.getErr().println(name + ": " + text));
            command.getErr().flush();
            return failure.exitStatus();
        }
        e.printStackTrace(command.getErr());
        command.getErr().println(name + ": mfsha's own fault, please report the lines above");
        command.getErr().flush();
        return ExitStatus.FAILED;
    }
}
