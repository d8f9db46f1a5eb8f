package org.mfsha.moosefs.placement;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.testing.Classes;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.ChunkLocationClient;
import org.mfsha.moosefs.wire.EmulatedChunkserver;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;

/**
 * A real mfsmaster with emulated chunkservers, and a judge that observes it as the agent does. What the chunkservers
 * have stored is the truth. Host N has the addresses 0.0.N.1 and 0.0.N.2, which no real host can have.
 */
final class EmulatedSite implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration QUIET = Duration.ofMillis(300);

    private static final String EXPORTS = "127.0.0.0/8 / rw,alldirs,admin,maproot=0:0\n";

    private static final String PROTECTED_EXPORT = "127.0.0.0/8 / ro,password=secret\n";

    /** A chunkserver. */
    record Server(int host, int address, String labels, boolean full) {
        Server(int host, String labels) {
            this(host, 1, labels, false);
        }

        @Override
        public String toString() {
            return "h" + host + (address > 1 ? "'" : "") + ":" + labels + (full ? "(full)" : "");
        }
    }

    private final RealMaster master;
    private final PlacementSettings settings;
    private final Path mount;
    private final MooseVersion version;
    private final Map<EmulatedChunkserver, Server> servers = new LinkedHashMap<>();
    private final Map<Path, Long> chunks = new LinkedHashMap<>();
    private final HostLossJudge judge = new HostLossJudge();
    private int names;
    private long now;
    private long endedReplications;

    EmulatedSite(Path home, List<Server> layout, int uniqueMode, String topology) throws Exception {
        Path topologyFile = Files.writeString(Files.createDirectories(home).resolve("topology.cfg"), topology);
        String cfg = """
                CHUNKS_UNIQUE_MODE = %d
                TOPOLOGY_FILENAME = %s
                REPLICATIONS_DELAY_INIT = 0
                CHUNK_PROTECTION_SECONDS = 0
                CHUNKS_WRITE_REP_LIMIT = 500
                CHUNKS_READ_REP_LIMIT = 500
                """.formatted(uniqueMode, topologyFile);
        settings = PlacementSettings.parse(cfg, topology);
        master = RealMaster.startFresh(home, cfg, EXPORTS + PROTECTED_EXPORT);
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            version = probe.version();
            var port = new InetSocketAddress(master.clients().getAddress(), MasterPorts.DEFAULT.chunkservers());
            for (Server server : layout) {
                String address = "0.0." + server.host() + "." + server.address();
                int labels = Classes.labels(server.labels());
                servers.put(
                        new EmulatedChunkserver(port, version, address, 9422 + servers.size(), labels, server.full()),
                        server);
            }
            mount = master.mount();
            awaitCounts(probe);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    boolean isVersion4() {
        return version.major() > 3;
    }

    private void awaitCounts(MasterProbe probe) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        for (var counts = probe.chunkProgress();
                counts.registering() || counts.disconnecting() || awaitsSpace();
                counts = probe.chunkProgress()) {
            if (System.nanoTime() > deadline) {
                throw new IOException("mfsmaster's counts did not become final");
            }
            work();
        }
    }

    /** mfsmaster refuses all writes until it has added up the free space, which it does once a second. */
    private boolean awaitsSpace() throws IOException {
        return servers.values().stream().anyMatch(server -> !server.full())
                && Files.getFileStore(mount).getUsableSpace() == 0;
    }

    /** Creates a class with options of mfsscadmin, and gives it to the root directory and to all files. */
    void useClass(String options) throws IOException {
        String name = "class" + names++;
        Stream<String> command = isVersion4()
                ? Stream.of("mfsscadmin", "create", "-M", mount.toString())
                : Stream.of("mfsscadmin", mount.toString(), "create");
        RealMaster.run(Stream.of(command, Stream.of(options.split(" ", -1)), Stream.of(name))
                .flatMap(words -> words)
                .toArray(String[]::new));
        RealMaster.run("mfssetsclass", "-r", name, mount.toString());
    }

    void archive() throws IOException {
        RealMaster.run("mfssetarchive", mount.toString());
    }

    /** Creates files with one chunk each. Stops if mfsmaster finds no chunkserver for the class. */
    void write(int count) throws IOException {
        List<Path> files = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            files.add(Files.createFile(mount.resolve("file" + names++)));
        }
        write(files);
    }

    /** Writes to all chunks, so that mfsmaster examines them before its loop reaches them. */
    void rewrite() throws IOException {
        write(List.copyOf(chunks.keySet()));
    }

    private void write(List<Path> files) throws IOException {
        try (PacketChannel client = PacketChannel.connect(master.clients(), TIMEOUT, 65_536)) {
            byte[] magic = ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII);
            var _ = call(
                    client,
                    400,
                    ByteBuffer.allocate(77).put(magic).put((byte) 2).putInt(version.toWire()));
            for (Path file : files) {
                int inode = (int) (long) Files.getAttribute(file, "unix:ino");
                ByteBuffer granted =
                        call(client, 434, ByteBuffer.allocate(13).putInt(1).putInt(inode));
                if (granted.limit() == 5) {
                    return;
                }
                long chunk = granted.getLong(13);
                var end = ByteBuffer.allocate(29).putInt(2).putLong(chunk).putInt(inode);
                var _ = call(client, 436, end.putInt(0).putLong(1));
                chunks.put(file, chunk);
            }
        }
    }

    private ByteBuffer call(PacketChannel client, int type, ByteBuffer payload) throws IOException {
        byte[] bytes = new byte[payload.capacity()];
        payload.get(0, bytes);
        client.send(new Packet(type, bytes));
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            Optional<Packet> reply = client.receive(Duration.ofMillis(1)).filter(packet -> packet.type() == type + 1);
            if (reply.isPresent()) {
                return ByteBuffer.wrap(reply.get().payload());
            }
            for (EmulatedChunkserver server : servers.keySet()) {
                var _ = server.work();
            }
            client.send(Packet.empty(Packet.NOP));
        }
        throw new IOException("no reply to the request " + type);
    }

    /** Removes all chunks from their files. */
    void clear() throws IOException {
        for (Path file : chunks.keySet()) {
            Files.write(file, new byte[0]);
        }
        chunks.clear();
    }

    /** Lets all chunkservers lose some chunks. */
    void lose(int count) throws IOException, InterruptedException {
        for (long chunk : List.copyOf(chunks.values()).subList(0, count)) {
            for (EmulatedChunkserver server : servers.keySet()) {
                server.lose(chunk);
            }
        }
        settle();
    }

    /** Lets the chunkservers work until mfsmaster has no more commands, or for two seconds. */
    void settle() throws IOException, InterruptedException {
        long start = System.nanoTime();
        long lastWork = start;
        while (System.nanoTime() - lastWork < QUIET.toNanos() && lastWork - start < 2_000_000_000L) {
            lastWork = work() ? System.nanoTime() : lastWork;
        }
    }

    private boolean work() throws IOException, InterruptedException {
        boolean hasWorked = false;
        for (EmulatedChunkserver server : servers.keySet()) {
            hasWorked |= server.work();
        }
        Thread.sleep(2); // No one descriptor covers all chunkservers.
        return hasWorked;
    }

    int chunkCount() {
        return chunks.size();
    }

    /** Returns the highest number of chunks that the chunkservers cannot provide without one host. */
    long mostUnreadable() {
        return servers.values().stream()
                .mapToLong(lost -> chunks.values().stream()
                        .filter(chunk -> !isReadable(chunk, server -> server.host() != lost.host()))
                        .count())
                .max()
                .orElseThrow();
    }

    boolean isReadable(long chunk, Predicate<Server> present) {
        List<Integer> parts = new ArrayList<>();
        servers.forEach((server, place) -> parts.addAll(present.test(place) ? server.partsOf(chunk) : List.of()));
        return parts.contains(0)
                || parts.stream().filter(part -> part < 0x20).distinct().count() >= 4
                || parts.stream().filter(part -> part >= 0x20).distinct().count() >= 8;
    }

    /** Returns the number of chunks that have a copy on a chunkserver with each of two labels. */
    long countWithBoth(String first, String second) {
        return chunks.values().stream()
                .filter(chunk -> isReadable(chunk, server -> server.labels().contains(first))
                        && isReadable(chunk, server -> server.labels().contains(second)))
                .count();
    }

    private static String hostOf(String address) {
        return "h" + address.split("\\.", -1)[2];
    }

    Site sample() throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            var site = new Site(
                    version,
                    probe.chunkservers(),
                    probe.chunkProgress(),
                    Optional.empty(),
                    settings,
                    EmulatedSite::hostOf);
            return site.needsClasses() ? site.with(probe.storageClasses()) : site;
        }
    }

    /** Returns the answers before and after any census that is due, a minute later. No chunk moves meanwhile. */
    List<HostLoss> judge() throws IOException {
        now += TIMEOUT.toNanos();
        HostLoss first = judgeSample();
        OptionalLong due = judge.dueCensus(now);
        if (due.isPresent()) {
            judge.onCensus(due.getAsLong(), census(), now);
        }
        return List.of(first, judgeSample());
    }

    private HostLoss judgeSample() throws IOException {
        long ordered = orderedReplications();
        if (servers.keySet().stream().noneMatch(EmulatedChunkserver::isReplicating)) {
            endedReplications = ordered;
        }
        Site site = sample();
        return judge.judge(site, new Replications(endedReplications, orderedReplications()), now)
                .hostLoss();
    }

    /** Counts as the interposer does. mfsmaster sends the commands no later than its replies to a sample. */
    private long orderedReplications() throws IOException {
        long sum = 0;
        for (EmulatedChunkserver server : servers.keySet()) {
            server.receive();
            sum += server.replications();
        }
        return sum;
    }

    private ChunkCensus.Result census() throws IOException {
        Optional<String> password = ExportTable.parse(PROTECTED_EXPORT)
                .requestForRoot(version.toWire())
                .orElseThrow()
                .password();
        var census = new ChunkCensus(EmulatedSite::hostOf);
        try (var client =
                ChunkLocationClient.open(EmulatedChunkserver.connect(master.clients()), version, password, TIMEOUT)) {
            Optional<ChunkCensus.Result> result = Optional.empty();
            while (result.isEmpty()) {
                result = census.step(client);
            }
            return result.get();
        }
    }

    RealMaster master() {
        return master;
    }

    Path mount() {
        return mount;
    }

    @Override
    public void close() throws IOException {
        try (master) {
            for (EmulatedChunkserver server : servers.keySet()) {
                server.close();
            }
        }
    }
}
