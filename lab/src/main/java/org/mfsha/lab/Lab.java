package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.mfsha.lab.control.Agent;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.Takeover;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.system.NetworkNamespace;
import org.mfsha.lab.system.Signals;

/**
 * A running lab. Methods that do something to a host take its name. Not bound to the process that made it: several
 * processes may use one lab at once. Needs root.
 */
public final class Lab implements AutoCloseable {
    /** The address that the leader has, in every lab. */
    public static final String SHARED_ADDRESS = LabNetwork.SHARED_ADDRESS;

    private static final Duration FIRST_LEADER_LIMIT = Duration.ofMinutes(1);
    private static final Duration LEADER_LIMIT = Duration.ofSeconds(20);
    private static final int CONCURRENT_STARTS = 8;

    private final LabSpec spec;
    private final List<Host> hosts;
    private final LabNetwork network;
    private final Daemons daemons;

    Lab(LabSpec spec) throws IOException {
        Commands.prepare();
        this.spec = spec;
        this.hosts = spec.hosts();
        this.network = new LabNetwork(spec.name());
        this.daemons = new Daemons(spec);
    }

    /**
     * Makes a lab and starts everything in it. With agents it returns when there is a leader, with generated
     * files when their chunks are registered. On failure nothing is
     * left behind.
     *
     * @throws LabException if there is such a lab already, or a daemon does not start
     */
    public static Lab up(LabSpec spec) throws IOException, InterruptedException {
        return up(spec, _ -> {});
    }

    /** Makes a lab, changes something about it while nothing runs yet, and starts everything like {@link #up(LabSpec)}. */
    public static Lab up(LabSpec spec, Preparation preparation) throws IOException, InterruptedException {
        return new LabCreation(spec).make(lab -> {
            preparation.of(lab);
            new HostFiles(spec).populate(lab);
            lab.startAll();
        });
    }

    /** What is done to a lab before anything in it runs. */
    public interface Preparation {
        void of(Lab lab) throws IOException, InterruptedException;
    }

    /** Makes a lab in which nothing runs yet, so that its hosts' files can still be changed. */
    public static Lab prepare(LabSpec spec) throws IOException, InterruptedException {
        return new LabCreation(spec).make(lab -> new HostFiles(spec).populate(lab));
    }

    /** Finds a lab made earlier, by this process or another one, in the default home. */
    public static Lab open(String name) throws IOException {
        return new Lab(LabSpec.load(LabNames.defaultHome(), name));
    }

    /** Removes a lab of the default home, or what is left of one. None at all is no error. */
    public static void down(String name) throws IOException, InterruptedException {
        new Teardown(LabNames.defaultHome(), name).run();
    }

    /** What this lab consists of. */
    public LabSpec spec() {
        return spec;
    }

    /** Returns the cached metadata file that a lab with generated files starts from. */
    public Path generatedMetadata() throws IOException, InterruptedException {
        return new MetadataGenerator(LabNames.metadataCache())
                .metadata(hosts.getFirst().moosefs(), spec.files());
    }

    /** Its hosts, in the order in which they start. */
    public List<Host> hosts() {
        return hosts;
    }

    /** Its hosts of this kind. */
    public List<Host> hosts(HostKind kind) {
        return hosts.stream().filter(host -> host.kind() == kind).toList();
    }

    /** The first candidate that is not this one. */
    public String besides(String candidate) {
        return hosts(HostKind.CANDIDATE).stream()
                .map(Host::name)
                .filter(name -> !name.equals(candidate))
                .findFirst()
                .orElseThrow();
    }

    /** The namespace with the bridge, where everything between hosts can be seen on {@code br0}. */
    public NetworkNamespace wire() {
        return LabNames.network(spec.name());
    }

    /** The host of this name. */
    public Host host(String name) throws LabException {
        return hosts.stream()
                .filter(host -> host.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new LabException("no host \"" + name + "\" in lab " + spec.name() + "; there are "
                        + hosts.stream().map(Host::name).collect(Collectors.joining(" "))));
    }

    /** Whether a host has the shared address, which every tool gives to whoever shall serve next. */
    public boolean hasSharedAddress(String host) throws IOException, InterruptedException {
        return network.hasSharedAddress(host(host));
    }

    /** Cuts the host off the network; the host itself keeps its carrier. */
    public void cut(String host) throws IOException, InterruptedException {
        network.cut(host(host));
    }

    /** Pulls the host's cable: its carrier goes too. */
    public void unplug(String host) throws IOException, InterruptedException {
        network.unplug(host(host));
    }

    /** Mends the link of a host that was cut off or unplugged; nothing else changes there. */
    public void heal(String host) throws IOException, InterruptedException {
        network.heal(host(host));
    }

    /**
     * Kills processes (SIGKILL), without waiting until they are gone.
     *
     * @return how many there were
     */
    public int kill(String host, ProcessSelector selector) throws IOException, InterruptedException {
        return signal(host, selector, Signals.KILL);
    }

    /** Stops processes (SIGSTOP); returns how many there were. */
    public int freeze(String host, ProcessSelector selector) throws IOException, InterruptedException {
        return signal(host, selector, Signals.STOP);
    }

    /** Fails when what was done to processes on a host has met none. */
    public static void requireMet(int processes, ProcessSelector selector, String host) throws LabException {
        if (processes == 0) {
            throw new LabException("no " + selector + " runs on " + host);
        }
    }

    /** Stops processes for a moment that is no longer than this on a busy machine either. */
    public void pause(String host, ProcessSelector selector, Duration length) throws IOException, InterruptedException {
        Signals.pause(pids(host, selector), length);
    }

    /** Continues processes (SIGCONT); returns how many there were. */
    public int thaw(String host, ProcessSelector selector) throws IOException, InterruptedException {
        return signal(host, selector, Signals.CONT);
    }

    /**
     * Takes the host's power away: its link is cut, so that nobody hears it die, every process is killed, and what only
     * a running kernel knows (addresses besides its own, packet filters) is gone. Its files stay.
     */
    public void powerOff(String host) throws IOException, InterruptedException {
        Host victim = host(host);
        network.cut(victim);
        victim.namespace().killAll();
        network.forgetRuntimeState(victim);
    }

    /** Brings a host back: its link is mended, and what belongs there is started. */
    public void powerOn(String host) throws IOException, InterruptedException {
        heal(host);
        start(host);
    }

    /** Starts what belongs on the host and does not run. Waits for daemons of MooseFS, not for agents. */
    public void start(String host) throws IOException, InterruptedException {
        daemons.start(host(host));
    }

    /**
     * Starts everything, agents first. With agents the rest waits until there is a leader.
     *
     * @throws LabException if no agent leads within a minute, or a daemon does not start
     */
    public void startAll() throws IOException, InterruptedException {
        for (Host host : hosts) {
            if (host.hasAgent()) {
                start(host.name());
            }
        }
        if (!spec.bare()) {
            awaitFirstLeader();
        }
        startHostsWithoutAgents();
        if (spec.files() > 0) {
            try {
                RecoveryWait.awaitSteadyState(this, spec.scaled(FIRST_LEADER_LIMIT));
            } catch (TimeoutException timeout) {
                throw new LabException(timeout.getMessage(), timeout);
            }
        }
    }

    /** Starts chunkservers, metaloggers and clients, in this order; in a lab with generated files, several at a time. */
    public void startHostsWithoutAgents() throws IOException, InterruptedException {
        List<Callable<Host>> starts = hosts.stream()
                .filter(host -> !host.hasAgent())
                .<Callable<Host>>map(host -> () -> {
                    daemons.start(host);
                    return host;
                })
                .toList();
        try (ExecutorService pool = Executors.newFixedThreadPool(spec.files() > 0 ? CONCURRENT_STARTS : 1)) {
            try {
                for (Future<Host> started : starts.stream().map(pool::submit).toList()) {
                    started.get(); // Each start has its own timeout.
                }
            } catch (ExecutionException failed) {
                throw new LabException(String.valueOf(failed.getCause().getMessage()), failed);
            } finally {
                pool.shutdownNow();
            }
        }
    }

    private void awaitFirstLeader() throws IOException, InterruptedException {
        Duration timeout = spec.scaled(FIRST_LEADER_LIMIT);
        try {
            awaitLeader(0, timeout);
        } catch (TimeoutException none) {
            StringBuilder story = new StringBuilder("no agent leads within " + timeout.toSeconds() + " s");
            for (Host host : hosts) {
                logTail(host.name(), 15).forEach(line -> story.append('\n').append(line));
            }
            throw new LabException(story.toString(), none);
        }
    }

    /**
     * Allows mounts only from the clients' and candidates' own addresses and with this password, which the lab's mounts then use.
     * Call it before anything runs.
     */
    public void restrictExports(String password) throws IOException {
        new HostFiles(spec).restrictExports(password);
    }

    /** Mounts the file system on a client, unless it is mounted; returns where. */
    public Path mount(String client) throws IOException, InterruptedException {
        Host host = host(client);
        if (host.kind() != HostKind.CLIENT) {
            throw new LabException(client + " is no client");
        }
        daemons.start(host);
        return host.mountPoint();
    }

    /**
     * Starts an additional mfsmount on a client. It has its own session and empty caches, in the kernel and in mfsmount, so it
     * shows what the master and the chunkservers have stored. The caller must close it.
     */
    public TemporaryMount mountTemporarily(String client) throws IOException, InterruptedException {
        Host host = host(client);
        Path directory = Files.createTempDirectory(host.directory(), "mnt");
        daemons.mount(host, directory);
        return new TemporaryMount(directory);
    }

    /**
     * An additional mount, see {@link #mountTemporarily}.
     *
     * @param path its mount point
     */
    public record TemporaryMount(Path path) implements AutoCloseable {
        /** Unmounts it. Does not wait for its mfsmount, which takes two more seconds to exit (4.59.2). */
        @Override
        public void close() throws IOException {
            try {
                Mounts.detach(path);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new LabException("interrupted while unmounting " + path, interrupted);
            }
            Files.delete(path);
        }
    }

    /** Installs another MooseFS on a host. What runs there goes on as it is until it is started again. */
    public void install(String host, MooseFs version) throws IOException {
        HostFiles.install(version, host(host));
    }

    /** The processes on a host that are meant. */
    public List<HostProcess> processes(String host, ProcessSelector selector) throws IOException {
        return host(host).processes(selector);
    }

    /**
     * A host as it was when looked at.
     *
     * @param linked whether its network link is whole
     * @param agent what its agent says; empty when none answers
     */
    public record HostView(Host host, boolean linked, List<HostProcess> processes, Optional<AgentStatus> agent) {}

    /** Every host as it is now. A hanging agent costs a second. */
    public List<HostView> status() throws IOException, InterruptedException {
        Set<String> linked = network.attached();
        List<HostView> views = new ArrayList<>();
        for (Host host : hosts) {
            views.add(new HostView(
                    host,
                    linked.contains(host.name()),
                    host.processes(ProcessSelector.ALL),
                    host.hasAgent() ? status(host) : Optional.empty()));
        }
        return views;
    }

    /** What the agent says that leads by its own word: the one with the highest epoch if several do. */
    public Optional<AgentStatus> leader() throws InterruptedException {
        return agents().stream().filter(AgentStatus::leads).max(Comparator.comparingLong(AgentStatus::epoch));
    }

    /** What every agent that answers says. One that hangs costs a second. */
    public List<AgentStatus> agents() {
        return hosts.stream()
                .filter(Host::hasAgent)
                .gather(Gatherers.mapConcurrent(hosts.size(), Lab::status))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<AgentStatus> status(Host host) {
        try {
            return Optional.of(new Agent(host.controlSocket()).status());
        } catch (IOException silent) {
            return Optional.empty();
        }
    }

    /** The agent of a host. */
    public Agent agent(String host) throws LabException {
        return new Agent(host(host).controlSocket());
    }

    /** The leaderships so far, oldest first, as the leader knows them. */
    public List<Takeover> history() throws IOException, InterruptedException {
        AgentStatus leader = someLeader();
        return agent(leader.node()).history();
    }

    /** The first takeover of a later epoch whose mfsmaster came to listen, if the leader knows of one. */
    public Optional<Takeover> takeoverSince(long epoch) throws IOException, InterruptedException {
        return agent(someLeader().node()).takeoverSince(epoch);
    }

    /** Asks the leader to hand over, to this candidate or to whoever is best. */
    public void switchover(Optional<String> target) throws IOException, InterruptedException {
        AgentStatus leader = someLeader();
        agent(leader.node()).switchover(target);
    }

    /** A busy machine's agent may not answer the first question. */
    private AgentStatus someLeader() throws IOException, InterruptedException {
        try {
            return awaitLeader(0, LEADER_LIMIT);
        } catch (TimeoutException e) {
            throw new LabException("nobody leads", e);
        }
    }

    /** Waits until some agent leads an epoch above this one; returns what it says. */
    public AgentStatus awaitLeader(long aboveEpoch, Duration limit)
            throws IOException, InterruptedException, TimeoutException {
        return Await.value(
                "a leader above epoch " + aboveEpoch,
                limit,
                () -> leader().filter(status -> status.epoch() > aboveEpoch && status.leaseRemainingMillis() > 0));
    }

    /** Waits until the leader knows this candidate as a hot standby. */
    public void awaitHot(String host, Duration limit) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                host + " as a hot standby",
                limit,
                () -> leader().flatMap(status -> status.node(host))
                        .filter(AgentStatus.Node::hot)
                        .isPresent());
    }

    /** Waits until clients are told of nothing that some standby lacks. */
    public void awaitSynchronous(Duration limit) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "a synchronous standby",
                limit,
                () -> leader().filter(status -> !status.synchronous().isEmpty()).isPresent());
    }

    /** Copies all log files to {@code directory/HOST/}. */
    public void copyLogs(Path directory) throws IOException {
        for (Host host : hosts) {
            Path target = Files.createDirectories(directory.resolve(host.name()));
            for (Path log : host.logs()) {
                Files.copy(log, target.resolve(log.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    /** The last lines of each log of a host, under the file's name. */
    public List<String> logTail(String host, int lines) throws IOException {
        List<String> tail = new ArrayList<>();
        for (Path log : host(host).logs()) {
            tail.add("==> " + log + " <==");
            tail.addAll(Host.tail(log, lines));
        }
        return tail;
    }

    /** Removes the lab: processes, mounts, namespaces, files. */
    @Override
    public void close() throws IOException {
        try {
            new Teardown(spec.home(), spec.name()).run();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new LabException("lab " + spec.name() + " is not removed", interrupted);
        }
    }

    private int signal(String host, ProcessSelector selector, Signals signal) throws IOException, InterruptedException {
        List<Long> pids = pids(host, selector);
        signal.send(pids);
        return pids.size();
    }

    private List<Long> pids(String host, ProcessSelector selector) throws IOException {
        return processes(host, selector).stream().map(HostProcess::pid).toList();
    }
}
