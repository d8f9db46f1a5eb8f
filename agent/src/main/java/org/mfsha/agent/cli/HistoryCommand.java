package org.mfsha.agent.cli;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.mfsha.agent.status.LostStatus;
import org.mfsha.agent.status.RecordJson;
import org.mfsha.agent.status.StatusText;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.status.Verification;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
        name = "history",
        description = {
            "Show the takeovers that this node knows of, with their phases, recovery and lost changes, and the latest"
                    + " verifications of this node's metadata.",
            "",
            "Reasons: first-start; adoption (of a master that ran without mfsha); lease-lost (the leader was"
                    + " not heard); master-lost (its mfsmaster ended or did not answer); switchover; forced (with `mfsha"
                    + " failover`).",
            ""
        })
final class HistoryCommand implements Callable<Integer> {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final int MAX_VERIFICATIONS = 10;

    @Mixin
    private Asking asking;

    @Option(names = "--json", description = "print it as JSON, for programs")
    private boolean json;

    @SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli's way to say that an option was not given
    @Option(
            names = "--lost",
            paramLabel = "EPOCH",
            description =
                    "list every change that was lost with the takeover of this epoch; ask the node that lost them")
    private Optional<Long> lost = Optional.empty();

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        PrintWriter out = spec.commandLine().getOut();
        if (lost.isPresent()) {
            printLost(lost.get(), out);
        } else {
            printTakeovers(out);
        }
        out.flush();
        return ExitStatus.OK;
    }

    private void printTakeovers(PrintWriter out) throws CommandException {
        List<TakeoverRecord> takeovers = asking.askForAll(TakeoverRecord.class, "history", LIMIT);
        if (json) {
            out.println(RecordJson.pretty(takeovers));
            return;
        }
        if (takeovers.isEmpty()) {
            out.println("No takeover yet.");
        }
        takeovers.stream().map(StatusText::render).forEach(out::print);
        List<Verification> verifications = asking.askForAll(Verification.class, "verifications", LIMIT);
        if (!verifications.isEmpty()) {
            out.println("Verifications of this node's image:");
            verifications.stream()
                    .skip(Math.max(0, verifications.size() - MAX_VERIFICATIONS))
                    .forEach(each -> out.println(each.finishedAt() + " " + each.inWords()));
        }
    }

    private void printLost(long epoch, PrintWriter out) throws CommandException {
        if (epoch < 1) {
            throw new ParameterException(spec.commandLine(), "--lost " + epoch + ": epochs are numbers from 1 on");
        }
        LostStatus all = lost(epoch, 0);
        LostStatus more = all;
        while (!more.changes().isEmpty()) { // The daemon tells some at a time.
            more = lost(epoch, all.changes().size());
            all = all.and(more.changes());
        }
        out.print(json ? RecordJson.pretty(all) + "\n" : all.render());
    }

    private LostStatus lost(long epoch, long from) throws CommandException {
        return asking.ask(LostStatus.class, "lost", Map.of("epoch", epoch, "from", from), LIMIT);
    }
}
