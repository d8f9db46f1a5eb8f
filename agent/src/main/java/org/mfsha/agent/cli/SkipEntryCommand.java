package org.mfsha.agent.cli;

import java.time.Duration;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;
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
                            + "text. Later entries that depend on it may have to be skipped too.",
                    ""
        })
final class SkipEntryCommand extends SimpleCommand<Api.SkipEntry> {
    @Parameters(index = "0", paramLabel = "VERSION", description = "version of the changelog entry to skip")
    private long version;

    SkipEntryCommand() {
        super(Api.SKIP_ENTRY, Duration.ofSeconds(30));
    }

    @Override
    Api.SkipEntry request() {
        return new Api.SkipEntry(version);
    }
}
