package org.mfsha.agent.cli;

import java.time.Duration;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;

@Command(
        name = "apply",
        description = {
            "Apply this host's mfsexports.cfg, mfstopology.cfg, mfsipmap.cfg and mfsmaster.cfg to the whole cluster, without"
                    + " a restart.",
            "",
            "Every reachable candidate first validates the files with its own mfsmaster. If any of them reports a warning, nothing is changed. Paths, addresses, ports and process settings in mfsmaster.cfg keep their local values on each host. On the other candidates, the previous files are saved as FILE.old. A candidate that is down fetches the configuration when it comes back, and cannot take over until it has done so.",
            ""
        })
final class ApplyCommand extends SimpleCommand<Api.Empty> {
    ApplyCommand() {
        super(Api.APPLY, Duration.ofSeconds(60));
    }

    @Override
    Api.Empty request() {
        return Api.EMPTY;
    }
}
