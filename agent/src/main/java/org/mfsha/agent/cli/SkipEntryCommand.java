package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "skip-entry",
        description = {
            "Let this node's standby skip a changelog entry that mfsmaster cannot replay. THE OPERATION OF THAT ENTRY IS"
                    + " LOST on this node.",
            "",
            "Use it only if there is no leader. While there is one, the standby recovers by itself from the leader's next"
                    + " metadata save, which mfsha requests immediately (MooseFS 3 saves only on the hour). `mfsha status`"
                    + " names the entry, and mfsmaster's log in DATA_PATH/run has its text. Later entries that depend on"
                    + " it may have to be skipped too.",
            ""
        })
final class SkipEntryCommand extends Order {
    @Parameters(index = "0", paramLabel = "VERSION", description = "the version of the entry")
    private long version;

    SkipEntryCommand() {
        super(Duration.ofSeconds(30));
    }

    @Override
    Map<String, ?> arguments() {
        return Map.of("version", Long.toString(version));
    }
}
