package org.mfsha.lab.regression;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.failover.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Runs a {@link SmallSite}, with mfsha or as plain MooseFS, and writes sparse disk images to it. Each chunk of an image
 * holds one number. Not thread-safe.
 */
final class SmallCluster implements AutoCloseable {
    static final long CHUNK_BYTES = 1 << 26;
    static final int IMAGES = 4;
    static final int CHUNKS = 15;

    /** The shortest time that MooseFS allows for a pass over all chunks. It then examines one of ours per second. */
    static final Duration CHUNK_LOOP = Duration.ofSeconds(60);

    /** The reply starts with the times at which the last complete pass began and ended (chunks.c, chunk_store_info). */
    private static final int CLTOMA_CHUNKSTEST_INFO = 514;

    private final Cluster cluster;
    private final ExecutorService threads =
            Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

    private SmallCluster(Cluster cluster) {
        this.cluster = cluster;
    }

    /** @param settings further lines of mfsmaster.cfg */
    static SmallCluster start(Layout layout, SmallSite site, String... settings) throws Exception {
        return start(Cluster.spec().withHosts(layout.candidates(), layout.witnesses(), 0, 1), site, List.of(settings));
    }

    /** Starts the control, in which m1 runs a plain mfsmaster. */
    static SmallCluster startPlain(Layout layout, SmallSite site) throws Exception {
        LabSpec spec = Cluster.spec().withHosts(layout.candidates(), 0, 0, 1).asBare();
        return start(spec, site, List.of("REPLICATIONS_DELAY_INIT = 0"));
    }

    static SmallCluster start(LabSpec spec, SmallSite site, List<String> settings) throws Exception {
        var small = new SmallCluster(Cluster.prepare(spec));
        try {
            Lab lab = small.lab();
            site.prepare(lab);
            for (Host host : lab.hosts(HostKind.CANDIDATE)) {
                Files.writeString(
                        host.etc("mfsmaster.cfg"),
                        "CHUNKS_LOOP_MIN_TIME = " + CHUNK_LOOP.toSeconds() + "\n" + String.join("\n", settings) + "\n",
                        StandardOpenOption.APPEND);
            }
            lab.startAll();
            small.awaitRecovery();
            site.complete(lab);
            small.awaitRecovery();
            return small;
        } catch (Exception e) {
            small.close();
            throw e;
        }
    }

    Cluster cluster() {
        return cluster;
    }

    Lab lab() {
        return cluster.lab();
    }

    /** Returns the host whose mfsmaster serves. */
    String master() throws Exception {
        return lab().spec().bare() ? "m1" : cluster.leader().node();
    }

    /** Starts all hosts, and waits until mfsmaster has all chunkservers and runs its chunk jobs. */
    void awaitRecovery() throws Exception {
        if (lab().spec().bare()) {
            for (Host host : lab().hosts(HostKind.CANDIDATE)) {
                lab().powerOn(host.name());
            }
        } else {
            cluster.restoreSteadyState();
        }
        lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        if (!lab().spec().bare()) {
            RecoveryWait.awaitAgent(lab(), Cluster.TIMEOUT);
        }
        Await.until(
                "the end of the registration",
                Cluster.TIMEOUT,
                () -> !lab().queryMaster(Cluster.TIMEOUT, MasterProbe::chunkProgress)
                        .registering());
    }

    /** Runs a task on a thread that does not keep the test alive if it hangs in a mount. */
    <T> Future<T> submit(Callable<T> task) {
        return threads.submit(task);
    }

    static void join(List<? extends Future<?>> tasks) throws Exception {
        for (Future<?> task : tasks) {
            task.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Starts to write a number to each chunk of the images in a directory, with one thread for each image. */
    List<Future<Long>> startWriting(Path directory, long offset, long value) throws IOException {
        Files.createDirectories(directory);
        return IntStream.range(0, IMAGES)
                .mapToObj(image -> submit(() -> {
                    try (var file = new RandomAccessFile(
                            directory.resolve("image" + image).toFile(), "rw")) {
                        for (int chunk = 0; chunk < CHUNKS; chunk++) {
                            file.getChannel()
                                    .write(
                                            ByteBuffer.allocate(Long.BYTES).putLong(0, value),
                                            chunk * CHUNK_BYTES + offset);
                            file.getFD().sync();
                        }
                    }
                    return value;
                }))
                .toList();
    }

    void write(String directory, long value) throws Exception {
        join(startWriting(lab().mount("client1").resolve(directory), 0, value));
    }

    /** Reads the number in each chunk of some images through a new mount. */
    List<Long> read(String directory, int images) throws Exception {
        try (var fresh = lab().mountTemporarily("client1")) {
            return submit(() -> {
                        List<Long> values = new ArrayList<>();
                        for (int image = 0; image < images; image++) {
                            try (var file =
                                    new RandomAccessFile(fresh.path() + "/" + directory + "/image" + image, "r")) {
                                for (int chunk = 0; chunk < CHUNKS; chunk++) {
                                    file.seek(chunk * CHUNK_BYTES);
                                    values.add(file.readLong());
                                }
                            }
                        }
                        return values;
                    })
                    .get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Overwrites the number 1 with 2 while the host without the master is down, and returns when it is back. */
    void outdateCopiesOfStandby(String directory) throws Exception {
        awaitRecovery();
        write(directory, 1);
        lab().shutDown(cluster.otherCandidate(master()));
        write(directory, 2);
        awaitRecovery();
    }

    /**
     * Waits until mfsmaster has completed a pass over all chunks that began after the given time. The timeout also
     * covers a release that pauses the chunk jobs for five minutes.
     */
    void awaitChunkLoopAfter(Instant time) throws Exception {
        Await.until("a whole chunk loop", Duration.ofMinutes(10), () -> lastLoopStart() > time.getEpochSecond());
    }

    private long lastLoopStart() throws IOException, InterruptedException {
        try (Socket socket = connect()) {
            socket.setSoTimeout((int) Cluster.TIMEOUT.toMillis());
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(8).putInt(CLTOMA_CHUNKSTEST_INFO).array());
            var in = new DataInputStream(socket.getInputStream());
            while (in.readInt() != CLTOMA_CHUNKSTEST_INFO + 1) {
                in.skipNBytes(in.readInt());
            }
            in.skipNBytes(Integer.BYTES); // the length
            return in.readInt();
        }
    }

    private Socket connect() throws IOException, InterruptedException {
        return lab().host("client1")
                .namespace()
                .call(() -> new Socket(Lab.VIRTUAL_IP, lab().spec().ports().clients()));
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        cluster.close();
    }
}
