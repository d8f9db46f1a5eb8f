package org.mfsha.agent.cli;

import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
        name = "apply",
        description = {
            "Apply this host's mfsexports.cfg, mfstopology.cfg, mfsipmap.cfg and mfsmaster.cfg to the whole cluster, without"
                    + " a restart.",
            "",
            "Every reachable candidate validates the files with its own mfsmaster first; if one has a warning, nothing"
                    + " changes. Paths, addresses, ports and process settings in mfsmaster.cfg stay as they are on each"
                    + " host. On the other candidates the previous files are kept as FILE.old. A candidate that is down"
                    + " fetches the configuration when it returns, and cannot take over before that.",
            ""
        })
final class ApplyCommand extends Order {
    ApplyCommand() {
        super(Duration.ofSeconds(60));
    }
}
