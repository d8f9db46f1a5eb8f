package org.mfsha.agent.cli;

import java.time.Duration;
import org.mfsha.agent.cluster.rpc.Api;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "apply",
        description = {
            "Apply this host's mfsexports.cfg, mfstopology.cfg, mfsipmap.cfg and mfsmaster.cfg to the whole cluster, without"
                    + " a restart.",
            "",
            "Every reachable candidate first validates the files with its own mfsmaster. If any of them reports a warning, nothing is changed. Paths, addresses, ports and process settings in mfsmaster.cfg keep their local values on each host. On the other candidates, the previous files are saved as FILE.old. A candidate that is down fetches the configuration when it comes back, and cannot take over until it has done so.",
            ""
        })
final class ApplyCommand extends SimpleCommand<Api.Apply> {
    @Option(
            names = "--without-quorum",
            description = "proceed although the quorum is permanently lost, to prepare for `mfsha force-new-cluster`")
    private boolean withoutQuorum;

    ApplyCommand() {
        super(Api.APPLY, Duration.ofSeconds(60));
    }

    @Override
    Api.Apply request() {
        return new Api.Apply(withoutQuorum);
    }
}
