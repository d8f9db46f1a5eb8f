package org.mfsha.agent.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.mfsha.agent.archive.Catalogue;
import org.mfsha.agent.archive.Moment;
import org.mfsha.agent.archive.Restorer;
import org.mfsha.agent.archive.Timeline;
import org.mfsha.agent.config.MasterFiles;
import org.mfsha.agent.progress.Progress;
import org.mfsha.moosefs.files.BaseFile;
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
            "Write the metadata of an earlier time or version into an empty directory. The running cluster is not changed."
                    + " Needs no agent.",
            "",
            "A version is what `mfsha status` calls a position (the number after the colon). A time includes every change"
                    + " of that second: 2026-11-25 14:03:05 (local time), 2026-11-25T14:03:05Z,"
                    + " 2026-11-25T14:03:05+01:00.",
            ""
        })
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli's way to say that an option was not given
final class RestoreCommand implements Callable<Integer> {
    private static final class Wanted {
        @Option(names = "--at", required = true, paramLabel = "TIME", description = "the state at this time")
        private Optional<String> at = Optional.empty();

        @Option(names = "--version", required = true, paramLabel = "V", description = "the state of this version")
        private Optional<Long> version = Optional.empty();
    }

    @ArgGroup(multiplicity = "1")
    private Wanted wanted;

    @Mixin
    private Past past;

    @Option(names = "--into", required = true, paramLabel = "DIR", description = "where to; empty or not there")
    private Path into;

    @Option(
            names = "--skip-entry",
            paramLabel = "V",
            description = "leave out a changelog entry that mfsmaster cannot replay; may be repeated")
    private Set<Long> skipped = new HashSet<>();

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        MasterFiles master = past.files();
        return past.use(catalogue -> restore(catalogue, master));
    }

    private int restore(Catalogue catalogue, MasterFiles master) throws IOException, InterruptedException {
        catalogue.problems().forEach(note -> spec.commandLine().getErr().println("mfsha restore: note: " + note));
        spec.commandLine().getErr().flush();
        var progress = new Progress();
        try (Meter meter = Meter.of(spec.commandLine(), progress::inWords)) {
            Timeline timeline = catalogue.ending(past.epoch());
            advise(
                    new Restorer(master, meter::say, progress).skipping(skipped).restore(timeline, goal(meter), into),
                    meter);
        }
        return ExitStatus.OK;
    }

    private Restorer.Goal goal(Meter meter) throws IOException {
        if (wanted.version.isPresent()) {
            long version = wanted.version.get();
            if (version < 1) {
                throw new ParameterException(spec.commandLine(), "--version " + version + ": versions begin at 1");
            }
            return _ -> version;
        }
        ZoneId zone = ZoneId.systemDefault();
        long seconds = Moment.parse(wanted.at.orElseThrow(), zone);
        if (seconds > System.currentTimeMillis() / 1000) {
            throw new IOException(wanted.at.orElseThrow() + " has not come yet");
        }
        return timeline -> {
            long version = timeline.at(seconds);
            meter.say("At " + Moment.tell(seconds) + " (" + zone + ") the metadata had version " + version + ".");
            Timeline.Stretch newest = timeline.stretches().getLast();
            if (version == newest.last() && seconds > newest.to()) {
                meter.say(
                        "Note: nothing that was changed after " + Moment.tell(newest.to()) + " is known here. If there"
                                + " was anything, the other candidates have it, or a newer copy of their archives.");
            }
            if (timeline.isOutOfOrder(version, seconds)) {
                meter.say("Note: later changes carry an earlier time (a takeover, or clocks that differ);"
                        + " they are left out. --version chooses exactly.");
            }
            return version;
        };
    }

    private static void advise(BaseFile restored, Meter meter) {
        Path directory = restored.path().getParent();
        meter.say("""

                Restored: %s, version %s, checked.
                Nothing uses it yet. To make it the cluster's metadata:
                  1. Stop the agents on ALL nodes. From here on clients wait.
                  2. On every node move DATA_PATH aside: mv /var/lib/mfsha /var/lib/mfsha.before
                  3. On the first candidate make it the installation to adopt:
                     mv /var/lib/mfs /var/lib/mfs.before; cp -a %s /var/lib/mfs
                     On the other candidates /var/lib/mfs must hold no metadata.
                  4. Start the agents on all nodes; `mfsha status` tells when there is a leader.
                  Without mfsha: set DATA_PATH of mfsmaster.cfg to %s and run mfsmaster start.
                Everything that was done after that version is undone, and data of files that were deleted or written since may \
                be gone from the chunkservers. Read first "Files were deleted by mistake" in \
                /usr/share/doc/mfsha/docs/trouble.md.""".formatted(restored.path(), restored.version(), directory, directory));
    }
}
