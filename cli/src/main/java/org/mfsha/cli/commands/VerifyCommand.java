package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.mfsha.cli.text.ProgressBar;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Verification;
import org.mfsha.node.status.VerificationRun;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "verify",
        description = "Verify a standby's replica against the leader's latest metadata checkpoint. A copy of the "
                + "replica is replayed to the version of the checkpoint and compared with it. The exit "
                + "status is 6 if they differ, and 7 if no comparison is possible at this time.")
final class VerifyCommand extends AgentCommand {
    /** Timeout of a single request. The agent replies after a few seconds even if the verification is still running. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Parameters(
            arity = "0..1",
            paramLabel = "NODE",
            description = "node whose replica is verified (default: this node)")
    private Optional<String> node = Optional.empty();

    @Option(names = "--json", description = "print the output as JSON")
    private boolean json;

    @Override
    public Integer call() throws CommandException {
        VerificationRun run = request(Optional.empty());
        var progress = new AtomicReference<>(run.progress());
        try (ProgressBar _ = ProgressBar.start(spec.commandLine(), progress::get)) {
            while (run.outcome().isEmpty()) {
                run = request(Optional.of(run.run()));
                progress.set(run.progress());
            }
        }
        Verification outcome = run.outcome().get();
        out().println(json ? RecordJson.pretty(run) : run.node() + ": " + outcome.format());
        return switch (outcome.result()) {
            case EQUAL -> ExitStatus.OK;
            case DIFFERENT -> ExitStatus.DIFFERENT;
            case NOT_COMPARED -> ExitStatus.NOT_COMPARED;
            case FAILED -> ExitStatus.FAILED;
        };
    }

    private VerificationRun request(Optional<Long> run) throws CommandException {
        return agent.request(Api.VERIFY, new Api.Verify(node, run), TIMEOUT);
    }
}
