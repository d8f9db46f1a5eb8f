package org.mfsha.cli.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.workers.Failures;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "rollback",
        description = "Return the whole file system to an earlier time or version, UNDOING ALL LATER CHANGES. "
                + "Run it on the leader. Clients wait while the metadata is restored and loaded. The undone "
                + "changes stay in the archive. If the command is interrupted, the agent continues; run it "
                + "again without --yes to see the progress. The command succeeds when a standby has the restored "
                + "metadata too.")
final class RollbackCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The longest wait for a standby to get the restored metadata. It allows for the download of large metadata. */
    private static final Duration COPY_TIMEOUT = Duration.ofHours(1);

    @Mixin
    private RestoreOptions options;

    @Mixin
    private EpochOption epochOption;

    @Mixin
    private DataLossOptions dataLoss;

    @Option(
            names = {"-n", "--dry-run"},
            description = "only show the version, the files that would be unreadable, and the mounts")
    private boolean dryRun;

    @Option(
            names = "--json",
            description = "print `node`, `epoch`, `version`, `mounts` and, if it is known, `unreadable` as JSON; needs"
                    + " --dry-run")
    private boolean json;

    /** What the operator confirms, and the JSON output. */
    private record Plan(
            String node, long epoch, long version, Optional<RollbackDamage> unreadable, List<String> mounts) {}

    @Override
    public Integer call() throws CommandException, InterruptedException {
        if (json && !dryRun) {
            throw usageError("--json needs --dry-run");
        }
        if (dryRun) {
            out().println(json ? RecordJson.pretty(plan()) : describe(plan()) + "\nNothing was changed");
            return ExitStatus.OK;
        }
        Api.RollbackState state = agent.request(Api.ROLLBACK_STATE, Api.EMPTY, TIMEOUT);
        if (state.running()) {
            print("A rollback is already in progress. Waiting for it instead of starting another.");
        } else {
            Plan plan = plan();
            dataLoss.confirm(describe(plan), plan.node());
            var request = new Api.Rollback(plan.epoch(), plan.version(), List.copyOf(options.skipped()));
            state = agent.request(Api.ROLLBACK, request, TIMEOUT);
        }
        String shown = "";
        while (state.running()) { // The agent limits the duration of each step.
            if (!state.message().equals(shown)) {
                shown = state.message();
                print(shown + " ...");
            }
            state = agent.request(Api.ROLLBACK_STATE, Api.EMPTY, TIMEOUT);
        }
        if (!state.succeeded()) {
            throw new CommandException(ExitStatus.FAILED, state.message());
        }
        print(state.message());
        print("The rollback is done. Do NOT repeat it if this command is interrupted or fails from here on.");
        awaitSecondCopy();
        return ExitStatus.OK;
    }

    /**
     * Waits until a standby has the restored metadata. Before that, the rollback would be undone if this host were lost
     * and the operator forced a failover.
     */
    private void awaitSecondCopy() throws CommandException, InterruptedException {
        var polling = new Polling(out(), COPY_TIMEOUT);
        RiskRule rule = agent.risks();
        long epoch = rule.status().epoch();
        while (!rule.hasSecondCopy(epoch)) {
            if (rule.otherCandidates().isEmpty()) {
                print("WARNING: no other candidate is reachable, so the restored metadata has no second copy");
                return;
            }
            polling.pause("waiting for a second copy of the restored metadata ...");
            rule = agent.risks();
        }
        print("A standby has the restored metadata too.");
    }

    private Plan plan() throws CommandException {
        Api.RollbackPreview preview = agent.request(Api.ROLLBACK_PREVIEW, Api.EMPTY, TIMEOUT);
        ArchiveOptions archive = ArchiveOptions.ofNode(agent.configFile());
        Api.Rollback request = archive.withCatalogue(catalogue -> {
            catalogue.notes().forEach(problem -> print("Note: " + problem));
            Timeline timeline = epochOption.timelineOf(catalogue);
            long version = options.target(this::print).resolve(timeline);
            if (timeline.checkpointFor(version).isEmpty()) {
                throw timeline.notRestorable("version " + version);
            }
            return new Api.Rollback(timeline.branch().epoch(), version, List.copyOf(options.skipped()));
        });
        return new Plan(preview.node(), request.epoch(), request.version(), damage(archive, request), preview.mounts());
    }

    /** A failure is only a warning, because damage to the current metadata may be the very reason for the rollback. */
    private Optional<RollbackDamage> damage(ArchiveOptions archive, Api.Rollback request) throws CommandException {
        MasterFiles master = archive.masterFiles();
        print("Comparing that version with the current metadata ...");
        var progress = new Progress();
        return archive.withCatalogue(node -> {
            try (ProgressBar _ = ProgressBar.start(spec.commandLine(), progress::format)) {
                return Optional.of(RollbackDamage.of(master, node, request, progress));
            } catch (IOException e) {
                print("WARNING: could not determine which files will be unreadable: " + Failures.message(e));
                return Optional.empty();
            }
        });
    }

    private String describe(Plan plan) throws CommandException {
        List<Risk> risks = agent.risks().risksOf(new Disruption.Rollback());
        return plan.unreadable().map(damage -> damage.describe() + "\n").orElse("")
                + "ALL changes by all users from version " + plan.version() + " on will be UNDONE.\n"
                + "File contents that were overwritten or purged from the trash since then are not restored.\n"
                + (risks.isEmpty() ? "" : "Until a standby has the restored metadata, " + Risk.describe(risks) + ".\n")
                + (plan.mounts().isEmpty()
                        ? "No mount is connected."
                        : "Unmount the file system on these hosts first: " + String.join(", ", plan.mounts()));
    }

    private void print(String line) {
        (json ? spec.commandLine().getErr() : out()).println(Printable.lines(line));
    }
}
