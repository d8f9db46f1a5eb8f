package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;

/** Runs mfsha with default settings as the system under test. */
final class MfshaSystem implements SystemUnderTest {
    private final Lab lab;

    MfshaSystem(LabSpec spec) throws IOException, InterruptedException {
        this.lab = Lab.prepare(spec);
    }

    @Override
    public Lab lab() {
        return lab;
    }

    @Override
    public void start(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        lab.startAll();
    }

    @Override
    public void awaitReady(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, timeout);
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            if (!host.name().equals(leader.node())) {
                lab.awaitHot(host.name(), timeout);
            }
        }
    }

    @Override
    public List<String> leaders() throws InterruptedException {
        return lab.leader().filter(status -> status.leaseRemainingMillis() > 0).map(AgentStatus::node).stream()
                .toList();
    }

    @Override
    public ProcessSelector manager() {
        return ProcessSelector.AGENT;
    }

    @Override
    public void switchOver(String leader) throws IOException, InterruptedException {
        lab.switchover(Optional.of(lab.otherCandidate(leader)));
    }
}
