package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.file.Path;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Restorer;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.control.ExitStatus;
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

    @Override
    public Integer call() throws CommandException {
        MasterFiles master = archiveOptions.masterFiles();
        return archiveOptions.withCatalogue(catalogue -> restore(catalogue, master));
    }

    private int restore(Catalogue catalogue, MasterFiles master) throws IOException, InterruptedException {
        catalogue.notes().forEach(note -> spec.commandLine().getErr().println("mfsha restore: note: " + note));
        spec.commandLine().getErr().flush();
        var progress = new Progress();
        try (ProgressBar progressBar = ProgressBar.start(spec.commandLine(), progress::format)) {
            Timeline timeline = epochOption.timelineOf(catalogue);
            printNextSteps(
                    new Restorer(master, progressBar::println, progress)
                            .skipping(options.skipped())
                            .restore(timeline, options.target(progressBar::println), into),
                    progressBar);
        }
        return ExitStatus.OK;
    }

    private static void printNextSteps(MetadataFile restored, ProgressBar progressBar) {
        progressBar.println("""

                Restored and verified %s, version %s.
                The restored metadata is not in use. To return the cluster to this state, use `mfsha \
                rollback`.""".formatted(restored.path(), restored.version()));
    }
}
