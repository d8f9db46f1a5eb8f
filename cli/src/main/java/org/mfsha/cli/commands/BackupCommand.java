package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ArchiveCopy;
import org.mfsha.node.archive.BackupDirectory;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.archive.TrialRestore;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.BackupStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.storage.RejectedEntries;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "backup",
        description = {
            "Write a current backup of the metadata and the settings to a directory, and verify it. Run it on any"
                    + " candidate. A later run adds only the new changes, and deletes those that exceed"
                    + " ARCHIVE_KEEP_DAYS or ARCHIVE_MAX_SIZE. `mfsha restore --from DIR` reads the backup.",
            "",
            "The exit status is 9 if the backup was written, but may lack the latest changes.",
            ""
        })
final class BackupCommand extends AgentCommand {
    @Parameters(
            paramLabel = "DIR",
            description = "a new directory, or that of an earlier backup; only root may be able to modify it and its"
                    + " parents")
    private Path directory;

    @Option(names = "--json", description = "print the output as JSON")
    private boolean json;

    private final Progress progress = new Progress();
    private final Set<String> warnings = new LinkedHashSet<>();

    /**
     * The output.
     *
     * @param current whether the backup has every change that preceded the command
     * @param restored whether mfsmaster has restored the newest version from the backup alone
     */
    record Result(
            String directory,
            long epoch,
            long version,
            boolean current,
            boolean restored,
            int filesAdded,
            long bytesAdded,
            int filesDeleted,
            List<String> warnings) {}

    @Override
    public Integer call() throws CommandException, ConfigException {
        var reader = new ConfigReader();
        MasterFiles master = reader.readMasterFiles(agent.configFile());
        long keepDays = reader.readValue(agent.configFile(), Key.ARCHIVE_KEEP_DAYS);
        long maxBytes = reader.readValue(agent.configFile(), Key.ARCHIVE_MAX_SIZE);
        String node = reader.readSelf(agent.configFile()).map(Node::name).orElse("");
        Instant start = Instant.now();
        Result result;
        try (ProgressBar _ = ProgressBar.start(spec.commandLine(), progress::format)) {
            result = CurrentHistory.read(agent, view -> {
                try (TrialRestore trial = TrialRestore.open(master, "backup");
                        BackupDirectory backup = BackupDirectory.open(directory, master.dataPath())) {
                    return write(view, backup, trial, master, keepDays, maxBytes);
                }
            });
        }
        if (result.current()) {
            record(result, node, start, master.dataPath());
        }
        out().println(json ? RecordJson.pretty(result) : describe(result));
        return result.current() ? ExitStatus.OK : ExitStatus.WARNINGS;
    }

    private Result write(
            CurrentHistory.View view,
            BackupDirectory backup,
            TrialRestore trial,
            MasterFiles master,
            long keepDays,
            long maxBytes)
            throws IOException, InterruptedException {
        Archive archive = backup.archive(view.catalogue());
        var copy = new ArchiveCopy(archive, view.catalogue(), view.timeline(), warnings::add);
        List<Path> added;
        try {
            added = copy.update(progress);
            backup.saveSettings(agent.configFile(), master.cfg());
        } catch (IOException e) { // The error for a full disk names no file.
            throw new IOException("could not update the backup in " + backup.path() + ": " + Failures.message(e), e);
        }
        long bytes = added.stream().mapToLong(FileReadTracker::size).sum();

        // From here on, only the backup is read, in the same way as on a new host.
        Catalogue written = Catalogue.ofCopy(backup.path());
        warnings.addAll(written.notes());
        Timeline timeline = written.timelineEndingAt(Optional.empty());
        var end = new Position(timeline.branch().epoch(), timeline.restorableEnd());
        if (end.isBehind(view.position())) {
            throw timeline.notRestorable("the backup is incomplete: position " + view.position());
        }
        Set<Long> skipped = RejectedEntries.in(master.dataPath()).skippedVersions();
        skipped.stream()
                .filter(version -> version >= timeline.checkpoints().getLast().first())
                .forEach(version -> warnings.add("a restore needs the option --skip-entry " + version));
        Optional<String> obstacle = trial.obstacle(view.catalogue());
        obstacle.ifPresent(
                reason -> warnings.add("the checksums are correct, but no restore was tried, because " + reason));
        if (obstacle.isEmpty()) {
            try {
                var _ = trial.restore(timeline, end.version(), skipped, progress);
            } catch (IOException e) {
                throw new IOException(
                        "the backup was written, but its newest version cannot be restored: " + Failures.message(e), e);
            }
        }
        int deleted = copy.prune(Instant.now(), keepDays, maxBytes);
        view.whyNotCurrent().ifPresent(reason -> warnings.add("the backup may lack the latest changes: " + reason));
        return new Result(
                backup.path().toString(),
                end.epoch(),
                end.version(),
                view.whyNotCurrent().isEmpty(),
                obstacle.isEmpty(),
                added.size(),
                bytes,
                deleted,
                List.copyOf(warnings));
    }

    private static void record(Result result, String node, Instant start, Path dataPath) throws CommandException {
        try {
            new BackupStatus(node, start, result.version(), result.directory()).write(dataPath);
        } catch (IOException e) {
            throw new CommandException(
                    ExitStatus.FAILED,
                    "the backup is complete, but the status will not show it: " + Failures.message(e));
        }
    }

    private static String describe(Result result) {
        List<String> lines = new ArrayList<>();
        result.warnings().forEach(warning -> lines.add("WARNING: " + warning));
        lines.add("Added " + result.filesAdded() + " files (" + ByteSize.format(result.bytesAdded()) + "), and deleted "
                + result.filesDeleted() + " old ones.");
        lines.add("The backup in " + result.directory() + " is " + (result.current() ? "current and " : "")
                + "verified, up to version " + result.version() + ".");
        return Printable.lines(String.join("\n", lines));
    }
}
