package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.load.DualTimestamp;
import org.mfsha.lab.system.Await;

/** Runs mfsha with default settings as the system under test. */
final class MfshaSystem implements SystemUnderTest {
    private static final Duration TAKEOVER_RECORD_TIMEOUT = Duration.ofSeconds(10);

    private final Lab lab;
    private long epochBefore;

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
        epochBefore = leader.epoch();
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

    @Override
    public Optional<TakeoverTimes> takeoverTimes(DualTimestamp event, String successor)
            throws IOException, InterruptedException {
        TakeoverInfo takeover;
        try {
            takeover = Await.value(
                    "the takeover record",
                    TAKEOVER_RECORD_TIMEOUT,
                    () -> lab.agent(successor).takeoverSince(epochBefore));
        } catch (TimeoutException _) {
            return Optional.empty(); // The successor is serving; only the timing is unknown.
        }
        Map<String, Long> phases = new LinkedHashMap<>();
        phases.put("notice", (takeover.startedAtEpochMillis() - event.epochMillis()) * 1000);
        phases.putAll(takeover.phaseMicros());
        return Optional.of(new TakeoverTimes(takeover.listeningAtEpochMillis() - event.epochMillis(), phases));
    }
}
