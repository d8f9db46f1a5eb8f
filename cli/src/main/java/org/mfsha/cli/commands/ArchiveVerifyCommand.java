package org.mfsha.cli.commands;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.storage.progress.FileReadTracker;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        description = "Check the integrity of every file in the archive. The exit status is 8 if any file is corrupt.")
final class ArchiveVerifyCommand extends BaseCommand {
    @Mixin
    private ArchiveOptions archiveOptions;

    @Option(names = "--json", description = "print the number `checked` and the messages in `corrupt` as JSON")
    private boolean json;

    private record Result(int checked, List<String> corrupt) {}

    @Override
    public Integer call() throws CommandException {
        return archiveOptions.withCatalogue(this::verify);
    }

    private int verify(Catalogue catalogue) throws IOException {
        List<Segment> files = catalogue.archived();
        if (files.isEmpty() && catalogue.notes().isEmpty()) {
            throw new IOException("nothing was checked, because the archive has no files");
        }
        List<String> corrupt = new ArrayList<>();
        var progress = new Progress();
        try (ProgressBar progressBar = ProgressBar.start(spec.commandLine(), progress::format)) {
            progress.start(
                    "reading",
                    FileReadTracker.byThisProcess(
                            files.stream().map(Segment::file).toList()));
            Consumer<String> report = json
                    ? corrupt::add
                    : message -> {
                        corrupt.add(message);
                        progressBar.println("CORRUPT: " + message);
                    };
            catalogue.notes().forEach(report);
            for (Segment each : files) {
                try {
                    each.check();
                } catch (Segment.CorruptSegmentException e) {
                    report.accept(Failures.message(e));
                }
            }
        }
        String summary = files.size() + " files checked, " + corrupt.size() + " corrupt";
        out().println(json ? RecordJson.pretty(new Result(files.size(), corrupt)) : summary);
        return corrupt.isEmpty() ? ExitStatus.OK : ExitStatus.CORRUPT;
    }
}
