package org.mfsha.cli.commands;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.util.Optional;
import java.util.Set;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.cli.undelete.ArchivedHistory;
import org.mfsha.cli.undelete.ExactArgument;
import org.mfsha.cli.undelete.ExclusiveSession;
import org.mfsha.cli.undelete.StageText;
import org.mfsha.cli.undelete.UndeleteReport;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.undelete.TreePath;
import org.mfsha.moosefs.undelete.Undelete;
import org.mfsha.moosefs.wire.RootSession;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.archive.Timestamps;
import org.mfsha.node.archive.TrialRestore;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.RejectedEntries;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "undelete",
        description = {
            "Bring a removed file or directory back, while the clients keep working. The contents come from "
                    + "MooseFS's trash, and everything else from the archive. Run it as root on any candidate.",
            "",
            "The command finds the removal by itself. It overwrites nothing, and makes nothing more accessible than "
                    + "it was. It names the entries that cannot come back, and then exits with status 1. If it is "
                    + "interrupted, run it again.",
            ""
        })
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class UndeleteCommand extends AgentCommand {
    @Parameters(
            index = "0",
            paramLabel = "PATH",
            description = "the removed entry, or a directory from which entries were removed; the path starts at the"
                    + " root of MooseFS, without the mount point")
    private String path = "";

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "restore everything that existed at this time, and has been removed or replaced since")
    private Optional<String> at = Optional.empty();

    @Option(names = "--to", paramLabel = "PATH", description = "restore under this path, whose parent must exist")
    private Optional<String> to = Optional.empty();

    @Option(names = "--dry-run", description = "only list what would be restored")
    private boolean dryRun;

    @Option(names = "--json", description = "print the result as JSON")
    private boolean json;

    private final Progress restore = new Progress();
    private final StageText stage = new StageText();

    @Override
    public Integer call() throws CommandException, ConfigException, IOException {
        TreePath source = parse(path);
        TreePath destination = to.isPresent() ? parse(to.get()) : source;
        Optional<Long> seconds = at.map(this::parseTime);
        Path dataPath = ArchiveOptions.ofNode(agent.configFile()).nodeDataPath();
        DataFormat.requireReadableNode(dataPath);
        Config config = new ConfigReader().read(agent.configFile());
        Undelete plan;
        try (ExclusiveSession exclusive = connect(config);
                ProgressBar bar = ProgressBar.start(
                        spec.commandLine(), () -> restore.format().or(stage::format))) {
            Runtime.getRuntime().addShutdownHook(Workers.unstarted("shutdown", exclusive::abandon));
            plan = plan(config, exclusive.session(), source, destination, seconds);
            if (!json) {
                new UndeleteReport(plan.removals(), plan::items, bar::println).printPlan();
            }
            if (!dryRun) {
                execute(plan, exclusive.session());
            }
        }
        var report = new UndeleteReport(plan.removals(), plan::items, out()::println);
        if (json) {
            report.printJson(dryRun);
        } else if (dryRun) {
            report.printDryRun();
        } else {
            report.printResult();
        }
        if (report.failed() > 0) {
            throw new CommandException(
                    ExitStatus.FAILED, UndeleteReport.entries(report.failed()) + " cannot come back as before");
        }
        return ExitStatus.OK;
    }

    private TreePath parse(String argument) throws IOException {
        try {
            return TreePath.parse(ExactArgument.of(argument, Files.readAllBytes(Path.of("/proc/self/cmdline"))));
        } catch (IllegalArgumentException e) {
            throw usageError(Failures.message(e));
        }
    }

    private long parseTime(String time) {
        try {
            return Timestamps.parsePast(time);
        } catch (DateTimeException e) {
            throw usageError(Failures.message(e));
        }
    }

    private static ExclusiveSession connect(Config config) throws IOException {
        var virtualIp = config.virtualIp()
                .orElseThrow(() -> new IOException("VIRTUAL_IP is not set; run this command on a candidate"));
        var self = config.cluster().self();
        var master = new InetSocketAddress(
                virtualIp.address(), config.master().ports().clients());
        String exports = SettingsFile.EXPORTS.read(config.master().cfg()).orElse("");
        try {
            return ExclusiveSession.open(
                    new Route(virtualIp.addressInSubnet(self).orElseGet(self::masterAddress), master),
                    ExportTable.parse(exports),
                    config.cluster().nodes());
        } catch (IOException e) {
            throw new IOException(
                    "cannot work with mfsmaster at " + master.getHostString() + ": " + Failures.message(e), e);
        }
    }

    private Undelete plan(
            Config config, RootSession session, TreePath source, TreePath destination, Optional<Long> seconds)
            throws CommandException {
        return CurrentHistory.read(agent, view -> {
            if (view.whyNotCurrent().isPresent()) {
                throw new IOException("this host lacks the latest changes: "
                        + view.whyNotCurrent().get());
            }
            if (view.timeline().branch().metadataId() != session.metadataId()) {
                throw new IOException("this host's archive belongs to another file system than mfsmaster serves");
            }
            try (TrialRestore trial = TrialRestore.open(config.masterFiles(), "undelete")) {
                Optional<String> obstacle = trial.obstacle(view.catalogue());
                if (obstacle.isPresent()) {
                    throw new IOException("cannot load the earlier metadata on this host: " + obstacle.get());
                }
                Set<Long> skipped =
                        RejectedEntries.in(config.local().dataPath()).skippedVersions();
                var history = new ArchivedHistory(view.timeline(), trial, skipped, restore);
                Optional<Long> version =
                        seconds.isPresent() ? Optional.of(history.versionAt(seconds.get())) : Optional.empty();
                long maxBytes =
                        Runtime.getRuntime().maxMemory() / 5 * 3; // The rest is for the search, and for garbage.
                return Undelete.plan(
                        session, history, new Undelete.Request(source, destination, version, maxBytes), stage);
            }
        });
    }

    private void execute(Undelete plan, RootSession session) throws IOException {
        try {
            plan.execute(session, stage);
        } catch (IOException e) {
            throw new IOException(
                    "interrupted: " + Failures.message(e)
                            + "\nOnly root can use the unfinished entries. Run the same command again to continue.",
                    e);
        }
    }
}
