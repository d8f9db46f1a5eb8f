package org.mfsha.cli.commands;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.status.ProgramVersion;
import org.mfsha.node.workers.Failures;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The top-level {@code mfsha} command. Dispatches to the subcommands and maps their failures to exit statuses. */
@Command(
        name = "mfsha",
        mixinStandardHelpOptions = false,
        synopsisSubcommandLabel = "COMMAND",
        description = {"Automatic master failover for MooseFS.", ""},
        commandListHeading = "",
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
            "9:doctor: warnings; backup, restore: the latest changes may be missing",
            "10:doctor only: critical problems were found",
            "11:run only: this release cannot read the format of DATA_PATH"
        },
        // These are not subcommands: bin/mfsha passes them to a native program (native/hook-client) that needs no JVM.
        footer = {
            "",
            "Commands for ucarp or keepalived hooks (ELECTION = external):",
            "  promote         become the leader; call when this host gets the virtual IP",
            "  demote          stop being the leader; call when it loses the virtual IP",
            "  external-check  fail if the virtual IP should move to another host",
            "",
            "Run mfsha help COMMAND for details about a command."
        })
public final class Cli {
    @SuppressWarnings("UnusedVariable") // picocli sets and reads it
    @CommandLine.Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = CommandLine.ScopeType.INHERIT,
            description = "show this help")
    private boolean help;

    @SuppressWarnings("UnusedVariable") // picocli sets and reads it
    @CommandLine.Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "print the version")
    private boolean version;

    private Cli() {}

    /**
     * Runs the command given by the arguments.
     *
     * @param daemon runs the agent for {@code mfsha run}, and returns its exit status
     * @return the exit status, see {@link ExitStatus}
     */
    public static int run(ToIntFunction<Config> daemon, PrintWriter out, PrintWriter err, String... arguments) {
        if (arguments.length > 0 && arguments[0].equals("help")) {
            return run(
                    daemon,
                    out,
                    err,
                    Stream.concat(Stream.of(arguments).skip(1), Stream.of("--help"))
                            .toArray(String[]::new));
        }
        List<Object> commands = commands(daemon);
        List<Object> selected = commands.stream()
                .filter(command -> arguments.length > 0 && name(command).equals(arguments[0]))
                .toList();
        // Register only the requested subcommand, because building picocli's model of all of them slows down startup.
        CommandLine commandLine = commandLine(selected.isEmpty() ? commands : selected)
                .setExpandAtFiles(false) // The name of a file can start with @.
                .registerConverter(Path.class, Cli::toPath)
                .setOut(out)
                .setErr(err)
                .setExecutionExceptionHandler((e, command, _) -> reportFailure(e, command));
        commandLine
                .getHelpSectionMap()
                .put(CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST, _ -> commandList(daemon));
        commandLine.getCommandSpec().version(versionText());
        int status = commandLine.execute(arguments);
        out.flush();
        err.flush();
        return status;
    }

    /** Java has replaced each invalid byte with U+FFFD, so the path would name another file. */
    private static Path toPath(String argument) {
        if (argument.contains("\ufffd")) {
            throw new CommandLine.TypeConversionException("the path is not valid UTF-8");
        }
        return Path.of(argument);
    }

    static String versionText() {
        return "mfsha " + ProgramVersion.get() + ", Java " + Runtime.version();
    }

    private static String name(Object command) {
        return command.getClass().getAnnotation(Command.class).name();
    }

    /** Returns the command line model with all subcommands registered, for generating the manual pages. */
    public static CommandLine withAllCommands(ToIntFunction<Config> daemon) {
        return commandLine(commands(daemon));
    }

    private static CommandLine commandLine(List<Object> commands) {
        CommandLine commandLine = new CommandLine(new Cli());
        commands.forEach(commandLine::addSubcommand);
        return commandLine;
    }

    /** A command with its heading and summary in the top-level help. */
    private record Entry(String group, Object command, String summary) {}

    private static List<Entry> entries(ToIntFunction<Config> daemon) {
        return List.of(
                new Entry("Setup", new InitCommand(), "set up a new cluster"),
                new Entry("Setup", new InviteCommand(), "print a token with which another host joins"),
                new Entry("Setup", new JoinCommand(), "set up a node from a join token"),
                new Entry("Setup", new RunCommand(daemon), "run the agent"),
                new Entry("Setup", new AdoptCommand(), "take over from a running mfsmaster"),
                new Entry("Setup", new TestFailoverCommand(), "kill the leader's mfsmaster, and measure the wait"),
                new Entry("Setup", new LeaveCommand(), "remove this node, or return to plain MooseFS"),
                new Entry("Monitoring", new StatusCommand(), "show the leader, the nodes and all problems"),
                new Entry("Monitoring", new DoctorCommand(), "check this host and the cluster"),
                new Entry("Monitoring", new HistoryCommand(), "list the takeovers"),
                new Entry("Monitoring", new PathsCommand(), "show the paths of the inodes in a message"),
                new Entry("Monitoring", new VerifyCommand(), "compare a standby's metadata with the leader's"),
                new Entry("Monitoring", new SupportBundleCommand(), "collect information for a bug report"),
                new Entry("Maintenance", new BackupCommand(), "write a current, verified backup of the metadata"),
                new Entry("Maintenance", new SwitchoverCommand(), "move the master to another node"),
                new Entry("Maintenance", new StepDownCommand(), "prepare this node for a restart"),
                new Entry("Maintenance", new ShutdownCommand(), "stop the file system before a power-off"),
                new Entry("Maintenance", new MaintenanceCommand(), "keep a node from becoming the leader"),
                new Entry("Maintenance", new PauseCommand(), "disable automatic failover for a time"),
                new Entry("Maintenance", new ResumeCommand(), "enable automatic failover again"),
                new Entry("Maintenance", new MemberCommand(), "add, remove or prefer nodes"),
                new Entry("Maintenance", new ApplyCommand(), "distribute this node's configuration"),
                new Entry("Maintenance", new SetCommand(), "change a key of mfsha.cfg on all nodes"),
                new Entry("Maintenance", new ReloadCommand(), "reload this node's mfsha.cfg"),
                new Entry("Maintenance", new KeygenCommand(), "create a cluster key"),
                new Entry("Maintenance", new RotateKeyCommand(), "replace the cluster key"),
                new Entry("Recovery", new EvictCommand(), "release the file locks of a host that is off"),
                new Entry("Recovery", new UndeleteCommand(), "bring a removed file or directory back"),
                new Entry("Recovery", new ArchiveCommand(), "list or verify the archived metadata"),
                new Entry("Recovery", new RestoreCommand(), "write earlier metadata to a directory"),
                new Entry("Recovery", new RollbackCommand(), "return the file system to an earlier time"),
                new Entry("Recovery", new ReinitCommand(), "rebuild this node's replica"),
                new Entry("Recovery", new SkipEntryCommand(), "skip a changelog entry that cannot be replayed"),
                new Entry("Recovery", new FailoverCommand(), "take over although changes will be lost"),
                new Entry("Recovery", new ForceNewClusterCommand(), "continue after the quorum is lost"));
    }

    private static List<Object> commands(ToIntFunction<Config> daemon) {
        return Stream.concat(
                        entries(daemon).stream().map(Entry::command),
                        Stream.of(new WarmUpCommand(), new SetupSessionCommand()))
                .toList();
    }

    private static String commandList(ToIntFunction<Config> daemon) {
        var text = new StringBuilder();
        String group = "";
        for (Entry entry : entries(daemon)) {
            if (!entry.group().equals(group)) {
                group = entry.group();
                text.append('\n').append(group).append(":\n");
            }
            text.append("  %-18s %s\n".formatted(name(entry.command()), entry.summary()));
        }
        return text.toString();
    }

    /** Prints an expected failure as a message, and any other with its stack trace. Returns the exit status. */
    private static int reportFailure(Exception e, CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        if (e instanceof RuntimeException) {
            e.printStackTrace(command.getErr());
            command.getErr().println(name + ": internal error; please report the stack trace above as a bug");
        } else {
            for (String line : Failures.message(e).lines().toList()) {
                // An indented line continues the previous one, and may be a command that the operator will copy.
                command.getErr().println((line.startsWith("  ") ? "" : name + ": ") + Printable.lines(line));
            }
        }
        return switch (e) {
            case CommandException failure -> failure.exitStatus();
            case ConfigException _, KeyException _ -> ExitStatus.CONFIGURATION;
            default -> ExitStatus.FAILED;
        };
    }
}
