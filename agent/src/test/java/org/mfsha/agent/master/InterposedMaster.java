package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MetaloggerEvent;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReplyRecord;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.testing.Await;

/**
 * Runs a real mfsmaster with the interposer on a {@link PrivateHost}, and receives its entries and reply records like a
 * standby. The test sets the release condition itself. A fixed limit has the effect of a standby that is cut off.
 */
public final class InterposedMaster {
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** A chunkserver refuses a master at a loopback address. */
    private static final String ADDRESS = "10.0.0.1";

    private static final MasterPorts PORTS = MasterPorts.DEFAULT;

    private final PrivateHost host;
    private final Path directory;
    private final Interposer interposer;
    private final List<AutoCloseable> connections = new ArrayList<>();
    private final List<ChangelogEntry> entries = new ArrayList<>();
    private final Map<Long, ReplyRecord> records = new HashMap<>();
    private Process process;
    private MetadataFile checkpoint;
    private MetaloggerClient standby;
    private MooseVersion version;

    /** Test code that uses the master. */
    public interface Trial {
        void run(InterposedMaster master) throws Exception;
    }

    private InterposedMaster(PrivateHost host, Path directory, Interposer interposer) {
        this.host = host;
        this.directory = directory;
        this.interposer = interposer;
    }

    /** Runs a trial with an empty file system. At first, all entries count as acknowledged. */
    public static void run(Path library, Trial trial) throws Exception {
        try (var host = new PrivateHost()) {
            Path directory = Files.createDirectory(host.config().master().dataPath());
            try (var interposer =
                    Interposer.open(directory.resolve("socket"), PORTS.metaloggers(), PORTS.chunkservers())) {
                var master = new InterposedMaster(host, directory, interposer);
                host.run(() -> {
                    try {
                        master.start(library);
                        trial.run(master);
                    } finally {
                        for (AutoCloseable connection : master.connections) {
                            connection.close();
                        }
                    }
                });
            }
        }
    }

    private void start(Path library) throws IOException, InterruptedException {
        Path data = Files.createDirectory(directory.resolve("master"));
        host.launcher().createEmptyMetadata(data);
        checkpoint = MetadataFile.open(Files.copy(data.resolve("metadata.mfs"), directory.resolve("checkpoint")));
        Files.deleteIfExists(data.resolve(MasterProcess.LOCK_FILE));
        Path exports = Files.writeString(directory.resolve("exports"), "* / rw,alldirs,maproot=0:0\n* . rw\n");
        ProcessBuilder builder = daemon("mfsmaster", data, "EXPORTS_FILENAME = " + exports, "CHANGELOG_SAVE_MODE = 1");
        interposer.addTo(builder.environment());
        builder.environment().put("LD_PRELOAD", library.toString());
        interposer.extendLease(Long.MAX_VALUE);
        interposer.allowEarlyOpens(true);
        setLimit(Long.MAX_VALUE);
        process = builder.start();
        Await.until("the start of mfsmaster", () -> Files.exists(data.resolve(MasterProcess.LOCK_FILE)));
        interposer.attach(process.pid());
        assertThat(interposer.problem()).isEmpty();
        Await.until("mfsmaster's main loop", () -> interposer.observe().polledAtNanos() != 0);
        try (var probe = MasterProbe.connect(new InetSocketAddress(ADDRESS, PORTS.clients()), TIMEOUT)) {
            version = probe.version();
        }
        standby = MetaloggerClient.connect(new InetSocketAddress(ADDRESS, PORTS.metaloggers()))
                .announcing(Optional.of(version))
                .withReplyRecords(this::onRecord);
        connections.add(standby);
        standby.registerResume(checkpoint.version());
        catchUp();
    }

    /** Starts a chunkserver, and does not wait for its registration. */
    void startChunkserver() throws IOException {
        Path disk = Files.createDirectory(directory.resolve("disk"));
        Path disks = Files.writeString(directory.resolve("disks"), disk + "\n");
        Path data = Files.createDirectory(directory.resolve("chunkserver"));
        daemon("mfschunkserver", data, "HDD_CONF_FILENAME = " + disks, "MASTER_HOST = " + ADDRESS)
                .start();
    }

    private ProcessBuilder daemon(String name, Path data, String... settings) throws IOException {
        String common = "WORKING_USER = root\nWORKING_GROUP = root\nNICE_LEVEL = 0\nDATA_PATH = " + data + "\n";
        Path cfg = Files.writeString(directory.resolve(name + ".cfg"), common + String.join("\n", settings) + "\n");
        Path program = host.config().master().program().resolveSibling(name);
        return new ProcessBuilder(program.toString(), "-f", "-c", cfg.toString(), "start")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name + ".log").toFile());
    }

    private void onRecord(ReplyRecord received) {
        if (received.version() >= nextVersion()) {
            records.put(received.version(), received);
        }
    }

    public Interposer interposer() {
        return interposer;
    }

    public Process process() {
        return process;
    }

    /** Opens a client's connection from the given local address. It is closed at the end of the trial. */
    public Socket connectFrom(InetAddress source) throws IOException {
        var socket = new Socket(ADDRESS, PORTS.clients(), source, 0);
        connections.add(socket);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.setTcpNoDelay(true);
        return socket;
    }

    PacketChannel connect() throws IOException {
        var channel = PacketChannel.connect(new InetSocketAddress(ADDRESS, PORTS.clients()), TIMEOUT, 1 << 20);
        connections.add(channel);
        return channel;
    }

    /**
     * Receives the new entries, and returns the version of the next one. mfsmaster serves its clients before its
     * metaloggers, so it has then also handled the requests that had reached it, and sent the replies that may pass.
     */
    public long catchUp() throws IOException {
        awaitBarrier(); // A poll that is already running can report this request without the earlier ones.
        awaitBarrier();
        return nextVersion();
    }

    private void awaitBarrier() throws IOException {
        var barrier = new MetaloggerEvent.Barrier(standby.barrier());
        while (true) {
            MetaloggerEvent event = standby.next(TIMEOUT).orElseThrow();
            if (event instanceof MetaloggerEvent.NewEntry(ChangelogEntry entry)) {
                assertThat(entry.version()).isEqualTo(nextVersion());
                entries.add(entry);
            } else if (event.equals(barrier)) {
                return;
            }
        }
    }

    /** Leaves all further entries unacknowledged, and returns the version of the first one. */
    long cutOffStandby() throws IOException {
        long acknowledged = catchUp();
        setLimit(acknowledged);
        return acknowledged;
    }

    /** Acknowledges all entries, also the future ones. */
    void reconnectStandby() throws IOException {
        setLimit(Long.MAX_VALUE);
        awaitBarrier(); // Wakes mfsmaster.
    }

    private void setLimit(long limit) {
        var _ = interposer.lock();
        interposer.unlock(new BitSet(), limit);
    }

    private long nextVersion() {
        return checkpoint.version() + entries.size();
    }

    /** Returns the received entries from a version on. */
    List<ChangelogEntry> entriesFrom(long first) {
        return List.copyOf(entries.subList((int) (first - checkpoint.version()), entries.size()));
    }

    /** Returns the record of an entry, if it has arrived before that entry. */
    Optional<ReplyRecord> recordOf(ChangelogEntry entry) {
        return Optional.ofNullable(records.get(entry.version()));
    }

    MetadataFile checkpoint() {
        return checkpoint;
    }

    /** Returns whether a rename can exchange two names. */
    boolean canExchange() {
        return version.compareTo(new MooseVersion(4, 57, 5)) >= 0;
    }

    public MooseVersion version() {
        return version;
    }
}
