package org.mfsha.cli.commands;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.mfsha.cli.probe.MountSource;
import org.mfsha.cli.probe.ProbeDirectory;
import org.mfsha.cli.probe.WriteProbe;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.PermitDecision;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Status;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "test-failover",
        description = "Kill the leader's mfsmaster while this command writes files to a mount. Then check that every "
                + "confirmed file exists, print the longest wait, and remove the files. All clients wait as in a real "
                + "crash. The command first waits for up to ten minutes until a standby can take over safely.")
final class TestFailoverCommand extends AgentCommand {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

    /** MooseFS needs a minute or more to replace a missing copy of a chunk. */
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration TAKEOVER_TIMEOUT = Duration.ofMinutes(3);

    /** The least number of files that each of the two masters has to confirm. */
    private static final int WRITES = 20;

    @Parameters(paramLabel = "DIRECTORY", description = "a writable directory on a MooseFS mount of this host")
    private Path directory;

    @Option(names = "--yes", description = "do not ask for confirmation")
    private boolean yes;

    @Override
    public Integer call() throws CommandException, IOException, InterruptedException {
        agent.requireLoginAtOwnAddress();
        Status status = statusWithLeader();
        String leader = status.leader().orElseThrow();
        String virtualIp = status.virtualIp()
                .orElseThrow(() -> failure("VIRTUAL_IP is not set on this node: run the command on a candidate"));
        MountSource.require(directory, InetAddress.ofLiteral(virtualIp.split("/", -1)[0]));
        requestCrash(leader, /* dryRun= */ true); // Reports a refusal before the question.
        confirm(leader);

        var polling = new Polling(out(), READY_TIMEOUT);
        while (true) {
            PermitDecision decision = requestCrash(leader, /* dryRun= */ true).decision();
            if (decision.granted()) {
                decision = crashWhileWriting(leader);
            }
            if (decision.granted()) {
                out().println("The test has passed, and its files are removed. " + leader
                        + " becomes a standby by itself; see `mfsha status`.");
                return ExitStatus.OK;
            }
            polling.pause("waiting until a takeover is safe (see `mfsha status`): " + decision.waitReason());
        }
    }

    private void confirm(String leader) throws CommandException, IOException {
        out().println("This test writes small files to " + directory + ", and kills the mfsmaster on " + leader
                + " with SIGKILL.");
        out().println("ALL clients then wait until a standby has taken over, as in a real crash.");
        if (!yes && !Prompt.ofStandardInput(out()).confirm()) {
            throw failure("cancelled; nothing was changed. Answer yes, or add --yes");
        }
    }

    /** Runs the test, unless the leader defers it at the last moment. Returns the leader's decision. */
    private PermitDecision crashWhileWriting(String leader) throws CommandException, IOException, InterruptedException {
        try (ProbeDirectory files = ProbeDirectory.create(directory)) {
            files.disableTrashAndCaches().forEach(warning -> out().println("WARNING: " + warning));
            try (WriteProbe probe = WriteProbe.start(files)) {
                out().println("writing files ...");
                probe.awaitWrites(WRITES);
                Reply reply = requestCrash(leader, /* dryRun= */ false);
                if (reply.decision().granted()) {
                    out().println("killed the mfsmaster on " + leader + " ...");
                    probe.awaitWrites(WRITES);
                    Status after = awaitLeaderAfter(reply.epoch());
                    report(leader, after, probe.verify());
                }
                return reply.decision();
            }
        }
    }

    /** The leader's decision about a crash in the given epoch. */
    private record Reply(long epoch, PermitDecision decision) {}

    /** Fails if the leader has changed, so that two simultaneous tests do not kill two masters in turn. */
    private Reply requestCrash(String leader, boolean dryRun) throws CommandException {
        Status status = statusWithLeader();
        if (!status.leader().equals(Optional.of(leader))) {
            throw failure(leader + " is no longer the leader, so nothing was killed: check `mfsha history`");
        }
        var request = new Api.CrashMaster(status.epoch(), dryRun);
        return new Reply(status.epoch(), agent.request(Api.CRASH_MASTER, request, REQUEST_TIMEOUT));
    }

    private Status awaitLeaderAfter(long epoch) throws CommandException, InterruptedException {
        var polling = new Polling(out(), TAKEOVER_TIMEOUT);
        while (true) {
            Status status = status();
            if (status.leader().isPresent() && status.epoch() > epoch) {
                return status;
            }
            polling.pause("waiting for a new leader (see `mfsha status`)");
        }
    }

    private void report(String previous, Status after, WriteProbe.Result result) throws CommandException {
        String leader = after.leader().orElseThrow();
        double seconds = result.longestWait().toMillis() / 1000.0;
        out().println("New leader:   " + leader + ", epoch " + after.epoch());
        out().println(String.format(Locale.ROOT, "Longest wait: %.1f s to create, write and fsync a file", seconds));
        out().println("Files:        " + result.confirmed() + " confirmed, " + result.lost() + " missing or damaged");
        requirePassed(previous, leader, result);
    }

    /** Fails unless another node has taken over, and has all confirmed files. */
    static void requirePassed(String previous, String leader, WriteProbe.Result result) throws CommandException {
        if (result.lost() > 0) {
            throw failure("the test has FAILED, because confirmed files are missing or damaged: check"
                    + " `mfsha history`, and report this with `mfsha support-bundle`");
        }
        if (leader.equals(previous)) {
            throw failure("the test has FAILED, because " + previous + " is the leader again instead of a standby:"
                    + " check `mfsha history` and `mfsha doctor`");
        }
    }

    private Status statusWithLeader() throws CommandException {
        Status status = status();
        if (status.leader().isEmpty()) {
            throw failure("refused, because the cluster has no leader: `mfsha status` shows what to do");
        }
        return status;
    }

    private Status status() throws CommandException {
        return agent.request(Api.STATUS, Api.EMPTY, REQUEST_TIMEOUT);
    }

    private static CommandException failure(String message) {
        return new CommandException(ExitStatus.FAILED, message);
    }
}
