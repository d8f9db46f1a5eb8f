package org.mfsha.cli.commands;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.cli.text.TextTable;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.archive.Timestamps;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.storage.progress.FileReadTracker;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "list", description = "List the versions and times that can be restored, and all files in the archive.")
final class ArchiveListCommand extends BaseCommand {
    @Mixin
    private ArchiveOptions archiveOptions;

    @Mixin
    private EpochOption epochOption;

    @Option(names = "--json", description = "print the output as JSON")
    private boolean json;

    @Override
    public Integer call() throws CommandException {
        return archiveOptions.withCatalogue(this::list);
    }

    private int list(Catalogue catalogue) throws IOException {
        Timeline timeline = epochOption.timelineOf(catalogue);
        PrintWriter out = out();
        if (json) {
            out.println(RecordJson.pretty(toJson(catalogue, timeline)));
        } else {
            print(catalogue, timeline, out);
        }
        return ExitStatus.OK;
    }

    private static void print(Catalogue catalogue, Timeline timeline, PrintWriter out) {
        var ranges = new TextTable("Versions", "From", "To");
        for (Timeline.RestorableRange each : timeline.restorableRanges()) {
            ranges.add(
                    each.first() + " to " + each.last(), Timestamps.format(each.from()), Timestamps.format(each.to()));
        }
        var files = new TextTable("Epoch", "Kind", "Versions", "From", "To", "Size", "File");
        for (Segment each : catalogue.archived()) {
            files.add(
                    Long.toString(each.epoch()),
                    each.isCheckpoint() ? "checkpoint" : "changelog",
                    each.first() + (each.isCheckpoint() ? "" : " to " + (each.next() - 1)),
                    each.isCheckpoint() ? "" : Timestamps.format(each.earliest()),
                    Timestamps.format(each.latest()),
                    ByteSize.format(FileReadTracker.size(each.file())),
                    catalogue.root().relativize(each.file()).toString());
        }
        out.println("Archive " + catalogue.root() + ": " + catalogue.archived().size() + " files, "
                + ByteSize.format(catalogue.archivedBytes()) + "; replicas not yet fully archived: "
                + catalogue.unarchivedReplicas());
        out.println();
        out.println("Restorable versions up to epoch " + timeline.branch().epoch() + " (time zone: "
                + ZoneId.systemDefault() + "):");
        ranges.lines().forEach(out::println);
        List<Long> divergedEpochs = catalogue.divergedEpochs(timeline.branch());
        if (!divergedEpochs.isEmpty()) {
            out.println();
            out.println(
                    "Epochs with entries that diverged from this history (restore them with mfsha restore --epoch):");
            divergedEpochs.forEach(epoch -> out.println("  epoch " + epoch));
        }
        out.println();
        files.lines().forEach(out::println);
        catalogue.notes().forEach(note -> out.println("Note: " + note));
    }

    /** Builds the JSON output. Times are in seconds since the Unix epoch. */
    private static Map<String, Object> toJson(Catalogue catalogue, Timeline timeline) throws IOException {
        List<Map<String, Object>> files = new ArrayList<>();
        for (Segment each : catalogue.archived()) {
            Map<String, Object> file = new LinkedHashMap<>();
            file.put("file", each.file().toString());
            file.put("epoch", each.epoch());
            file.put("kind", each.isCheckpoint() ? "checkpoint" : "changelog");
            file.put(each.isCheckpoint() ? "version" : "firstVersion", each.first());
            file.put(each.isCheckpoint() ? "savedAt" : "latest", each.latest());
            if (!each.isCheckpoint()) {
                file.put("nextVersion", each.next());
                file.put("earliest", each.earliest());
            }
            file.put("bytes", FileReadTracker.size(each.file()));
            file.put("archivedAt", Archive.modified(each.file()));
            files.add(file);
        }
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("archive", catalogue.root().toString());
        map.put("epoch", timeline.branch().epoch());
        map.put("metadataId", Long.toHexString(timeline.branch().metadataId()));
        map.put("restorable", timeline.restorableRanges());
        map.put("divergedEpochs", catalogue.divergedEpochs(timeline.branch()));
        map.put("files", files);
        map.put("problems", catalogue.notes());
        return map;
    }
}
