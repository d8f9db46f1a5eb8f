package org.mfsha.cli.commands;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.cli.text.StatusText;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.Verification;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "history",
        description = {
            "Show up to 1,000 takeovers known to this node, with their warnings and lost "
                            + "changes, followed by the most recent verifications of this node's replica.",
                    "",
            "Takeover reasons: first-start (the cluster started for the first time); adoption "
                            + "(mfsha replaced an unmanaged mfsmaster); lease-lost (the leader became unreachable); "
                            + "master-lost (the leader's mfsmaster exited or stopped responding); cold-start (the "
                            + "new leader's host had lost power or crashed); planned-stop (the leader was stopped "
                            + "without a successor, for example by `mfsha shutdown`); "
                            + "switchover (a planned change of "
                            + "leader); forced (an operator ran `mfsha failover`); rollback (an operator ran `mfsha "
                            + "rollback`).",
                    ""
        })
final class HistoryCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_VERIFICATIONS = 10;

    @Option(names = "--json", description = "print the output as JSON")
    private boolean json;

    @Option(names = "--verbose", description = "also show the phases and the recovery of each takeover")
    private boolean verbose;

    @SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
    @Option(
            names = "--lost",
            paramLabel = "EPOCH",
            description = "list every change that was lost in the takeover that started "
                    + "this epoch; run this on the node that had the changes")
    private Optional<Long> lostEpoch = Optional.empty();

    @Option(
            names = "--acknowledge",
            description =
                    "end the problems changes-lost and chunks-reverted on this node; the history keeps the losses")
    private boolean acknowledge;

    @Override
    public Integer call() throws CommandException {
        PrintWriter out = out();
        if (acknowledge && (json || verbose || lostEpoch.isPresent())) {
            throw usageError("--acknowledge cannot be combined with --json, --verbose or --lost");
        }
        if (acknowledge) {
            out.println(
                    agent.request(Api.ACKNOWLEDGE_LOSSES, Api.EMPTY, TIMEOUT).message());
        } else if (lostEpoch.isPresent()) {
            printLost(lostEpoch.get(), out);
        } else {
            printTakeovers(out);
        }
        return ExitStatus.OK;
    }

    private void printTakeovers(PrintWriter out) throws CommandException {
        List<TakeoverRecord> takeovers = agent.request(Api.HISTORY, Api.EMPTY, TIMEOUT);
        if (json) {
            out.println(RecordJson.pretty(takeovers));
            return;
        }
        if (takeovers.isEmpty()) {
            out.println("No takeovers recorded.");
        }
        String text = StatusText.renderHistory(takeovers, verbose);
        out.print(FileNames.addTo(text, agent.configFile()));
        List<Verification> verifications = agent.request(Api.VERIFICATIONS, Api.EMPTY, TIMEOUT);
        if (!verifications.isEmpty()) {
            out.println("Verifications of this node's replica:");
            verifications.stream()
                    .skip(Math.max(0, verifications.size() - MAX_VERIFICATIONS))
                    .forEach(each -> out.println(each.finishedAt() + " " + each.format()));
        }
    }

    private void printLost(long epoch, PrintWriter out) throws CommandException {
        if (epoch < 1) {
            throw usageError("--lost " + epoch + ": the epoch must be at least 1");
        }
        LostChangeList all = fetchLostChanges(epoch, 0);
        LostChangeList page = all;
        while (!page.changes().isEmpty()) { // The agent returns the list in pages.
            page = fetchLostChanges(epoch, all.changes().size());
            all = all.append(page.changes());
        }
        out.print(json ? RecordJson.pretty(all) + "\n" : StatusText.render(all));
    }

    private LostChangeList fetchLostChanges(long epoch, long from) throws CommandException {
        return agent.request(Api.LOST, new Api.LostChanges(epoch, from), TIMEOUT);
    }
}
