package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.leader.RawMount;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.control.ControlException;
import org.mfsha.node.control.OperationType;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Status;

/**
 * Runs whole agents in this process, each with a real guard and mfsmaster, at addresses of a random loopback network.
 * The firewall and ARP are fakes, and the virtual IP belongs to the mfsmaster that listens at it. There is no
 * chunkserver. Requires root. Must be used by one test at a time.
 */
final class LoopbackCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> NAMES = List.of("m1", "m2", "w1");

    /** Keeps a busy machine from causing takeovers. */
    private static final int LEASE_MILLIS = 3_000;

    final int agentPort;
    private final int httpPort;
    private final MasterPorts ports;
    private final String network = "127." + ThreadLocalRandom.current().nextInt(100, 250) + "."
            + ThreadLocalRandom.current().nextInt(250) + ".";
    private final Path root = Files.createTempDirectory("mfsha-agents-");
    private final List<String> nodes;
    private final Map<String, Agent> running = new ConcurrentHashMap<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final Thread.UncaughtExceptionHandler previousHandler = Thread.getDefaultUncaughtExceptionHandler();

    private LoopbackCluster(List<String> nodes, String settings) throws Exception {
        this.nodes = nodes;
        List<Integer> free = freePorts();
        agentPort = free.get(0);
        httpPort = free.get(1);
        ports = new MasterPorts(free.get(2), free.get(3), free.get(4));
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path guard = Path.of(System.getProperty("mfsha.root"), "build", "native", "mfsha-guard");
        Files.writeString(root.resolve("guard"), "#!/bin/sh\nexec '" + guard + "' --external-address \"$@\"\n");
        Files.setPosixFilePermissions(root.resolve("guard"), PosixFilePermissions.fromString("rwx------"));
        String key = KeyFile.generate(new SecureRandom());
        for (String node : nodes) {
            Files.createDirectory(root.resolve(node));
            var _ = KeyFile.copy(file(node, "key"), key);
            configure(node, settings);
        }
    }

    /** Configures the candidates m1 and m2 and the witness w1, without starting them. */
    static LoopbackCluster withWitness() throws Exception {
        return new LoopbackCluster(NAMES, "WITNESSES = w1@NETWORK3\n");
    }

    /** Configures the candidates m1 and m2 for an external election, without starting them. */
    static LoopbackCluster withExternalElection() throws Exception {
        return new LoopbackCluster(NAMES.subList(0, 2), "ELECTION = external\nSYNCHRONOUS = off\n");
    }

    private static List<Integer> freePorts() throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < 5) {
                sockets.add(new ServerSocket(0));
            }
            return sockets.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    private void configure(String node, String settings) throws IOException {
        Path directory = root.resolve(node);
        Files.writeString(file(node, "mfsexports.cfg"), "* / rw,alldirs,maproot=0:0\n");
        Files.writeString(
                file(node, "mfsmaster.cfg"),
                """
                WORKING_USER = mfs
                WORKING_GROUP = mfs
                NICE_LEVEL = 0
                EXPORTS_FILENAME = %1$s/mfsexports.cfg
                TOPOLOGY_FILENAME = %1$s/mfstopology.cfg
                MULTILAN_IPMAP_FILENAME = %1$s/mfsipmap.cfg
                MATOML_LISTEN_HOST = %2$s
                """.formatted(directory, address(node).getHostAddress())
                        + ports.settings().entrySet().stream()
                                .map(port -> port.getKey() + " = " + port.getValue() + "\n")
                                .collect(Collectors.joining()));
        Path master = Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");
        String text = """
                NODE_NAME = %1$s
                CANDIDATES = m1@NETWORK1, m2@NETWORK2
                VIRTUAL_IP = NETWORK100/32
                INTERFACE = lo
                AGENT_PORT = %3$d
                HTTP_PORT = %4$d
                HTTP_LISTEN = %5$s
                LEASE_MILLIS = %6$d
                DETECTION_MILLIS = %6$d
                START_TIMEOUT_MILLIS = 60000
                MASTER_HANG_MILLIS = 60000
                CHUNKSERVER_WAIT_MILLIS = 0
                KEY_FILE = %2$s/key
                DATA_PATH = %2$s/data
                HOOKS_PATH = %2$s/hooks
                MASTER_CFG = %2$s/mfsmaster.cfg
                MASTER_DATA_PATH = %2$s/installation
                GUARD_PROGRAM = %7$s
                MASTER_PROGRAM = %8$s
                """.formatted(
                        node,
                        directory,
                        agentPort,
                        httpPort,
                        address(node).getHostAddress(),
                        LEASE_MILLIS,
                        root.resolve("guard"),
                        master);
        Files.createDirectory(file(node, "hooks"));
        Files.writeString(file(node, "mfsha.cfg"), (text + settings).replace("NETWORK", network));
    }

    /** Returns a path in a node's directory, which has its configuration, its {@code key} and its {@code data}. */
    Path file(String node, String name) {
        return root.resolve(node).resolve(name);
    }

    Inet4Address address(String node) {
        return Inet4Address.ofLiteral(network + (NAMES.indexOf(node) + 1));
    }

    /** Returns the address from which {@link #mount} connects. */
    Inet4Address clientAddress() {
        return Inet4Address.ofLiteral(network + 50);
    }

    /** Starts the agents that are not running. */
    void start(String... names) throws Exception {
        for (String node : names) {
            if (!running.containsKey(node)) {
                var config = new ConfigReader().read(file(node, "mfsha.cfg"));
                running.put(node, Agent.start(config, this::openVirtualIp, () -> stop(node)));
                Thread.setDefaultUncaughtExceptionHandler((_, failure) -> failures.add(failure));
            }
        }
    }

    private VirtualIp openVirtualIp(List<VirtualIpConfig> configs, MasterPorts masterPorts, KnownConnections known) {
        var fake = new FakeVirtualIp(
                new CallLog(), new MasterEndpoint(configs.getFirst().address(), masterPorts));
        fake.claimant = Optional.empty();
        // A leader reports to the other nodes only while it has a connection.
        fake.established =
                List.of(new ClientConnection(new InetSocketAddress(clientAddress(), 700), ports.metaloggers()));
        return fake.parts();
    }

    /** Stops an agent as SIGTERM does. */
    void stop(String node) {
        Agent agent = running.get(node);
        if (agent != null) {
            agent.close();
            agent.cluster.failed().countDown(); // Ends the threads that the exit of the process would end.
            running.remove(node);
        }
    }

    /** Stops agents at the same time. */
    void stopTogether(String... names) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (String node : names) {
            threads.add(Thread.ofPlatform().daemon().start(() -> stop(node)));
        }
        for (Thread thread : threads) {
            assertThat(thread.join(TIMEOUT)).as("the agent has stopped").isTrue();
        }
    }

    boolean isRunning(String node) {
        return running.containsKey(node);
    }

    /** Starts all agents, waits until each sees a leader and a synchronous hot standby, and returns the leader. */
    String awaitSteady() throws Exception {
        start(nodes.toArray(String[]::new));
        await("a leader and a hot standby", () -> {
            String leader = status("m1").leader().orElse("none");
            for (String node : nodes) {
                Status status = status(node);
                assertThat(status.leader()).as("%s", status).contains(leader);
                assertThat(status.nodes()).as("%s", status).allMatch(NodeStatus::reachable);
                assertThat(nodeIn(status, other(leader)).hot()).as("%s", status).isTrue();
                assertThat(status.synchronous().orElseThrow().standbys()).containsExactly(other(leader));
            }
        });
        return status("m1").leader().orElseThrow();
    }

    static String other(String candidate) {
        return candidate.equals("m1") ? "m2" : "m1";
    }

    static NodeStatus nodeIn(Status status, String name) {
        return status.nodes().stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Sends a request to a node's control socket, as a command does. */
    <Q extends Record, R> R request(String node, OperationType<Q, R> type, Q request) throws ControlException {
        return new ControlClient(file(node, "data/control.sock"), TIMEOUT).request(type, request);
    }

    Status status(String node) throws ControlException {
        return request(node, Api.STATUS, Api.EMPTY);
    }

    /** Waits until the assertions hold. On a busy machine, a request between the agents can time out meanwhile. */
    static void await(String description, ThrowingRunnable assertions) {
        Awaitility.await(description)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .ignoreException(ControlException.class)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .atMost(TIMEOUT)
                .untilAsserted(assertions);
    }

    /** Waits until a node's status passes the assertions. */
    void awaitStatus(String node, Consumer<Status> assertions) {
        await("the status on " + node, () -> assertions.accept(status(node)));
    }

    /** Returns the whole response of a node's HTTP server. */
    String get(String node, String path) throws IOException {
        try (var socket = new Socket(address(node), httpPort)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private InetSocketAddress clientEndpoint() {
        return new InetSocketAddress(Inet4Address.ofLiteral(network + 100), ports.clients());
    }

    /** Connects to the mfsmaster at the virtual IP. */
    MasterProbe probe() throws IOException {
        return MasterProbe.connect(clientEndpoint(), TIMEOUT);
    }

    /** Creates a session in the mfsmaster at the virtual IP. The caller must disconnect it. */
    RawMount mount() throws IOException {
        try (MasterProbe master = probe()) {
            var socket = new Socket(clientEndpoint().getAddress(), ports.clients(), clientAddress(), 0);
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            return new RawMount(socket, master.version());
        }
    }

    /** Creates a file in the root directory, and returns its inode when mfsmaster has confirmed that. */
    int create(String name) throws IOException {
        RawMount mount = mount();
        try {
            return mount.create(name);
        } finally {
            mount.disconnect();
        }
    }

    /** Returns the path of an inode, as the mfsmaster at the virtual IP has it. */
    String pathOf(int inode) throws IOException {
        try (MasterProbe master = probe()) {
            return master.path(inode);
        }
    }

    /** Sends a signal, such as {@code KILL}, to the mfsmaster that a node's guard has started. */
    void signalMaster(String node, String signal) throws IOException {
        String data = file(node, "data").toString();
        ProcessHandle master = ProcessHandle.current()
                .children()
                .filter(guard -> guard.info().commandLine().orElse("").contains(data))
                .flatMap(ProcessHandle::children)
                .findFirst()
                .orElseThrow();
        PrivateHost.execute("sh", "-c", "kill -" + signal + " " + master.pid());
    }

    /** Stops all agents, deletes their files, and fails if any thread has had an internal error. */
    @Override
    public void close() throws IOException {
        try {
            stopTogether(nodes.toArray(String[]::new));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            Thread.setDefaultUncaughtExceptionHandler(previousHandler);
            PrivateHost.execute("rm", "-rf", root.toString());
        }
        assertThat(failures).isEmpty();
    }
}
