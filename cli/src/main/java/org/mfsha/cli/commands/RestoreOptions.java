package org.mfsha.cli.commands;

import java.io.IOException;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.node.archive.Restorer;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.archive.Timestamps;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Provides the options that select the state to restore. */
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class RestoreOptions {
    private static final class RestorePoint {
        @Option(
                names = "--at",
                required = true,
                paramLabel = "TIME",
                description = "restore the metadata as of this time")
        private Optional<String> at = Optional.empty();

        @Option(names = "--version", required = true, paramLabel = "V", description = "restore this metadata version")
        private Optional<Long> version = Optional.empty();

        @Option(names = "--latest", required = true, description = "restore the latest version that is available here")
        private boolean latest;
    }

    @ArgGroup(multiplicity = "1")
    private RestorePoint restorePoint;

    @Option(
            names = "--skip-entry",
            paramLabel = "V",
            description = "skip the changelog entry with this version, if mfsmaster cannot replay it; may be repeated")
    private Set<Long> skipped = new HashSet<>();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    /** Returns the versions of the changelog entries to skip. */
    Set<Long> skipped() {
        return skipped;
    }

    /** Returns the selected version, which reports to the output how a time was resolved. */
    Restorer.RestoreTarget target(Consumer<String> output) {
        if (restorePoint.latest) {
            return timeline -> latest(timeline, output);
        }
        if (restorePoint.version.isPresent()) {
            long version = restorePoint.version.get();
            if (version < 1) {
                throw new ParameterException(
                        spec.commandLine(), "--version " + version + ": the version must be at least 1");
            }
            return _ -> version;
        }
        ZoneId zone = ZoneId.systemDefault();
        long seconds = Timestamps.parsePast(restorePoint.at.orElseThrow());
        return timeline -> {
            long version = timeline.versionAt(seconds);
            output.accept(
                    "At " + Timestamps.format(seconds) + " (" + zone + ") the metadata version was " + version + ".");
            Timeline.RestorableRange newest = timeline.restorableRanges().getLast();
            if (version == newest.last() && seconds > newest.to()) {
                output.accept("Note: no changelog entries after " + Timestamps.format(newest.to())
                        + " are available here. If later entries exist, they are on the "
                        + "other candidates or in a newer copy of their archives.");
            }
            if (timeline.isOutOfOrder(version, seconds)) {
                output.accept("Note: some later entries have earlier timestamps, because of a takeover or a "
                        + "clock offset between nodes. They are not restored. Use --version to select an "
                        + "exact version.");
            }
            return version;
        };
    }

    /** Returns whether the operator has requested the latest version, whichever that is. */
    boolean wantsLatest() {
        return restorePoint.latest;
    }

    private static long latest(Timeline timeline, Consumer<String> output) throws IOException {
        if (timeline.checkpoints().isEmpty()) {
            throw timeline.notRestorable("the latest version");
        }
        Timeline.RestorableRange newest = timeline.restorableRanges().getLast();
        output.accept("The latest version that can be restored here is " + newest.last() + ", from "
                + Timestamps.format(newest.to()) + ". The other candidates may have later entries.");
        if (timeline.end() > newest.last()) {
            output.accept("WARNING: entries up to version " + timeline.end()
                    + " exist, but cannot be restored, because earlier ones are missing or corrupt.");
        }
        return newest.last();
    }
}
