package org.mfsha.cli.commands;

import java.io.IOException;
import java.util.List;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "verify",
        description = "Check the integrity of every file in the archive. The exit status is 8 if any file is corrupt.")
final class ArchiveVerifyCommand extends BaseCommand {
    @Mixin
    private ArchiveOptions archiveOptions;

    @Override
    public Integer call() throws CommandException {
        return archiveOptions.withCatalogue(this::verify);
    }

    private int verify(Catalogue catalogue) throws IOException {
        List<Segment> files = catalogue.archived();
        if (files.isEmpty() && catalogue.notes().isEmpty()) {
            throw new IOException("nothing was checked, because the archive has no files");
        }
        var progress = new Progress();
        try (ProgressBar progressBar = ProgressBar.start(spec.commandLine(), progress::format)) {
            progress.start(
                    "reading",
                    FileReadTracker.byThisProcess(
                            files.stream().map(Segment::file).toList()));
            int corrupt = catalogue.notes().size();
            catalogue.notes().forEach(each -> progressBar.println("CORRUPT: " + each));
            for (Segment each : files) {
                try {
                    each.check();
                } catch (Segment.CorruptSegmentException e) {
                    corrupt++;
                    progressBar.println("CORRUPT: " + e.getMessage());
                }
            }
            progressBar.println(files.size() + " files checked, " + corrupt + " corrupt");
            return corrupt == 0 ? ExitStatus.OK : ExitStatus.CORRUPT;
        }
    }
}
