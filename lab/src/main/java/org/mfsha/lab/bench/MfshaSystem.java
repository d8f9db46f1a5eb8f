package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.load.DualTimestamp;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Runs mfsha with default settings as the system under test. The cluster has either two candidates and a witness, or
 * two candidates whose leader ucarp elects through the hooks shipped with mfsha, as described in mfsha's guide.
 */
final class MfshaSystem implements SystemUnderTest {
    private static final Duration TAKEOVER_RECORD_TIMEOUT = Duration.ofSeconds(10);

    /** The extra delay before the second candidate claims the virtual IP, in 1/256 s. */
    private static final int SECOND_CANDIDATE_SKEW = 10;

    private final Lab lab;
    private final boolean withUcarp;
    private final Map<String, Long> ucarpPids = new HashMap<>();
    private long epochBefore;

    MfshaSystem(LabSpec spec, boolean withUcarp) throws IOException, InterruptedException {
        this.lab = Lab.prepare(spec);
        this.withUcarp = withUcarp;
    }

    /**
     * Ensures that the first candidate becomes the leader. Without ucarp, the newly started agents elect it because it
     * has the metadata.
     */
    private void electFirstLeader(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        if (withUcarp) {
            Await.until(
                    "a standby on " + FIRST_LEADER + " that ucarp may promote",
                    timeout,
                    () -> lab.agents().stream()
                            .anyMatch(agent -> agent.node().equals(FIRST_LEADER)
                                    && agent.node(FIRST_LEADER)
                                            .filter(AgentStatus.Node::hot)
                                            .isPresent()));
            ucarpPids.put(
                    FIRST_LEADER, startUcarp(lab.host(FIRST_LEADER), lab.spec().agentProgram(), 0));
            lab.awaitLeader(0, timeout);
            String second = lab.otherCandidate(FIRST_LEADER);
            ucarpPids.put(second, startUcarp(lab.host(second), lab.spec().agentProgram(), SECOND_CANDIDATE_SKEW));
        }
    }

    /**
     * Starts ucarp with mfsha's hooks.
     *
     * @param program {@code bin/mfsha} of the checkout that contains the hooks
     * @param skew the extra delay before this host claims the virtual IP, in 1/256 s
     * @param extraOptions additional options for ucarp
     * @return the process id of ucarp, whose output is written to {@code ucarp-mfsha.log}
     */
    static long startUcarp(Host host, Path program, int skew, String... extraOptions) throws IOException {
        Path hooks = program.getParent().resolveSibling("packaging").resolve("ucarp");
        List<String> command = new ArrayList<>(List.of("env", "MFSHA=" + program));
        command.addAll(ScriptedSystem.ucarpCommand(host, skew, hooks, host.etc("mfsha.cfg")));
        command.addAll(List.of(extraOptions));
        return Commands.start(
                host.namespace().inside(command), host.logDirectory().resolve("ucarp-mfsha.log"));
    }

    @Override
    public Lab lab() {
        return lab;
    }

    @Override
    public void start(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                if (withUcarp) {
                    Files.writeString(host.etc("mfsha.cfg"), "ELECTION = external\n", StandardOpenOption.APPEND);
                }
                lab.start(host.name());
            }
        }
        electFirstLeader(timeout);
        lab.awaitLeader(0, timeout);
        lab.startHostsWithoutAgents();
    }

    @Override
    public void awaitReady(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, timeout);
        epochBefore = leader.epoch();
        lab.awaitHot(lab.otherCandidate(leader.node()), timeout);
    }

    @Override
    public Optional<String> leader() throws InterruptedException {
        return lab.leader().filter(status -> status.leaseRemainingMillis() > 0).map(AgentStatus::node);
    }

    /**
     * With ucarp, requests the switchover from ucarp, as the guide prescribes. ucarp releases the virtual IP and does
     * not claim it again for a while.
     */
    @Override
    public void switchOver(String leader) throws IOException, InterruptedException {
        if (withUcarp) {
            Commands.run("kill", "-USR2", Long.toString(ucarpPids.get(leader)));
        } else {
            lab.switchover(Optional.of(lab.otherCandidate(leader)));
        }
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
