package org.mfsha.cli.manual;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Generates the manual page mfsha(8) from picocli's command model. */
public final class CommandsPage {
    /** A usage width large enough to keep every synopsis on one line. */
    private static final int UNWRAPPED_WIDTH = 1_000;

    private static final Pattern FOOTER_COMMAND = Pattern.compile("  (\\S+) +(.*)");

    private CommandsPage() {}

    /**
     * Returns the page in troff format.
     *
     * @param root the top-level {@code mfsha} command
     */
    public static String render(CommandSpec root, ManFooter footer) {
        Page page = new TroffPage("mfsha", 8, footer, "automatic failover of the MooseFS master")
                .section("SYNOPSIS")
                .paragraph("`mfsha` COMMAND [OPTIONS]")
                .section("DESCRIPTION")
                .paragraph("mfsha keeps a MooseFS file system available when its master fails. An agent "
                        + "(`mfsha run`) runs on every node. The agents elect a leader, whose mfsmaster "
                        + "serves clients at a virtual IP. Every other candidate (a node that can run "
                        + "mfsmaster) runs a hot standby: an mfsmaster that has loaded the metadata and "
                        + "continuously replays the leader's changelog.");
        describe(root, page);
        return page.section("SEE ALSO")
                .paragraph("mfsha.cfg(5), mfsmaster(8), mfsmaster.cfg(5), and the "
                        + "documentation in /usr/share/doc/mfsha, whose README.md lists all pages")
                .toString();
    }

    /** Appends the sections on commands, exit statuses and files to the page. */
    public static void describe(CommandSpec root, Page page) {
        page.section("COMMANDS")
                .paragraph("All commands must be run as root. They read /etc/mfs/mfsha.cfg, or the "
                        + "file given with `-c FILE`. Every command accepts `--help`.");
        visibleSubcommands(root).forEach(command -> describeCommand(command, page));
        page.subsection("Commands for the hooks of an external failover manager");
        externalElectionCommands(root).forEach((name, description) -> page.item("mfsha " + name, description));
        page.section("EXIT STATUS");
        root.usageMessage().exitCodeList().forEach(page::item);
        describeFiles(page);
    }

    private static void describeFiles(Page page) {
        page.section("FILES")
                .item("/etc/mfs/mfsha.cfg", "configuration file")
                .item(
                        "/etc/mfs/mfsha.key",
                        "cluster key, identical on every node; anyone who has it can impersonate any node")
                .item("/etc/mfs/mfsha.d", "hooks installed by the operator")
                .item(
                        "/usr/share/mfsha",
                        "hooks shipped with mfsha, for the MooseFS web monitor, ucarp and "
                                + "keepalived, the Ansible role, Prometheus alerts and a Grafana dashboard")
                .item(
                        "/var/lib/mfsha",
                        "`DATA_PATH`, which contains all state that mfsha writes; it is valid only for "
                                + "this node and only in its current state, so do not copy it to another node or "
                                + "restore it from a backup or snapshot")
                .item("DATA_PATH/format", "the format number of the stored data; 1 if the file is missing")
                .item(
                        "DATA_PATH/voter-state, in-sync, election-settings, session, peer-sessions, last-boot, "
                                + "acknowledged",
                        "persistent election state, including the promises that this node has made to other nodes")
                .item(
                        "DATA_PATH/local-mounts",
                        "the sessions of this host's mounts, which are removed after its next boot")
                .item("DATA_PATH/evicted-sessions", "the removed sessions, whose mounts are refused if they return")
                .item("DATA_PATH/last-backup", "the time and the directory of this node's last `mfsha backup`")
                .item("DATA_PATH/metaloggers", "the metaloggers' connections, which the next leader resets")
                .item("DATA_PATH/last-served", "when a leader last served, which shortens the recovery after a restart")
                .item("DATA_PATH/final-position", "the end of the changelog when the agent last stopped as the leader")
                .item("DATA_PATH/final-drain", "the evidence of the last planned stop of a leader")
                .item("/etc/mfs/mfsha.awaiting-adoption", "lets a plain mfsmaster start until `mfsha adopt`")
                .item("DATA_PATH/setup-changes", "the changes of the setup that `mfsha leave` undoes")
                .item("DATA_PATH/import-permit", "exists from `mfsha init` until the cluster has had a leader")
                .item(
                        "DATA_PATH/dissolved, last-leader",
                        "exist after `mfsha leave --master` has dissolved the cluster: the first on the other nodes,"
                                + " and the second on the node that runs it")
                .item("DATA_PATH/left-TIME", "the former content of `DATA_PATH`, archived by `mfsha leave`")
                .item("DATA_PATH/maintenance", "exists while this node is in maintenance mode (`mfsha maintenance`)")
                .item(
                        "DATA_PATH/replicas/N",
                        "a replica directory, with a metadata checkpoint and "
                                + "changelog in MooseFS format; the newest one is in use")
                .item(
                        "DATA_PATH/leader-log",
                        "leader log, the leader's second copy of the changelog that its mfsmaster writes")
                .item(
                        "DATA_PATH/archive",
                        "archived metadata checkpoints and all changelog entries, used by `mfsha restore`")
                .item(
                        "DATA_PATH/history.jsonl, history-totals",
                        "up to 1,000 takeovers in at most 4 MiB, and the number of the earlier ones")
                .item(
                        "DATA_PATH/lost",
                        "the changes lost or discarded in each takeover, which only the operator deletes")
                .item(
                        "DATA_PATH/acknowledged-losses",
                        "the losses that `mfsha history --acknowledge` has removed from the problems")
                .item(
                        "DATA_PATH/moosefs-config, moosefs-config-version, settings-version",
                        "the MooseFS configuration of the cluster, the latest configuration "
                                + "version known to exist, and the one last written to mfsha.cfg")
                .item("DATA_PATH/export-accounts", "the last known IDs of the users and groups in the exports")
                .item(
                        "DATA_PATH/skipped-entries",
                        "changelog entries that this node's standby skips (`mfsha skip-entry`)")
                .item("DATA_PATH/stats.mfs", "the data of MooseFS's charts, as last saved by a serving mfsmaster")
                .item("DATA_PATH/suspect-copies", "chunk copies that may have lost writes in a power failure")
                .item("DATA_PATH/verifications.jsonl", "results of `mfsha verify`")
                .item(
                        "DATA_PATH/run",
                        "configuration (`mfsmaster-N.cfg`) and output "
                                + "(`mfsmaster-N.log`) of the mfsmaster that runs on replica N");
    }

    /**
     * Returns the commands for external failover managers, mapped to their descriptions. They are parsed from the help
     * footer, because the launcher passes them to another program and picocli has no subcommands for them.
     */
    static Map<String, String> externalElectionCommands(CommandSpec root) {
        Map<String, String> commands = new LinkedHashMap<>();
        for (String line : root.usageMessage().footer()) {
            Matcher command = FOOTER_COMMAND.matcher(line);
            if (command.matches()) {
                commands.put(command.group(1), command.group(2));
            }
        }
        return commands;
    }

    /** Returns the subcommands that are not hidden. */
    static Stream<CommandSpec> visibleSubcommands(CommandSpec parent) {
        return parent.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(command -> !command.usageMessage().hidden());
    }

    /** Returns the visible options of a command, except {@code --help}, which every command has. */
    static List<OptionSpec> options(CommandSpec command) {
        return command.options().stream()
                .filter(option -> !option.hidden() && !option.usageHelp())
                .toList();
    }

    private static void describeCommand(CommandSpec command, Page page) {
        if (visibleSubcommands(command).findAny().isPresent()) {
            visibleSubcommands(command).forEach(subcommand -> describeCommand(subcommand, page));
            return;
        }
        command.usageMessage().width(UNWRAPPED_WIDTH);
        String synopsis = new Help(command, Help.defaultColorScheme(Help.Ansi.OFF))
                .synopsis(0)
                .replace(" [-h]", "")
                .replace("[-h", "[-")
                .replace(" [-c=FILE]", "")
                .replaceAll("\\s+", " ")
                .strip();
        page.subsection(command.qualifiedName());
        if (!synopsis.equals(command.qualifiedName())) {
            page.paragraph("`" + synopsis + "`");
        }
        paragraphs(command.usageMessage().description()).forEach(page::paragraph);
        for (PositionalParamSpec parameter : command.positionalParameters()) {
            page.item(parameter.paramLabel(), String.join(" ", parameter.description()));
        }
        for (OptionSpec option : options(command)) {
            if (option.longestName().equals("--config")) {
                continue; // Common to all commands and documented once.
            }
            String names = String.join(", ", option.names());
            String value = option.arity().max() > 0 ? " " + option.paramLabel() : "";
            page.item(names + value, String.join(" ", option.description()));
        }
    }

    /** Joins the lines into paragraphs, which are separated by empty lines. */
    private static List<String> paragraphs(String... lines) {
        return Stream.of(String.join("\n", lines).split("\n\n", -1))
                .map(paragraph ->
                        paragraph.lines().collect(Collectors.joining(" ")).strip())
                .filter(paragraph -> !paragraph.isEmpty())
                .toList();
    }
}
