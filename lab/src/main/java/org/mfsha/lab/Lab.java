package org.mfsha.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.system.NetworkNamespace;
import org.mfsha.lab.system.Signals;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Controls a test cluster whose hosts are network namespaces: starts daemons, injects faults and queries the agents.
 *
 * <p>Hosts are identified by name. A lab is not tied to the process that created it, and several processes may use it
 * concurrently. Requires root.
 */
public final class Lab implements AutoCloseable {
    /** The virtual IP of the leader. It is the same in every lab. */
    public static final String VIRTUAL_IP = LabNetwork.VIRTUAL_IP;

    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(20);

    /** Tests and the guard end an mfsmaster only with SIGKILL or SIGTERM. */
    private static final Pattern INCIDENT = Pattern.compile("mfsmaster exited \\((?!signal 9\\)|signal 15\\)|code "
            + "0\\))|mfsmaster terminated:|ERROR the recovery proxy failed");

    private final LabSpec spec;
    private final List<Host> hosts;
    private final LabNetwork network;
    private final Daemons daemons;
    private final Map<String, Long> lastPowerOffNanos = new ConcurrentHashMap<>();

    Lab(LabSpec spec) throws IOException {
        Commands.prepare();
        this.spec = spec;
        this.hosts = spec.hosts();
        this.network = new LabNetwork(spec.name());
        this.daemons = new Daemons(spec);
    }

    /**
     * Creates a lab and starts all its daemons. Waits for a leader if the lab has agents, and for chunk registration if
     * it has generated files. On failure, the lab is removed.
     *
     * @throws LabException if a lab with this name already exists, or a daemon does not start
     */
    public static Lab up(LabSpec spec) throws IOException, InterruptedException {
        return up(spec, _ -> {});
    }

    /** Like {@link #up(LabSpec)}, but runs {@code preparation} before any daemon starts. */
    public static Lab up(LabSpec spec, Preparation preparation) throws IOException, InterruptedException {
        return new LabCreator(spec).create(lab -> {
            preparation.apply(lab);
            new HostFiles(spec).populate(lab);
            lab.startAll();
        });
    }

    /** Modifies a newly created lab before any daemon starts. */
    public interface Preparation {
        void apply(Lab lab) throws IOException, InterruptedException;
    }

    /** Creates a lab without starting any daemon, so that the caller can still modify the hosts' files. */
    public static Lab prepare(LabSpec spec) throws IOException, InterruptedException {
        return new LabCreator(spec).create(lab -> new HostFiles(spec).populate(lab));
    }

    /** Opens an existing lab in the default home directory. The lab may have been created by another process. */
    public static Lab open(String name) throws IOException {
        return new Lab(LabSpec.load(LabNames.defaultHome(), name));
    }

    /** Removes a lab, or its remains, from the default home directory. Does nothing if the lab does not exist. */
    public static void down(String name) throws IOException, InterruptedException {
        down(LabNames.defaultHome(), name);
    }

    /** Like {@link #down(String)}, for a lab in the given home directory. */
    public static void down(Path home, String name) throws IOException, InterruptedException {
        new Teardown(home, name).run();
    }

    /** Returns the specification from which this lab was created. */
    public LabSpec spec() {
        return spec;
    }

    /** Returns the cached metadata file that a lab with generated files starts from. */
    public Path generatedMetadata() throws IOException, InterruptedException {
        return new MetadataGenerator(LabNames.metadataCache())
                .metadata(hosts.getFirst().moosefs(), spec.files());
    }

    /** Returns the hosts of the specification, in start order. */
    public List<Host> hosts() {
        return hosts;
    }

    /** Returns the {@link #hosts}, and then that of the {@link DrainedChunkserver} if the lab has one. */
    public List<Host> allHosts() {
        return Stream.concat(hosts.stream(), DrainedChunkserver.of(this).stream())
                .toList();
    }

    /** Returns the hosts of one kind. */
    public List<Host> hosts(HostKind kind) {
        return hosts.stream().filter(host -> host.kind() == kind).toList();
    }

    /** Returns the hosts that have a chunkserver, including nodes, but without a drained chunkserver. */
    public List<Host> chunkserverHosts() {
        return chunkservers().stream().map(ChunkserverInstance::host).distinct().toList();
    }

    List<ChunkserverInstance> chunkservers() {
        return hosts.stream().map(ChunkserverInstance::on).flatMap(List::stream).toList();
    }

    /** Returns the name of the first candidate other than the given one. */
    public String otherCandidate(String candidate) {
        return hosts(HostKind.CANDIDATE).stream()
                .map(Host::name)
                .filter(name -> !name.equals(candidate))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the namespace that contains the bridge. All traffic between hosts can be captured there on {@code br0}.
     */
    public NetworkNamespace bridgeNamespace() {
        return LabNames.network(spec.name());
    }

    /** Returns the host with this name. */
    public Host host(String name) throws LabException {
        return allHosts().stream()
                .filter(host -> host.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new LabException(
                        "host \"" + name + "\" does not exist in lab " + spec.name() + "; valid hosts: "
                                + allHosts().stream().map(Host::name).collect(Collectors.joining(" "))));
    }

    /**
     * Returns whether a host holds the virtual IP. Every failover tool assigns it to the host that is to serve next.
     */
    public boolean hasVirtualIp(String host) throws IOException, InterruptedException {
        return network.hasVirtualIp(host(host));
    }

    /** Isolates a host from the network. Its interface keeps the carrier. */
    public void cut(String host) throws IOException, InterruptedException {
        Link.of(host(host)).cut();
    }

    /** Simulates an unplugged cable: the host is isolated and its interface loses the carrier. */
    public void unplug(String host) throws IOException, InterruptedException {
        Link.of(host(host)).unplug();
    }

    /** Restores the link of a host after {@link #cut} or {@link #unplug}. Nothing else on the host is changed. */
    public void heal(String host) throws IOException, InterruptedException {
        Link.of(host(host)).heal();
    }

    /**
     * Sends SIGKILL to the selected processes. Does not wait for them to exit.
     *
     * @return the number of selected processes
     */
    public int kill(String host, ProcessSelector selector) throws IOException, InterruptedException {
        return signal(host, selector, Signals.KILL);
    }

    /** Sends SIGSTOP to the selected processes and returns their number. */
    public int freeze(String host, ProcessSelector selector) throws IOException, InterruptedException {
        return signal(host, selector, Signals.STOP);
    }

    /** Throws an exception if a signal was sent to no process, that is, if {@code processes} is 0. */
    public static void requireMatch(int matched, ProcessSelector selector, String host) throws LabException {
        if (matched == 0) {
            throw new LabException("no process on " + host + " matches \"" + selector + "\"");
        }
    }

    /** Freezes the selected processes for the given time. The time is not exceeded even on a busy machine. */
    public void freezeFor(String host, ProcessSelector selector, Duration duration)
            throws IOException, InterruptedException {
        Signals.freezeFor(pids(host, selector), duration);
    }

    /** Sends SIGCONT to the selected processes and returns their number. */
    public int thaw(String host, ProcessSelector selector) throws IOException, InterruptedException {
        return signal(host, selector, Signals.CONT);
    }

    /**
     * Simulates a power failure of these hosts at the same instant. Cuts their links, so that other hosts receive no
     * packets caused by the shutdown. Then kills all processes and clears the volatile kernel state (additional
     * addresses, firewall rules). A host with a {@link HostDisk} loses what it has not synced, and its remaining files
     * can be read on return; other hosts keep all files. The next agent on each host reads a new boot ID.
     */
    public void powerOff(String... names) throws IOException, InterruptedException {
        cutPower(false, names);
    }

    /**
     * Like {@link #powerOff}, but the chunkservers lose nothing. This is for faults of several hosts, after which no
     * copy of a chunk would have the latest writes.
     */
    public void powerOffKeepingChunks(String... names) throws IOException, InterruptedException {
        cutPower(true, names);
    }

    private void cutPower(boolean keepsChunks, String... names) throws IOException, InterruptedException {
        List<Host> victims = new ArrayList<>();
        for (String name : names) {
            victims.add(host(name));
        }
        long cutNanos = new Power(spec).cut(victims, keepsChunks);
        victims.forEach(victim -> lastPowerOffNanos.put(victim.name(), cutNanos));
    }

    /**
     * Shuts a host down as systemd does, without a preceding {@code mfsha step-down}, and powers it off. A leader's
     * agent switches over first. Mounts on the host are killed. A chunkserver that a mount keeps writing to takes about
     * a minute to exit (docs/reference/moosefs-defects.md).
     */
    public void shutDown(String host) throws IOException, InterruptedException, TimeoutException {
        Power.stopCleanly(host(host));
        powerOff(host);
    }

    /** Returns when this object last powered off each candidate, as {@link System#nanoTime()}, oldest first. */
    public List<Long> candidatePowerOffNanos() {
        return hosts(HostKind.CANDIDATE).stream()
                .flatMap(host -> Stream.ofNullable(lastPowerOffNanos.get(host.name())))
                .sorted()
                .toList();
    }

    /** Stops the mfsmaster of a lab without agents cleanly, and starts it again. The timeout applies to its exit. */
    public void restartPlainMaster(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        Host host = hosts().getFirst();
        String program = host.moosefs().program("mfsmaster").toString();
        Commands.run(host.namespace()
                .inside(List.of(program, "-c", host.etc("mfsmaster.cfg").toString(), "stop")));
        Await.until(
                "the exit of mfsmaster",
                timeout,
                () -> host.processes(ProcessSelector.MFSMASTER).isEmpty());
        start(host.name());
    }

    /** Restores the link of a host and starts its daemons. */
    public void powerOn(String host) throws IOException, InterruptedException {
        heal(host);
        start(host);
    }

    /**
     * Starts the daemons of a host that are not running. Waits until MooseFS daemons are ready, but does not wait for
     * an agent.
     */
    public void start(String host) throws IOException, InterruptedException {
        daemons.start(host(host));
    }

    /**
     * Starts all daemons, agents first. In a lab with agents, the other daemons start after a leader has been elected.
     *
     * @throws LabException if no leader is elected within a minute, or a daemon does not start
     */
    public void startAll() throws IOException, InterruptedException {
        new LabStartup(this, daemons).startAll();
    }

    /**
     * Starts chunkservers, metaloggers and clients, in this order; in a lab with generated files, several at a time.
     */
    public void startHostsWithoutAgents() throws IOException, InterruptedException {
        new LabStartup(this, daemons).startHostsWithoutAgents();
    }

    /**
     * Allows mounts only from the clients' and candidates' own addresses and with this password, which the lab's mounts
     * then use. Call it before anything runs.
     */
    public void restrictExports(String password) throws IOException {
        new HostFiles(spec).restrictExports(password);
    }

    /** Mounts the file system on a client or a candidate unless it is mounted, and returns the mount point. */
    public Path mount(String client) throws IOException, InterruptedException {
        Host host = host(client);
        if (host.kind() != HostKind.CLIENT && host.kind() != HostKind.CANDIDATE) {
            throw new LabException(client + " is not a client or a candidate");
        }
        daemons.prepare(host);
        daemons.mount(host);
        return host.mountPoint();
    }

    /**
     * Starts an additional mfsmount on a client. It has its own session and empty caches, in the kernel and in
     * mfsmount, so it shows what the master and the chunkservers have stored. The caller must close it, or
     * leave it until the lab is removed.
     *
     * @param options further arguments of mfsmount
     */
    public TemporaryMount mountTemporarily(String client, String... options) throws IOException, InterruptedException {
        Host host = host(client);
        Path directory = Files.createTempDirectory(host.directory(), "mnt");
        daemons.mount(host, directory, List.of(), List.of(options));
        return new TemporaryMount(directory);
    }

    /**
     * An additional mount, see {@link #mountTemporarily}.
     *
     * @param path its mount point
     */
    public record TemporaryMount(Path path) implements AutoCloseable {
        /** Unmounts the file system. Does not wait for mfsmount, which takes two more seconds to exit (4.59.2). */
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

    /**
     * Starts a chunkserver on a candidate or witness, and waits until it has connected. It does not restart with its
     * host.
     *
     * @param reconnectionDelay its {@code MASTER_RECONNECTION_DELAY} in seconds
     */
    public void addChunkserver(String host, int reconnectionDelay) throws IOException, InterruptedException {
        new HostFiles(spec).addChunkserver(host(host), reconnectionDelay);
        daemons.startChunkserver(host(host));
    }

    /**
     * Adds a chunkserver to a candidate, which starts with its host. Call this before anything runs.
     */
    public void installChunkserver(String host) throws IOException, InterruptedException {
        new HostFiles(spec).installChunkserver(host(host));
    }

    /** Installs another MooseFS version on a host. Running daemons are not affected until they are restarted. */
    public void install(String host, MooseFs version) throws IOException {
        HostFiles.install(version, host(host));
    }

    /** Makes a client or chunkserver connect to another address than the virtual IP from its next start. */
    public void setMasterHost(String host, String address) throws IOException {
        HostFiles.setMasterHost(host(host), address);
    }

    /** Returns the processes on a host that match the selector. */
    public List<HostProcess> processes(String host, ProcessSelector selector) throws IOException {
        return host(host).processes(selector);
    }

    /**
     * The observed state of one host.
     *
     * @param linked whether the host is connected to the bridge
     * @param agent the status reported by the host's agent; empty if no agent replied
     */
    public record HostStatus(Host host, boolean linked, List<HostProcess> processes, Optional<AgentStatus> agent) {}

    /** Returns the current state of every host. An unresponsive agent delays the call by one second. */
    public List<HostStatus> status() throws IOException, InterruptedException {
        Set<String> linked = network.attached();
        List<HostStatus> statuses = new ArrayList<>();
        for (Host host : allHosts()) {
            statuses.add(new HostStatus(
                    host,
                    linked.contains(host.name()),
                    host.processes(ProcessSelector.ALL),
                    host.hasAgent() ? status(host) : Optional.empty()));
        }
        return statuses;
    }

    /**
     * Returns the status of the agent that reports itself as the leader. If several do, selects the one with the
     * highest epoch.
     */
    public Optional<AgentStatus> leader() throws InterruptedException {
        return agents().stream().filter(AgentStatus::isLeader).max(Comparator.comparingLong(AgentStatus::epoch));
    }

    /** Returns the status of every agent that replies. An unresponsive agent delays the call by one second. */
    public List<AgentStatus> agents() {
        return hosts.stream()
                .filter(Host::hasAgent)
                .gather(Gatherers.mapConcurrent(hosts.size(), Lab::status))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<AgentStatus> status(Host host) {
        return new AgentClient(host.controlSocket()).poll();
    }

    /** Returns the command line of mfsha for a host's configuration. The caller must run it in the host's namespace. */
    public List<String> mfshaCommand(Host host, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(spec.agentProgram().toString()));
        command.addAll(arguments);
        command.addAll(List.of("-c", host.etc("mfsha.cfg").toString()));
        return command;
    }

    /** Returns a client for the agent on a host. */
    public AgentClient agent(String host) throws LabException {
        return new AgentClient(host(host).controlSocket());
    }

    /** Returns the leader's takeover history, oldest first. */
    public List<TakeoverInfo> history() throws IOException, InterruptedException {
        AgentStatus leader = awaitAnyLeader();
        return agent(leader.node()).history();
    }

    /**
     * Returns the first takeover in the leader's history that has a higher epoch and whose mfsmaster started listening.
     */
    public Optional<TakeoverInfo> takeoverSince(long epoch) throws IOException, InterruptedException {
        return agent(awaitAnyLeader().node()).takeoverSince(epoch);
    }

    /** Requests a switchover to the given candidate, or to the best candidate if {@code target} is empty. */
    public void switchover(Optional<String> target) throws IOException, InterruptedException {
        AgentStatus leader = awaitAnyLeader();
        agent(leader.node()).switchover(target);
    }

    /** Returns the leader's status. Polls, because on a busy machine the first request may time out. */
    private AgentStatus awaitAnyLeader() throws IOException, InterruptedException {
        try {
            return awaitLeader(0, LEADER_TIMEOUT);
        } catch (TimeoutException e) {
            throw new LabException("the cluster has no leader", e);
        }
    }

    /** Waits until an agent is the leader in a higher epoch and holds a lease. Returns the status of that agent. */
    public AgentStatus awaitLeader(long aboveEpoch, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        return Await.value(
                "a leader with an epoch above " + aboveEpoch,
                timeout,
                () -> leader().filter(status -> status.epoch() > aboveEpoch && status.leaseRemainingMillis() > 0));
    }

    /** Waits until the leader reports this candidate as a hot standby. */
    public void awaitHot(String host, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                host + " to become a hot standby",
                timeout,
                () -> leader().flatMap(status -> status.node(host).filter(status::isReady))
                        .isPresent());
    }

    /** Waits until all chunkservers have reported their disks. Until then, new chunks get too few copies. */
    public void awaitChunkserverDisks(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        awaitChunkserverDisks(chunkservers().size(), timeout);
    }

    /**
     * Waits until this many chunkservers have reported their space. Until then, new chunks get too few copies. A
     * drained chunkserver does not count.
     */
    public void awaitChunkserverDisks(int count, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Optional<String> drained = DrainedChunkserver.of(this).map(Host::address);
        Await.until(count + " chunkservers to report their disks", timeout, () -> {
            ChunkserverList list = queryMaster(timeout, MasterProbe::chunkservers);
            return list.servers().stream()
                            .filter(server -> server.disks() != ChunkserverList.Disks.NONE)
                            .filter(server -> !drained.equals(Optional.of(server.address())))
                            .count()
                    == count;
        });
    }

    /** Sends requests to a master. */
    public interface MasterQuery<T> {
        /** Returns the result of the requests. */
        T ask(MasterProbe master) throws IOException;
    }

    /** Queries the master at the virtual IP. The timeout applies to connecting and to each request. */
    public <T> T queryMaster(Duration timeout, MasterQuery<T> query) throws IOException, InterruptedException {
        var master = new InetSocketAddress(VIRTUAL_IP, spec.ports().clients());
        Host origin = hosts(HostKind.CLIENT).stream().findFirst().orElse(hosts().getLast());
        return origin.namespace().call(() -> {
            try (MasterProbe probe = MasterProbe.connect(master, timeout)) {
                return query.ask(probe);
            }
        });
    }

    /** Waits until the leader reports at least one synchronous standby. */
    public void awaitSynchronous(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "a synchronous standby",
                timeout,
                () -> leader().filter(status -> !status.synchronous().isEmpty()).isPresent());
    }

    /** Copies all log files to {@code directory/HOST/}. */
    public void copyLogs(Path directory) throws IOException {
        for (Host host : allHosts()) {
            Path target = Files.createDirectories(directory.resolve(host.name()));
            for (Path log : host.logs()) {
                Optional<byte[]> content = Host.readLog(log);
                if (content.isPresent()) {
                    Files.write(target.resolve(log.getFileName()), content.get());
                }
            }
        }
    }

    /** Returns the last lines of each log file of a host, each preceded by a header with the file's path. */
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
            throw new LabException("interrupted while removing lab " + spec.name(), interrupted);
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

    /**
     * Returns the agents' log lines about events that no fault excuses: an mfsmaster that crashed or terminated by
     * itself, and a recovery in which clients were not proxied.
     */
    public List<String> incidents() throws IOException {
        List<String> lines = new ArrayList<>();
        for (Host host : hosts) {
            Host.tail(host.logDirectory().resolve("agent.log"), Integer.MAX_VALUE).stream()
                    .filter(INCIDENT.asPredicate())
                    .forEach(line -> lines.add(host.name() + ": " + line));
        }
        return lines;
    }
}
