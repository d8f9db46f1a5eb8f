package org.mfsha.agent.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.mfsha.agent.backup.archive.Catalogue;
import org.mfsha.agent.backup.archive.Restorer;
import org.mfsha.agent.backup.archive.Timeline;
import org.mfsha.agent.backup.archive.Timestamps;
import org.mfsha.agent.config.MasterFiles;
import org.mfsha.agent.storage.progress.Progress;
import org.mfsha.moosefs.files.MetadataFile;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
        name = "restore",
        description = {
            "Restore the metadata as of an earlier time or version into an empty directory. The running cluster is not modified. Does not require a running agent.",
                    "",
            "The version is the number after the colon in the Position column of `mfsha status`. A time includes all changelog entries of that second, and can be written as 2026-11-25 14:03:05 (local time), 2026-11-25T14:03:05Z or 2026-11-25T14:03:05+01:00.",
                    ""
        })
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class RestoreCommand implements Callable<Integer> {
    private static final class RestorePoint {
        @Option(
                names = "--at",
                required = true,
                paramLabel = "TIME",
                description = "restore the metadata as of this time")
        private Optional<String> at = Optional.empty();

        @Option(names = "--version", required = true, paramLabel = "V", description = "restore this metadata version")
        private Optional<Long> version = Optional.empty();
    }

    @ArgGroup(multiplicity = "1")
    private RestorePoint restorePoint;

    @Mixin
    private ArchiveOptions archiveOptions;

    @Mixin
    private EpochOption epochOption;

    @Option(
            names = "--into",
            required = true,
            paramLabel = "DIR",
            description = "output directory, which must be empty or not exist")
    private Path into;

    @Option(
            names = "--skip-entry",
            paramLabel = "V",
            description = "skip the changelog entry with this version, if mfsmaster cannot replay it; may be repeated")
    private Set<Long> skipped = new HashSet<>();

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        MasterFiles master = archiveOptions.masterFiles();
        return archiveOptions.withCatalogue(catalogue -> restore(catalogue, master));
    }

    private int restore(Catalogue catalogue, MasterFiles master) throws IOException, InterruptedException {
        catalogue.problems().forEach(note -> spec.commandLine().getErr().println("mfsha restore: note: " + note));
        spec.commandLine().getErr().flush();
        var progress = new Progress();
        try (ProgressBar progressBar = ProgressBar.start(spec.commandLine(), progress::format)) {
            Timeline timeline = epochOption.timelineOf(catalogue);
            printNextSteps(
                    new Restorer(master, progressBar::println, progress)
                            .skipping(skipped)
                            .restore(timeline, target(progressBar), into),
                    progressBar);
        }
        return ExitStatus.OK;
    }

    private Restorer.RestoreTarget target(ProgressBar progressBar) throws IOException {
        if (restorePoint.version.isPresent()) {
            long version = restorePoint.version.get();
            if (version < 1) {
                throw new ParameterException(
                        spec.commandLine(), "--version " + version + ": the version must be at least 1");
            }
            return _ -> version;
        }
        ZoneId zone = ZoneId.systemDefault();
        long seconds = Timestamps.parse(restorePoint.at.orElseThrow(), zone);
        if (seconds > System.currentTimeMillis() / 1000) {
            throw new IOException(restorePoint.at.orElseThrow() + " is in the future");
        }
        return timeline -> {
            long version = timeline.versionAt(seconds);
            progressBar.println(
                    "At " + Timestamps.format(seconds) + " (" + zone + ") the metadata version was " + version + ".");
            Timeline.RestorableRange newest = timeline.restorableRanges().getLast();
            if (version == newest.last() && seconds > newest.to()) {
                progressBar.println(
                        "Note: no changelog entries after " + Timestamps.format(newest.to())
                                + " are available here. If later entries exist, they are on the other candidates or in a newer copy of their archives.");
            }
            if (timeline.isOutOfOrder(version, seconds)) {
                progressBar.println(
                        "Note: some later entries have earlier timestamps, because of a takeover or a clock offset between nodes. They are not restored. Use --version to select an exact version.");
            }
            return version;
        };
    }

    private static void printNextSteps(MetadataFile restored, ProgressBar progressBar) {
        Path directory = restored.path().getParent();
        progressBar.println("""

                Restored and verified %s, version %s.
                The restored metadata is not in use yet. To make it the cluster's metadata:
                  1. Stop the agents on ALL nodes. Clients are blocked from this point on.
                  2. On every node, rename DATA_PATH: mv /var/lib/mfsha /var/lib/mfsha.before
                  3. On the first candidate, install the restored metadata as the initial metadata:
                     mv /var/lib/mfs /var/lib/mfs.before; cp -a %s /var/lib/mfs
                     On the other candidates, /var/lib/mfs must not contain metadata.
                  4. Start the agents on all nodes, and wait until `mfsha status` shows a leader.
                  To use it without mfsha, set DATA_PATH in mfsmaster.cfg to %s and run mfsmaster start.
                This undoes all changes made after the restored version. The data of files that have been deleted or written since \
                then may no longer exist on the chunkservers. Before you continue, read "Files were deleted by mistake" in \
                /usr/share/doc/mfsha/docs/how-to/troubleshooting.md.""".formatted(restored.path(), restored.version(), directory, directory));
    }
}
