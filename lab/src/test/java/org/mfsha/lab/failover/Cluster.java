package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;

/** Test fixture for a lab that runs agents, with methods to query and control the cluster and to wait for its state. */
public final class Cluster implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(40);

    /**
     * Prefix for the description of assertions that check a safety property: there are never two masters, and no
     * acknowledged operation is lost.
     */
    public static final String SAFETY_VIOLATION = "SAFETY VIOLATION";

    public static final String VIRTUAL_IP = "10.77.0.100";

    private final Lab lab;
    private final List<String> expectedIncidents = new ArrayList<>();

    private Cluster(Lab lab) {
        this.lab = lab;
    }

    /** Creates the lab without starting any process. */
    public static Cluster prepare(LabSpec spec) throws IOException, InterruptedException {
        return new Cluster(Lab.prepare(spec));
    }

    /** Customizes a cluster before any of its processes is started. */
    public interface Preparation {
        /** Modifies the files of the cluster's hosts. */
        void apply(Cluster cluster) throws IOException, InterruptedException;
    }

    /** Starts a cluster and waits until it has a leader and hot standbys. */
    public static Cluster start(LabSpec spec) throws IOException, InterruptedException, TimeoutException {
        return start(spec, _ -> {});
    }

    /** Like {@link #start(LabSpec)}, but customizes the hosts first. */
    public static Cluster start(LabSpec spec, Preparation preparation)
            throws IOException, InterruptedException, TimeoutException {
        Cluster cluster = prepare(spec);
        try {
            preparation.apply(cluster);
            cluster.lab().startAll();
            cluster.restoreSteadyState();
            return cluster;
        } catch (IOException | InterruptedException | TimeoutException | RuntimeException failure) {
            cluster.close();
            throw failure;
        }
    }

    /**
     * Returns the specification of a uniquely named lab with two candidates, a witness, two chunkservers and two
     * clients.
     */
    public static LabSpec spec() {
        return LabSpec.named(
                "f" + ProcessHandle.current().pid() + TestLabs.uniqueName().substring(0, 6));
    }

    public Lab lab() {
        return lab;
    }

    /**
     * Reconnects, unfreezes and starts all nodes, then waits until there is a leader and all other candidates are hot
     * standbys.
     */
    public void restoreSteadyState() throws IOException, InterruptedException, TimeoutException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                lab.heal(host.name());
                lab.thaw(host.name(), ProcessSelector.ALL);
                Commands.tryRun(host.namespace().inside(List.of("nft", "delete", "table", "ip", "fault")));
                lab.start(host.name());
            }
        }
        Await.until(
                "a leader and hot standbys",
                TIMEOUT,
                () -> lab.leader()
                        .filter(status -> status.nodes().stream()
                                .allMatch(node -> node.reachable()
                                        && (status.isReady(node)
                                                || node.kind().equals("witness")
                                                || status.node().equals(node.name()))))
                        .isPresent());
    }

    public AgentStatus leader() throws IOException, InterruptedException, TimeoutException {
        return lab.awaitLeader(0, TIMEOUT);
    }

    /** Returns the status of the leader's recovery after its takeover. */
    public AgentStatus.Recovery recovery() throws IOException, InterruptedException {
        try {
            return leader().recovery();
        } catch (TimeoutException e) {
            throw new IOException("the cluster has no leader", e);
        }
    }

    public AgentStatus awaitLeaderAbove(long epoch) throws IOException, InterruptedException, TimeoutException {
        return lab.awaitLeader(epoch, TIMEOUT);
    }

    /** Returns the first candidate other than the given one. */
    public String otherCandidate(String candidate) {
        return candidates().stream()
                .filter(name -> !name.equals(candidate))
                .findFirst()
                .orElseThrow();
    }

    public List<String> candidates() {
        return lab.hosts().stream()
                .filter(host -> host.kind() == HostKind.CANDIDATE)
                .map(Host::name)
                .toList();
    }

    public void awaitHot(String host) throws IOException, InterruptedException, TimeoutException {
        lab.awaitHot(host, TIMEOUT);
    }

    /**
     * Waits until the status of an agent matches a condition, and returns that status. On a timeout, the exception
     * includes the last status received.
     */
    public AgentStatus awaitStatus(String host, String description, Predicate<AgentStatus> condition)
            throws IOException, InterruptedException, TimeoutException {
        List<String> lastStatus = new ArrayList<>();
        try {
            return Await.value(host + " to report " + description, TIMEOUT, () -> {
                Optional<AgentStatus> status = status(host);
                lastStatus.clear();
                lastStatus.add(status.toString());
                return status.filter(condition);
            });
        } catch (TimeoutException timeout) {
            TimeoutException detailed = new TimeoutException(timeout.getMessage() + "; last status: " + lastStatus);
            detailed.initCause(timeout);
            throw detailed;
        }
    }

    /** Waits for a problem with an ID whose message names all given values, such as nodes or addresses. */
    public void awaitProblem(String host, String id, String... values)
            throws IOException, InterruptedException, TimeoutException {
        awaitStatus(host, "the problem " + id + " with " + List.of(values), status -> status.hasProblem(id, values));
    }

    /** Waits until {@link #awaitProblem} would not find a problem. */
    public void awaitNoProblem(String host, String id, String... values)
            throws IOException, InterruptedException, TimeoutException {
        awaitStatus(host, "no problem " + id + " with " + List.of(values), status -> !status.hasProblem(id, values));
    }

    /** Waits until no problem names a value, such as a node. */
    public void awaitNoProblemAbout(String host, String value)
            throws IOException, InterruptedException, TimeoutException {
        awaitStatus(
                host,
                "no problem about " + value,
                status -> status.problems().stream()
                        .noneMatch(problem -> problem.message().contains(value)));
    }

    /** Waits until a node is degraded for a cause, and the status lists that as a problem with the given values. */
    public void awaitDegradation(String host, String node, String id, String... values)
            throws IOException, InterruptedException, TimeoutException {
        awaitStatus(
                host,
                "the degradation " + id + " of " + node + " with " + List.of(values),
                status -> status.node(node)
                                .filter(found -> found.degradations().contains(id))
                                .isPresent()
                        && status.hasProblem(id, values));
    }

    /** Starts an unmanaged mfsmaster on m1, two chunkservers and the agents, and waits until m1 can adopt it. */
    public void startAwaitingAdoption() throws Exception {
        var _ = StandaloneMaster.startOnVirtualIp(lab().host("m1"));
        for (String host : List.of("cs1", "cs2", "m1", "m2", "w1")) {
            lab().start(host);
        }
        awaitNotReady("m1", "m1", "awaiting-adoption");
        awaitStatus(
                "m1",
                "that all nodes are reachable",
                status -> status.nodes().stream().allMatch(AgentStatus.Node::reachable));
    }

    /** Waits until the most important reason why a node cannot take over has an ID, and names the given values. */
    public void awaitNotReady(String host, String node, String id, String... values)
            throws IOException, InterruptedException, TimeoutException {
        awaitStatus(
                host,
                "that " + node + " is not ready because of " + id + " with " + List.of(values),
                status -> status.isNotReady(node, id, values));
    }

    private Optional<AgentStatus> status(String host) throws IOException {
        try {
            return Optional.of(lab.agent(host).status());
        } catch (IOException unreachable) {
            if (!Files.exists(lab.host(host).etc("mfsha.cfg"))) {
                throw unreachable;
            }
            return Optional.empty();
        }
    }

    /**
     * Kills the agent of a host, which also stops its mfsmaster. Waits until both have exited and the leader, if there
     * is one, reports the node as unreachable.
     */
    public void stopAgent(String host) throws IOException, InterruptedException, TimeoutException {
        lab.kill(host, ProcessSelector.AGENT);
        Await.until(
                "all processes to exit on " + host,
                TIMEOUT,
                () -> lab.processes(host, ProcessSelector.ALL).isEmpty());
        Await.until(
                "the leader to lose contact with " + host,
                TIMEOUT,
                () -> lab.leader()
                        .flatMap(status -> status.node(host))
                        .filter(AgentStatus.Node::reachable)
                        .isEmpty());
    }

    /** Returns the complete log of an agent. */
    public String log(String host) throws IOException {
        return Files.readString(lab.host(host).logDirectory().resolve("agent.log"), StandardCharsets.UTF_8);
    }

    public void awaitLog(String host, String text) throws IOException, InterruptedException, TimeoutException {
        awaitLog(host, 0, text);
    }

    /** Ignores the first {@code offset} characters of the log. */
    public void awaitLog(String host, int offset, String text)
            throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "\"" + text + "\" in the log of " + host,
                TIMEOUT,
                () -> log(host).indexOf(text, offset) >= 0);
    }

    /** Sets a key in an agent's configuration file. The agent reads it at its next start. */
    public void set(String host, String key, String value) throws IOException {
        Path file = lab.host(host).etc("mfsha.cfg");
        List<String> lines = Files.readAllLines(file).stream()
                .filter(line -> !line.startsWith(key + " ="))
                .collect(Collectors.toCollection(ArrayList::new));
        lines.add(key + " = " + value);
        Files.write(file, lines);
    }

    /** Sets a key in the configuration file of every candidate; see {@link #set}. */
    public void setOnCandidates(String key, String value) throws IOException {
        for (String candidate : candidates()) {
            set(candidate, key, value);
        }
    }

    /** Turns synchronous replication off in the configuration file of every node; see {@link #set}. */
    public void setAsynchronous() throws IOException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                set(host.name(), "SYNCHRONOUS", "off");
            }
        }
    }

    /** Runs {@code mfsha ARGUMENTS} on a host. */
    public Commands.Result mfsha(String host, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(lab.spec().agentProgram().toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("-c", lab.host(host).etc("mfsha.cfg").toString()));
        return on(host, command.toArray(String[]::new));
    }

    /** Runs a command on a host. */
    public Commands.Result on(String host, String... command) throws IOException, InterruptedException {
        return Commands.tryRun(lab.host(host).namespace().inside(List.of(command)));
    }

    /** Declares that the test provokes the {@link Lab#incidents} which contain this text. */
    public void expectIncident(String text) {
        expectedIncidents.add(text);
    }

    /** Returns the list of the mfsmaster at the virtual IP. */
    public ChunkserverList chunkservers() throws IOException, InterruptedException {
        return lab.queryMaster(TIMEOUT, MasterProbe::chunkservers);
    }

    /** Waits until mfsmaster lists exactly this many placeholder chunkservers, and all are connected. */
    public void awaitPlaceholders(int count) throws IOException, InterruptedException, TimeoutException {
        Await.until(count + " placeholder chunkservers", TIMEOUT, () -> {
            List<ChunkserverList.Chunkserver> listed = chunkservers().placeholders();
            return listed.size() == count && listed.stream().allMatch(ChunkserverList.Chunkserver::connected);
        });
    }

    /** Removes the lab, and fails if there was an unexpected incident. */
    @Override
    public void close() throws IOException {
        Path savedLogs =
                Path.of(System.getProperty("mfsha.root", "")).resolve("build").resolve("failover-logs");
        try {
            lab.copyLogs(savedLogs.resolve(lab.spec().name()));
            assertThat(lab.incidents())
                    .as("incidents in lab " + lab.spec().name())
                    .allMatch(line -> expectedIncidents.stream().anyMatch(line::contains));
        } finally {
            lab.close();
        }
    }

    /** Sets {@code SYNCHRONOUS} on all candidates, and reloads the given ones. */
    public void setSynchronousMode(String mode, Collection<String> nodes) throws IOException, InterruptedException {
        setOnCandidates("SYNCHRONOUS", mode);
        for (String node : nodes) {
            assertThat(mfsha(node, "reload")).returns(0, Commands.Result::exit);
        }
    }
}
