package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.DeletionEnvironment;
import org.mfsha.agent.cluster.DeletionProtocol;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.EvictionStore;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.MessageDispatcher;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.PeerFilter;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.takeover.TakeoverTimer;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.gate.Gate;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.installation.InterposerProbe;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.storage.PeerIncarnations;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.TestOwnership;
import org.mfsha.node.testing.Await;

/**
 * A candidate with a hot standby, whose guard, gate, mfsmaster and virtual IP are fakes. Needs no privileges. The test
 * takes the place of the core: it executes actions on its own thread and reads the resulting events.
 */
final class CandidateFixture implements AutoCloseable {
    static final NodeId SELF = new NodeId("m2");
    static final NodeId PREVIOUS_LEADER = new NodeId("m1");

    /** The lineage of the standby: epoch 1. */
    static final Lineage BEFORE = ArchiveFixtures.lineage(1);

    /** The version that follows the standby's last entry. */
    static final long END = 11;

    /** Makes the takeover append an entry that disconnects this session. */
    private static final String SESSION = "SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,167772161,%2Fmnt):1";

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    final CallLog calls = new CallLog();
    final KnownConnections knownConnections = new KnownConnections();
    final List<Message> sent = new CopyOnWriteArrayList<>();
    final FakeVirtualIp virtualIp;
    final ReplicaDirStore store;
    final MasterLauncher launcher;
    final Cluster cluster;
    final ReplicaController replica;

    /** The guard that was started last. */
    volatile FakeGuard guard;

    /** Whether mfsmaster reports that it is listening as soon as the gate opens. */
    volatile boolean masterStarts = true;

    /** Whether the interposer's self-test passes. */
    volatile boolean selfTestPasses = true;

    /** Whether the self-test has a result. */
    volatile boolean selfTestIsConclusive = true;

    /** Whether the next mfsmaster loads the library. */
    volatile boolean loadsInterposer = true;

    /** The processes that load the library in place of the fake mfsmasters. */
    private final List<Process> libraryHosts = new CopyOnWriteArrayList<>();

    private final Path root;
    private final ServerSocket metaloggerPort = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    private final int agentPort = freeUdpPort();
    private final Settings settings;
    private final ActionRunner runner;

    /** The settings that tests vary. */
    record Settings(ElectionMode election, SynchronousStandbys.Mode sync, long hangMillis, long startTimeoutMillis) {
        static final Settings DEFAULT =
                new Settings(ElectionMode.MAJORITY, SynchronousStandbys.Mode.OFF, 600_000, 60_000);

        Settings withElection(ElectionMode mode) {
            return new Settings(mode, sync, hangMillis, startTimeoutMillis);
        }

        Settings withSync(SynchronousStandbys.Mode mode) {
            return new Settings(election, mode, hangMillis, startTimeoutMillis);
        }

        Settings withHangMillis(long millis) {
            return new Settings(election, sync, millis, startTimeoutMillis);
        }

        Settings withStartTimeoutMillis(long millis) {
            return new Settings(election, sync, hangMillis, millis);
        }
    }

    /**
     * Creates the candidate in a directory that is empty or has the data of another one, and returns when its standby
     * is hot.
     */
    CandidateFixture(Path root, Settings settings) throws Exception {
        this(root, settings, _ -> {});
    }

    /** @param beforeStart may set the switches of the fake mfsmaster */
    CandidateFixture(Path root, Settings settings, Consumer<CandidateFixture> beforeStart) throws Exception {
        beforeStart.accept(this);
        this.root = root;
        this.settings = settings;
        PosixFileAttributes owner = Files.readAttributes(root, PosixFileAttributes.class);
        var cfg = new StringBuilder();
        cfg.append("WORKING_USER = " + owner.owner().getName() + "\n");
        cfg.append("WORKING_GROUP = " + owner.group().getName() + "\n");
        for (SettingsFile file : EnumSet.complementOf(EnumSet.of(SettingsFile.MASTER))) {
            cfg.append(file.key() + " = " + root.resolve(file.defaultName()) + "\n");
        }
        Files.writeString(root.resolve("mfsmaster.cfg"), cfg);
        Config config = config(settings);
        this.store = new ReplicaDirStore(root.resolve("data"), TestOwnership.of(root));
        if (store.newestReplicaDir().isEmpty()) {
            append(ArchiveFixtures.writeReplica(store.nextReplicaDir(), BEFORE, 1, END - 1), END - 1, SESSION);
        }
        this.virtualIp = new FakeVirtualIp(calls, config.master().ports());
        this.launcher = new MasterLauncher(config, store.runDirectory(), () -> false, new FakeKernel());
        this.cluster = cluster(config);
        var unmanaged = new UnmanagedMaster(config);
        this.replica = cluster.newReplicaController(
                config,
                new CandidateHost(
                        store,
                        launcher,
                        virtualIp.parts(),
                        knownConnections,
                        unmanaged,
                        cluster.newCopyVerifier(config.local().dataPath()),
                        new ReplyRecords()),
                List::of);
        this.runner = new ActionRunner(
                _ -> {},
                (_, message) -> sent.add(message),
                Optional.of(replica),
                new TakeoverTimer(Duration.ZERO),
                _ -> {});
        Thread.ofPlatform().daemon().name("fake-metalogger-port").start(this::replyToBarriers);
        var tasks = new TaskTable(cluster.failed());
        AgentTasks.addReplica(tasks, replica);
        tasks.start();
        awaitStandby();
    }

    /** Returns the lineage of a takeover by this node that continues the standby's log. */
    static Lineage elected(long epoch) {
        return BEFORE.followedBy(new EpochRecord(epoch, SELF, END, EpochRecord.Reason.LEASE_LOST));
    }

    /** Returns a lease expiry that lies the given number of hours in the future. */
    static long inHours(long hours) {
        return BootClock.nanos() + TimeUnit.HOURS.toNanos(hours);
    }

    void execute(Action action) throws IOException {
        runner.execute(action);
    }

    /** Takes over in epoch 2, waits until mfsmaster is listening, and clears the call log. */
    void takeOver() throws Exception {
        execute(new Action.StartServing(elected(2), inHours(1), false));
        assertThat(nextEvent()).isEqualTo(new Event.MasterListening(2));
        // The leader unblocks the clients once more in the background.
        Await.until("the second unblocking", () -> Collections.frequency(calls.all(), "unblock clients") == 2);
        awaitIdle();
        calls.clear();
    }

    void reconfigure(UnaryOperator<Settings> change) throws Exception {
        cluster.members().reconfigure(config(change.apply(settings)));
        replica.reconfigure(cluster.members().config());
        awaitIdle();
    }

    /** Waits until the replica thread has run all tasks that are queued now. */
    void awaitIdle() throws Exception {
        reloadMaster();
    }

    void reloadMaster() throws Exception {
        replica.reloadMaster().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Waits until a standby has loaded a replica. */
    void awaitStandby() throws Exception {
        Await.until("a standby", () -> replica.activeFiles().isPresent() && !isServing());
        awaitIdle();
    }

    /** Makes the standby's mfsmaster crash, and waits until a new one has loaded the replica. */
    void restartStandby() throws Exception {
        FakeGuard old = guard;
        old.destroy();
        Await.until("a new guard", () -> !guard.equals(old));
        awaitStandby();
    }

    void awaitProblem(String text) {
        Await.until(text, () -> hasProblem(text));
    }

    boolean hasProblem(String text) {
        return cluster.problems().list().stream()
                .anyMatch(problem -> problem.message().contains(text));
    }

    boolean isServing() {
        return replica.report().serving().isPresent();
    }

    Position position() {
        return replica.status().position();
    }

    /** Returns the data directory of the running mfsmaster. */
    Path directory() {
        return replica.activeFiles().orElseThrow().replicaDir();
    }

    /** Returns the version that follows the last entry of the changelog in a data directory. */
    static long endOfChangelog(Path directory) throws IOException {
        return Files.readAllLines(directory.resolve("changelog.0.mfs")).size() + 1L;
    }

    /** Appends an entry to the changelog in a data directory, as mfsmaster does. */
    static void append(Path directory, long version, String operation) throws IOException {
        Files.writeString(
                directory.resolve("changelog.0.mfs"),
                version + ": " + (ArchiveFixtures.START_SECONDS + version) + "|" + operation + "\n",
                StandardOpenOption.APPEND);
    }

    /** Waits for the next input of the core that is not a change of this node's status. */
    EventQueue.Entry nextEntry() throws InterruptedException {
        return poll(TIMEOUT).orElseThrow(() -> new AssertionError("no event after the calls " + calls.all()));
    }

    Event nextEvent() throws InterruptedException {
        return ((EventQueue.Entry.PostedEvent) nextEntry()).event();
    }

    void assertNoEvent() throws Exception {
        awaitIdle();
        assertThat(poll(Duration.ZERO)).isEmpty();
    }

    Optional<EventQueue.Entry> poll(Duration timeout) throws InterruptedException {
        Optional<EventQueue.Entry> entry;
        do {
            entry = cluster.events().next(timeout.toNanos());
        } while (entry.filter(EventQueue.Entry.SelfChanged.class::isInstance).isPresent());
        return entry;
    }

    private final class FakeKernel implements MasterLauncher.Kernel {
        @Override
        public Process startGuard(List<String> command, Interposer interposer) throws IOException {
            var builder = new ProcessBuilder("cat");
            if (loadsInterposer) {
                interposer.addTo(builder.environment());
            }
            Process cat = builder.start();
            libraryHosts.add(cat);
            cat.getOutputStream().write('x');
            cat.getOutputStream().flush();
            assertThat(cat.getInputStream().read()).isEqualTo('x'); // The library connects before cat reads.
            var started = new FakeGuard(calls);
            guard = started;
            return started;
        }

        @Override
        public void attach(Interposer interposer, long pid) throws IOException {
            interposer.attach(libraryHosts.getLast().pid());
        }

        @Override
        public Optional<InterposerProbe.Failure> run(InterposerProbe probe) throws IOException {
            if (!selfTestIsConclusive) {
                throw new IOException("the host is overloaded");
            }
            return selfTestPasses
                    ? Optional.empty()
                    : Optional.of(new InterposerProbe.Failure("mfsmaster is a fake", "use a real one"));
        }

        @Override
        public Gate openGate(Path directory, ChangelogFile changelog, long checkpointVersion) throws IOException {
            calls.run("create gate");
            return new Gate() {
                @Override
                public boolean poll(long pid) {
                    return true;
                }

                @Override
                public boolean isConnected() {
                    return true;
                }

                @Override
                public long passedBytes() {
                    return 0;
                }

                @Override
                public long replayedVersion() {
                    return changelog.nextVersion();
                }

                @Override
                public void flush() {}

                @Override
                public CompletableFuture<Void> finished() {
                    return new CompletableFuture<>();
                }

                @Override
                public void release() {
                    try {
                        calls.run("open gate");
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    if (masterStarts) {
                        guard.log("daemon initialized properly");
                    }
                }

                @Override
                public void close() {}
            };
        }
    }

    /** Serves the metalogger port like an idle mfsmaster: replies to version requests and sends no entries. */
    private void replyToBarriers() {
        while (!metaloggerPort.isClosed()) {
            try (Socket metalogger = metaloggerPort.accept()) {
                metalogger.setTcpNoDelay(true);
                var in = new DataInputStream(metalogger.getInputStream());
                while (!metaloggerPort.isClosed()) {
                    int type = in.readInt();
                    byte[] payload = in.readNBytes(in.readInt());
                    if (type == Packet.GET_VERSION) {
                        ByteBuffer reply = ByteBuffer.allocate(2 * Integer.BYTES + payload.length);
                        reply.putInt(Packet.VERSION).putInt(payload.length).put(payload);
                        metalogger.getOutputStream().write(reply.array());
                    }
                }
            } catch (IOException _) {
                // The metalogger has disconnected, or the test is over.
            }
        }
    }

    private Config config(Settings values) {
        var self = new Node(SELF.name(), Addresses.parse("127.0.0.1"), NodeKind.CANDIDATE);
        var other = new Node(PREVIOUS_LEADER.name(), Addresses.parse("127.0.0.2"), NodeKind.CANDIDATE);
        Path noProgram = Path.of("/bin/true");
        return new TestConfig(new ClusterConfig(self, List.of(other, self), agentPort, values.election(), 1_200))
                .virtualIp(new VirtualIpConfig(Inet4Address.ofLiteral("192.0.2.100"), 24, "fake0"))
                .ports(new MasterPorts(metaloggerPort.getLocalPort(), 2, 3)) // No program listens on ports 2 and 3.
                .set("MASTER_PROGRAM", noProgram)
                .set("GUARD_PROGRAM", noProgram)
                .set("MASTER_CFG", root.resolve("mfsmaster.cfg"))
                .set("MASTER_DATA_PATH", root.resolve("installation"))
                .set("DATA_PATH", root.resolve("data"))
                .set("MASTER_HANG_MILLIS", values.hangMillis())
                .set("START_TIMEOUT_MILLIS", values.startTimeoutMillis())
                .set("CHUNKSERVER_WAIT_MILLIS", 1_000)
                .set("SYNCHRONOUS", values.sync().name().toLowerCase(Locale.ROOT))
                .build();
    }

    private Cluster cluster(Config config) throws IOException {
        return cluster(config, knownConnections, root);
    }

    /** Creates the shared state of an agent, with a real network that the caller must close. */
    static Cluster cluster(Config config, KnownConnections knownConnections, Path root) throws IOException {
        var members = new Members(config, MemberSet.CONFIGURED);
        var filter = new PeerFilter(config, new ElectionSettings(List.of("m1", "m2"), 500), members);
        var peers = new PeerTable();
        peers.recordLeaderClock(1, System.currentTimeMillis());
        var dispatcher = new MessageDispatcher(
                peers,
                new PauseTracker(Optional::empty),
                knownConnections,
                new PeerIncarnations(config.local().dataPath()),
                filter);
        var network =
                new Network(members, filter, KeyRing.of(new ClusterKey(new byte[ClusterKey.BYTES])), 1, dispatcher);
        var view = new CurrentView(Views.idle(ReplicaStatus.EMPTY));
        var events = new EventQueue();
        return new Cluster(
                members,
                network,
                peers,
                dispatcher.health(),
                events,
                view,
                TakeoverHistory.open(root),
                new KnownChunkservers(),
                new DeletionProtocol(new DeletionEnvironment(members, view, network), Duration.ofMillis(500), 0),
                new EvictionStore(root),
                new StepDown(members, network, peers, events, view),
                new ProblemRegistry(members.cluster().self().name()),
                new CountDownLatch(1));
    }

    static int freeUdpPort() throws IOException {
        try (var socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Stops the candidate. A replica build cannot be cancelled and writes files, so it must finish first. */
    @Override
    public void close() throws IOException {
        try (metaloggerPort;
                replica) {
            Await.until(
                    "the end of the replica build", () -> replica.activeFiles().isPresent());
        } finally {
            libraryHosts.forEach(Process::destroyForcibly);
            cluster.network().close();
        }
    }
}
