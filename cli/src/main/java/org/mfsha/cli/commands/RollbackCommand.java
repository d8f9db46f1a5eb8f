package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.List;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Disruption;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.storage.progress.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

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

    @Override
    public Integer call() throws CommandException, InterruptedException {
        Api.RollbackState state = agent.request(Api.ROLLBACK_STATE, Api.EMPTY, TIMEOUT);
        if (state.running()) {
            print("A rollback is already in progress. Waiting for it instead of starting another.");
        } else {
            state = agent.request(Api.ROLLBACK, confirmedRequest(), TIMEOUT);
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

    private Api.Rollback confirmedRequest() throws CommandException {
        Api.RollbackPreview preview = agent.request(Api.ROLLBACK_PREVIEW, Api.EMPTY, TIMEOUT);
        ArchiveOptions archive = ArchiveOptions.ofNode(agent.configFile());
        MasterFiles master = archive.masterFiles();
        Api.Rollback request = archive.withCatalogue(catalogue -> {
            catalogue.notes().forEach(problem -> print("Note: " + problem));
            Timeline timeline = epochOption.timelineOf(catalogue);
            long version = options.target(this::print).resolve(timeline);
            if (timeline.checkpointFor(version).isEmpty()) {
                throw timeline.notRestorable("version " + version);
            }
            return new Api.Rollback(timeline.branch().epoch(), version, List.copyOf(options.skipped()));
        });
        var progress = new Progress();
        try (ProgressBar progressBar = ProgressBar.start(spec.commandLine(), progress::format)) {
            progressBar.println("Comparing that version with the current metadata ...");
            progressBar.println(
                    archive.withCatalogue(node -> RollbackDamage.describe(master, node, request, progress)));
        }
        List<Risk> risks = agent.risks().risksOf(new Disruption.Rollback());
        dataLoss.confirm(
                "ALL changes by all users from version " + request.version() + " on will be UNDONE.\n"
                        + "File contents that were overwritten or purged from the trash since then are not restored.\n"
                        + (risks.isEmpty()
                                ? ""
                                : "Until a standby has the restored metadata, " + Risk.describe(risks) + ".\n")
                        + (preview.mounts().isEmpty()
                                ? "No mount is connected."
                                : "Unmount the file system on these hosts first: "
                                        + String.join(", ", preview.mounts())),
                preview.node());
        return request;
    }

    private void print(String line) {
        out().println(line);
    }
}
