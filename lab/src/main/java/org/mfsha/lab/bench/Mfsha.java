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
import org.mfsha.lab.control.Takeover;
import org.mfsha.lab.load.Moment;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * mfsha with default settings: two candidates and a witness; or two candidates without one, whose leader ucarp elects through
 * the hooks that mfsha ships, as its guide describes it.
 */
final class Mfsha implements Contender {
    private static final Duration RECORD_LIMIT = Duration.ofSeconds(10);

    /** How much later the second candidate takes the address, in 256ths of a second. */
    private static final int SECONDS_SKEW = 10;

    private final Lab lab;
    private final boolean withUcarp;
    private final Map<String, Long> electors = new HashMap<>();
    private long epochBefore;

    Mfsha(LabSpec spec, boolean withUcarp) throws IOException, InterruptedException {
        this.lab = Lab.prepare(spec);
        this.withUcarp = withUcarp;
    }

    /** Sees to it that the first candidate comes to lead. The agents, which were just started, elect it for its metadata. */
    private void elect(Duration limit) throws IOException, InterruptedException, TimeoutException {
        if (withUcarp) {
            Await.until(
                    "a standby on " + FIRST + " that ucarp may promote",
                    limit,
                    () -> lab.agents().stream()
                            .anyMatch(agent -> agent.node().equals(FIRST)
                                    && agent.node(FIRST)
                                            .filter(AgentStatus.Node::hot)
                                            .isPresent()));
            electors.put(FIRST, startUcarp(lab.host(FIRST), lab.spec().agentProgram(), 0));
            lab.awaitLeader(0, limit);
            String second = lab.besides(FIRST);
            electors.put(second, startUcarp(lab.host(second), lab.spec().agentProgram(), SECONDS_SKEW));
        }
    }

    /**
     * Starts ucarp with mfsha's hooks.
     *
     * @param program {@code bin/mfsha} of the checkout that has them
     * @param skew how much later than others it takes the address, in 256ths of a second
     * @param more options
     * @return its process id; what it says is in {@code ucarp-mfsha.log}
     */
    static long startUcarp(Host host, Path program, int skew, String... more) throws IOException {
        Path hooks = program.getParent().resolveSibling("packaging").resolve("ucarp");
        List<String> command = new ArrayList<>(List.of("env", "MFSHA=" + program));
        command.addAll(ScriptedContender.ucarp(host, skew, hooks, host.etc("mfsha.cfg")));
        command.addAll(List.of(more));
        return Commands.start(
                host.namespace().inside(command), host.logDirectory().resolve("ucarp-mfsha.log"));
    }

    @Override
    public Lab lab() {
        return lab;
    }

    @Override
    public void start(Duration limit) throws IOException, InterruptedException, TimeoutException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                if (withUcarp) {
                    Files.writeString(host.etc("mfsha.cfg"), "ELECTION = external\n", StandardOpenOption.APPEND);
                }
                lab.start(host.name());
            }
        }
        elect(limit);
        lab.awaitLeader(0, limit);
        lab.startHostsWithoutAgents();
    }

    @Override
    public void awaitCalm(Duration limit) throws IOException, InterruptedException, TimeoutException {
        AgentStatus leader = lab.awaitLeader(0, limit);
        epochBefore = leader.epoch();
        lab.awaitHot(lab.besides(leader.node()), limit);
    }

    @Override
    public Optional<String> leader() throws InterruptedException {
        return lab.leader().filter(status -> status.leaseRemainingMillis() > 0).map(AgentStatus::node);
    }

    /** The guide: tell the program that elects. ucarp gives the address up and holds still for a while. */
    @Override
    public void handOver(String leader) throws IOException, InterruptedException {
        if (withUcarp) {
            Commands.run("kill", "-USR2", Long.toString(electors.get(leader)));
        } else {
            lab.switchover(Optional.of(lab.besides(leader)));
        }
    }

    @Override
    public Optional<Trace> takeover(Moment event, String successor) throws IOException, InterruptedException {
        Takeover takeover;
        try {
            takeover = Await.value(
                    "record of the takeover",
                    RECORD_LIMIT,
                    () -> lab.agent(successor).takeoverSince(epochBefore));
        } catch (TimeoutException _) {
            return Optional.empty(); // It serves all the same; only the parts of the takeover are not known.
        }
        Map<String, Long> phases = new LinkedHashMap<>();
        phases.put("notice", (takeover.startedAtEpochMillis() - event.epochMillis()) * 1000);
        phases.putAll(takeover.phaseMicros());
        return Optional.of(new Trace(takeover.listeningAtEpochMillis() - event.epochMillis(), phases));
    }
}
