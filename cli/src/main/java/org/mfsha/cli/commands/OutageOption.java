package org.mfsha.cli.commands;

import java.util.List;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Risk;
import picocli.CommandLine.Option;

/** Provides the option with which the operator accepts an outage. It has no effect on any other check. */
final class OutageOption {
    @Option(names = "--allow-outage", description = "proceed even if clients will have to wait; skips no other check")
    private boolean allowed;

    boolean isAllowed() {
        return allowed;
    }

    /** Returns the outages among the risks, unless the operator has accepted them. */
    List<Risk> unaccepted(List<Risk> risks) {
        return allowed ? List.of() : risks.stream().filter(Risk::isOutage).toList();
    }

    /** Fails if there is an outage that the operator has not accepted. */
    void check(List<Risk> risks) throws CommandException {
        List<Risk> outages = unaccepted(risks);
        if (!outages.isEmpty()) {
            throw new CommandException(ExitStatus.FAILED, Risk.refusal(outages));
        }
    }
}
