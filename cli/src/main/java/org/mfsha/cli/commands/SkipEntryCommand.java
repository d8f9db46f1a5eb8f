package org.mfsha.cli.commands;

import java.time.Duration;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "skip-entry",
        description = {
            "Make this node's standby skip a changelog entry that mfsmaster cannot "
                            + "replay. THE OPERATION RECORDED IN THAT ENTRY IS LOST on this node.",
                    "",
            "Use this command only if the cluster has no leader. If there is a leader, the standby "
                            + "recovers automatically from the leader's next metadata checkpoint, which mfsha "
                            + "requests immediately (MooseFS 3 writes checkpoints only on the hour). `mfsha status` "
                            + "shows the version of the entry, and the mfsmaster log in DATA_PATH/run contains its "
                            + "text. Later entries may have to be skipped too; see --all.",
                    ""
        })
final class SkipEntryCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LOAD_TIMEOUT = Duration.ofHours(6);

    /**
     * The maximum number of entries that {@code --all} skips. If a skipped entry has created a file, the replay of all
     * later file creations fails too. Without a limit, the command would then discard all of them.
     */
    private static final int MAX_SKIPPED = 100;

    @Parameters(index = "0", paramLabel = "VERSION", description = "version of the changelog entry to skip")
    private long version;

    @Option(
            names = "--all",
            description = "also show and skip the later entries that fail, until the standby has loaded; stops after "
                    + MAX_SKIPPED + " entries")
    private boolean all;

    @Override
    public Integer call() throws CommandException {
        print(agent.request(Api.SKIP_ENTRY, new Api.SkipEntry(version), TIMEOUT).message());
        if (all) {
            print("Skipped " + (1 + skipLaterEntries()) + " in total.");
        }
        return ExitStatus.OK;
    }

    /**
     * Skips each further changelog entry that the standby rejects, until the standby has loaded. Returns the number of
     * skipped entries, or fails if there are too many or the load takes too long.
     */
    private int skipLaterEntries() throws CommandException {
        long deadline = System.nanoTime() + LOAD_TIMEOUT.toNanos();
        for (int skipped = 0; skipped < MAX_SKIPPED - 1 && System.nanoTime() - deadline < 0; ) {
            Api.SkipState state = agent.request(Api.SKIP_NEXT_ENTRY, Api.EMPTY, TIMEOUT);
            if (state.skipped().isPresent()) {
                print(state.skipped().get());
                skipped++;
            } else if (!state.loading()) {
                return skipped;
            }
        }
        throw new CommandException(
                ExitStatus.FAILED,
                "the standby has not loaded yet: check in `mfsha status` what it waits for, and run this command again"
                        + " if you also accept the loss of the next entry");
    }

    private void print(String line) {
        out().println(line);
    }
}
