package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.lab.ChunkserverInstance;
import org.mfsha.lab.DrainedChunkserver;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.Link;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.watch.ServingHosts;

/**
 * Maps roles to the hosts of a cluster, as of just before a fault.
 *
 * @param leader the host that is the leader
 * @param standby another candidate
 * @param epoch the leader's epoch
 */
record Topology(Lab lab, String leader, String standby, long epoch) {
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");

    /** The target of a fault, identified by the host's role when the fault starts. */
    enum Role {
        LEADER,
        STANDBY,
        /** The third voter. In a trio, it is the second standby. */
        WITNESS,
        /** The first dedicated chunkserver, or else the standby. */
        CHUNKSERVER,
        CLIENT,
        /** The client that faults cut off; see {@link RemoteJobs}. */
        REMOTE_HOST,
        /** A host on the same network that is not involved in failover. */
        UNRELATED_HOST
    }

    /** Returns the topology according to the given leader's status. The standby is a ready one, if there is any. */
    static Topology of(Lab lab, AgentStatus leader) {
        String standby = readyStandby(lab, leader).orElseGet(() -> lab.otherCandidate(leader.node()));
        return new Topology(lab, leader.node(), standby, leader.epoch());
    }

    /** Prefers a standby without a delay, because the other one may be outpaced before a fault needs it. */
    private static Optional<String> readyStandby(Lab lab, AgentStatus leader) {
        return leader.nodes().stream()
                .filter(node -> leader.isReady(node) && !node.name().equals(leader.node()))
                .map(AgentStatus.Node::name)
                .min(Comparator.comparing(name -> isDelayed(lab, name)));
    }

    /** Waits for a leader that a hot standby can replace. */
    static Topology awaitHotStandby(Lab lab, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        return Await.value(
                "a leader with a hot standby",
                timeout,
                () -> lab.leader()
                        .filter(leader -> leader.leaseRemainingMillis() > 0)
                        .filter(leader -> readyStandby(lab, leader).isPresent())
                        .map(leader -> of(lab, leader)));
    }

    /**
     * Waits until the cluster has recovered: the leader is serving, every other candidate is a hot standby, and every
     * chunkserver is connected. A candidate behind a delayed link may instead be {@linkplain AgentStatus#isOutpaced
     * outpaced}. Plain MooseFS always has its master on the first candidate.
     */
    static Topology awaitSteadyState(Lab lab, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        return Await.value("a leader, hot standbys and all chunkservers", timeout, () -> {
            if (lab.spec().bare()) {
                String master = lab.hosts().getFirst().name();
                return allChunkserversConnected(lab)
                        ? Optional.of(new Topology(lab, master, lab.otherCandidate(master), 0))
                        : Optional.empty();
            }
            Optional<AgentStatus> leader = lab.leader()
                    .filter(status -> status.leaseRemainingMillis() > 0
                            && status.nodes().stream().allMatch(node -> isHealthy(lab, status, node)));
            return leader.isPresent()
                            // Check the host too: an agent whose guard was killed briefly still reports serving.
                            && ServingHosts.among(lab, List.of(leader.get().node()))
                                            .size()
                                    == 1
                            && allFollow(lab, leader.get().node())
                            && allChunkserversConnected(lab)
                    ? leader.map(status -> of(lab, status))
                    : Optional.empty();
        });
    }

    private static boolean isHealthy(Lab lab, AgentStatus leader, AgentStatus.Node node) {
        return node.reachable()
                && (leader.isReady(node)
                        || (leader.isOutpaced(node) && isDelayed(lab, node.name()))
                        || node.kind().equals("witness")
                        || leader.node().equals(node.name()));
    }

    private static boolean isDelayed(Lab lab, String name) {
        return lab.hosts().stream()
                .anyMatch(host -> host.name().equals(name) && Link.of(host).isDelayed());
    }

    /** Queries each agent directly, because the leader detects a killed agent only after a delay. */
    private static boolean allFollow(Lab lab, String leader) throws InterruptedException {
        List<AgentStatus> agents = lab.agents();
        return agents.size() == lab.hosts().stream().filter(Host::hasAgent).count()
                && agents.stream().allMatch(agent -> agent.leader().equals(Optional.of(leader)));
    }

    /** Returns the hosts of all chunkservers that connect to the master, including a drained one. */
    static List<Host> chunkserverHosts(Lab lab) {
        return Stream.concat(lab.chunkserverHosts().stream(), DrainedChunkserver.of(lab).stream())
                .toList();
    }

    private static boolean allChunkserversConnected(Lab lab) throws IOException {
        for (Host host : chunkserverHosts(lab)) {
            List<HostProcess> running = lab.processes(host.name(), CHUNKSERVER);
            if (running.isEmpty()
                    || HostProcess.countConnections(
                                    running.getFirst().pid(), lab.spec().ports().chunkservers())
                            < ChunkserverInstance.on(host).size()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Restores all links, removes the injected firewall rules and starts all hosts, so that a partly injected fault
     * does not affect later rounds.
     */
    static void restoreAllHosts(Lab lab) throws IOException, InterruptedException {
        for (Host host : lab.allHosts()) {
            lab.heal(host.name());
            NetworkFaults.removeFilter(host);
        }
        for (Host host : lab.allHosts()) {
            lab.start(host.name());
        }
    }

    /** Returns the host that has the given role. */
    Host host(Role role) throws LabException {
        return switch (role) {
            case LEADER -> lab.host(leader);
            case STANDBY -> lab.host(standby);
            case WITNESS ->
                lab.hosts().stream()
                        .filter(host ->
                                host.hasAgent() && !List.of(leader, standby).contains(host.name()))
                        .findFirst()
                        .orElseThrow();
            case CHUNKSERVER ->
                lab.hosts(HostKind.CHUNKSERVER).stream().findFirst().orElse(lab.host(standby));
            case CLIENT -> lab.hosts(HostKind.CLIENT).getFirst();
            case REMOTE_HOST -> lab.host(RemoteJobs.HOST);
            case UNRELATED_HOST -> lab.hosts(HostKind.METALOGGER).getFirst();
        };
    }

    /** Returns the name of the host that has the given role. */
    String name(Role role) throws LabException {
        return host(role).name();
    }

    /** Replaces each role name in the text with the name of the host that has the role. */
    String substituteHostNames(String template) throws LabException {
        String text = template;
        for (Role role : Role.values()) {
            if (text.contains(role.name())) {
                text = text.replace(role.name(), name(role));
            }
        }
        return text;
    }

    /** Runs a command on the host that has the given role, and throws if the command fails. */
    void run(Role role, String... command) throws IOException, InterruptedException {
        Commands.run(host(role).namespace().inside(List.of(command)));
    }
}
