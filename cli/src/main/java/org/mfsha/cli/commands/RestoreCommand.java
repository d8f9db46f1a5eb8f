package org.mfsha.cli.commands;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Restorer;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.storage.progress.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "restore",
        description = {
            "Restore the metadata as of an earlier time or version into an empty directory. "
                    + "The running cluster is not modified. Does not require a running agent.",
            "",
            "The version is the number after the colon in the Position column of `mfsha status`. A "
                    + "time includes all changelog entries of that second, and can be written as 2026-11-25 "
                    + "14:03:05 (local time), 2026-11-25T14:03:05Z or 2026-11-25T14:03:05+01:00.",
            "",
            "The result reserves the inode numbers that the archive knows, and a million more. If "
                    + "more files were created, or if the version is older than INODE_REUSE_DELAY (one day), "
                    + "unmount all clients before you use it: they could overwrite other files.",
            "",
            "With --latest, the exit status is 9 if a missing or corrupt file has left only an earlier version.",
            ""
        })
final class RestoreCommand extends BaseCommand {
    @Mixin
    private RestoreOptions options;

    @Mixin
    private ArchiveOptions archiveOptions;

    @Mixin
    private EpochOption epochOption;

    @Option(
            names = "--into",
            required = true,
            paramLabel = "DIR",
            description = "output directory, which must be empty or not exist; only root may be able to modify it and"
                    + " its parents")
    private Path into;

    @Option(names = "--json", description = "print `file`, `version` and `incomplete` as JSON")
    private boolean json;

    /** @param incomplete whether the latest version was requested, but damage has left only an earlier one */
    private record Result(String file, long version, boolean incomplete) {}

    @Override
    public Integer call() throws CommandException {
        MasterFiles master = archiveOptions.masterFiles();
        Result result = archiveOptions.withCatalogue(catalogue -> restore(catalogue, master));
        out().println(json ? RecordJson.pretty(result) : Printable.lines(describe(result)));
        return result.incomplete() ? ExitStatus.WARNINGS : ExitStatus.OK;
    }

    private Result restore(Catalogue catalogue, MasterFiles master) throws IOException, InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        catalogue.notes().forEach(note -> err.println("mfsha restore: note: " + note));
        var progress = new Progress();
        try (ProgressBar progressBar = ProgressBar.start(spec.commandLine(), progress::format)) {
            Consumer<String> output = json ? line -> err.println(Printable.lines(line)) : progressBar::println;
            Timeline timeline = epochOption.timelineOf(catalogue);
            MetadataFile restored = new Restorer(master, output, progress)
                    .skipping(options.skipped())
                    .restore(timeline, options.target(output), into);
            long version = restored.version();
            return new Result(restored.path().toString(), version, options.wantsLatest() && version < timeline.end());
        }
    }

    private static String describe(Result result) {
        return """

                Restored and verified %s, version %s.
                The restored metadata is not in use. To return the cluster to this state, use `mfsha \
                rollback`.""".formatted(result.file(), result.version())
                + (result.incomplete() ? "\nWARNING: later changes are missing, because the source is damaged." : "");
    }
}
