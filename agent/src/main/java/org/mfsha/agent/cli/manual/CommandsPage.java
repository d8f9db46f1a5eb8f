package org.mfsha.agent.cli.manual;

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

/** mfsha(8). */
public final class CommandsPage {
    /** So wide that no synopsis is broken into lines. */
    private static final int WHOLE = 1_000;

    private static final Pattern EXPLAINED = Pattern.compile("  (\\S+) +(.*)");

    private CommandsPage() {}

    /**
     * Writes the page.
     *
     * @param root the command {@code mfsha}
     */
    public static String of(CommandSpec root, Edition edition) {
        Page page = new TroffPage("mfsha", 8, edition, "automatic failover of the MooseFS master")
                .section("SYNOPSIS")
                .paragraph("`mfsha` COMMAND [OPTIONS]")
                .section("DESCRIPTION")
                .paragraph(
                        "mfsha keeps a MooseFS file system served when its master is lost. An agent, `mfsha run`, runs on"
                                + " every node. The agents elect a leader, whose mfsmaster serves at a shared address. Every other"
                                + " candidate has a standby: an mfsmaster that has loaded the metadata and follows every change.");
        describe(root, page);
        return page.section("SEE ALSO")
                .paragraph("mfsha.cfg(5), mfsmaster(8), mfsmaster.cfg(5), and the guide in /usr/share/doc/mfsha/docs:"
                        + " quick-start.md, trouble.md, tasks.md, reference.md")
                .toString();
    }

    /** Adds the commands, their exit statuses and mfsha's files. */
    public static void describe(CommandSpec root, Page page) {
        page.section("COMMANDS")
                .paragraph(
                        "All of them need root. They read /etc/mfs/mfsha.cfg, or the file that `-c FILE` names. Every one"
                                + " explains itself with `--help`.");
        visible(root).forEach(command -> describeOne(command, page));
        page.subsection("For the hooks of an external elector");
        forElectors(root).forEach((name, meaning) -> page.item("mfsha " + name, meaning));
        page.section("EXIT STATUS");
        root.usageMessage().exitCodeList().forEach(page::item);
        describeFiles(page);
    }

    private static void describeFiles(Page page) {
        page.section("FILES")
                .item("/etc/mfs/mfsha.cfg", "the configuration")
                .item(
                        "/etc/mfs/mfsha.key",
                        "the cluster's key, the same on every node; who has it can speak as any node")
                .item("/etc/mfs/mfsha.d", "your hooks")
                .item(
                        "/usr/share/mfsha",
                        "hooks that come with mfsha: for MooseFS's monitor, for ucarp and for keepalived")
                .item(
                        "/var/lib/mfsha",
                        "`DATA_PATH`: everything that mfsha writes. It belongs to this node at this time: do"
                                + " not copy it to another node, and do not restore it from a backup or a snapshot")
                .item("DATA_PATH/ballot, in-sync, electorate, session", "what this node has promised to the others")
                .item("DATA_PATH/maintenance", "there while `mfsha maintenance` keeps this node from leading")
                .item(
                        "DATA_PATH/images/N",
                        "an image: metadata and changes as MooseFS's own files. The newest is in use")
                .item("DATA_PATH/journals", "the leader's second copy of the changes that its mfsmaster makes")
                .item("DATA_PATH/archive", "former metadata and all changes, for `mfsha restore`")
                .item("DATA_PATH/history.jsonl, lost", "takeovers, and the changes that were lost with them")
                .item(
                        "DATA_PATH/moosefs-config, moosefs-config-version",
                        "the MooseFS configuration that `mfsha apply` has distributed, and the latest version known to exist")
                .item("DATA_PATH/skipped-entries", "the changelog entries that this node's standby skips")
                .item("DATA_PATH/verifications.jsonl", "results of `mfsha verify`")
                .item(
                        "DATA_PATH/run",
                        "`mfsmaster-N.cfg` is the configuration that the mfsmaster of image N got,"
                                + " `mfsmaster-N.log` is what it printed");
    }

    /** What the launcher has another program do is no subcommand: only the help's last lines tell of it. */
    static Map<String, String> forElectors(CommandSpec root) {
        Map<String, String> commands = new LinkedHashMap<>();
        for (String line : root.usageMessage().footer()) {
            Matcher command = EXPLAINED.matcher(line);
            if (command.matches()) {
                commands.put(command.group(1), command.group(2));
            }
        }
        return commands;
    }

    /** The commands below one that are for people. */
    static Stream<CommandSpec> visible(CommandSpec parent) {
        return parent.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(command -> !command.usageMessage().hidden());
    }

    /** Without {@code --help}, which every command has. */
    static List<OptionSpec> options(CommandSpec command) {
        return command.options().stream()
                .filter(option -> !option.hidden() && !option.usageHelp())
                .toList();
    }

    private static void describeOne(CommandSpec command, Page page) {
        if (visible(command).findAny().isPresent()) {
            visible(command).forEach(below -> describeOne(below, page));
            return;
        }
        command.usageMessage().width(WHOLE);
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
                continue; // The same everywhere, and told once.
            }
            String names = String.join(", ", option.names());
            String value = option.arity().max() > 0 ? " " + option.paramLabel() : "";
            page.item(names + value, String.join(" ", option.description()));
        }
    }

    /** An empty line ends one. */
    private static List<String> paragraphs(String... lines) {
        return Stream.of(String.join("\n", lines).split("\n\n", -1))
                .map(paragraph ->
                        paragraph.lines().collect(Collectors.joining(" ")).strip())
                .filter(paragraph -> !paragraph.isEmpty())
                .toList();
    }
}
