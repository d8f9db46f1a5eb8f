package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpConnections.Connection;

/** Tests that mounts and chunkservers wait without any harm while strict mode holds their replies. */
@Tag("long")
@Tag("moosefs")
@Timeout(400)
class StrictModeLabTest extends SharedClusterTests {
    /**
     * Longer than the 10 s of silence after which mounts and chunkservers reconnect (mastercomm.c and masterconn.c,
     * 3.0.117 and 4.59.2).
     */
    private static final Duration ABSENCE = Duration.ofSeconds(14);

    /**
     * A mount that has reconnected resends its request for a chunk, which then waits for 120 s for the lock of the
     * first request (chunks.c, LOCKTIMEOUT).
     */
    private static final Duration RESUME_TIMEOUT = Duration.ofSeconds(45);

    private static final long CHUNK_BYTES = 64L << 20;
    private static final byte OLD_DATA = 1;
    private static final byte NEW_DATA = 2;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> prepared.setOnCandidates("SYNCHRONOUS", "strict"));
    }

    /**
     * The jobs start during the absence, on files that are already open. In a running workload, the writers might
     * instead be waiting for a harmless reply, and would not request a chunk.
     */
    @Test
    void writersKeepTheirConnectionsAndResumeAfterLongAbsenceOfStandby() throws Exception {
        // The end of a recovery makes all clients reconnect.
        cluster.awaitStatus(leader, "the end of the recovery", status -> !status.recovering());
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        Path first = cluster.lab().mount("client1");
        Path second = cluster.lab().mount("client2");
        // These files are closed only after a success, because closing waits for a blocked write.
        var overwritten = createFile(first.resolve("overwritten"));
        var extended = createFile(second.resolve("extended"));
        Map<String, Set<Connection>> before = connectionsToMaster();
        assertThat(before.values()).as("connections to mfsmaster").noneMatch(Set::isEmpty);

        cluster.lab().cut(standby);
        List<Future<?>> jobs = new ArrayList<>();
        jobs.add(start(() -> write(overwritten, 0, NEW_DATA)));
        jobs.add(start(() -> write(extended, CHUNK_BYTES, NEW_DATA)));
        jobs.add(start(() -> Files.createDirectory(first.resolve("directory"))));
        Thread.sleep(ABSENCE); // The duration is part of the fault.
        assertThat(jobs).as("jobs while there is no standby").noneMatch(Future::isDone);
        cluster.lab().heal(standby);

        assertAll(
                () -> Await.until(
                        "all jobs to end", RESUME_TIMEOUT, () -> jobs.stream().allMatch(Future::isDone)),
                () -> assertThat(connectionsToMaster())
                        .as("connections to mfsmaster")
                        .isEqualTo(before));
        for (Future<?> job : jobs) {
            job.get(); // Throws the job's error.
        }
        overwritten.close();
        extended.close();
        try (var fresh = cluster.lab().mountTemporarily("client1")) {
            assertThat(readByte(fresh.path().resolve("overwritten"), 0)).isEqualTo(NEW_DATA);
            assertThat(readByte(fresh.path().resolve("extended"), CHUNK_BYTES)).isEqualTo(NEW_DATA);
            assertThat(fresh.path().resolve("directory")).isDirectory();
        }
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }

    private static Future<?> start(Callable<?> job) {
        var task = new FutureTask<>(job);
        Thread.ofPlatform().daemon().name("job").start(task);
        return task;
    }

    /** Creates a file that has a chunk, and leaves it open. */
    private static FileChannel createFile(Path path) throws IOException {
        var file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        write(file, 0, OLD_DATA);
        return file;
    }

    /** Writes one byte with fsync, and returns the number of bytes written. */
    private static int write(FileChannel file, long position, byte data) throws IOException {
        int written = file.write(ByteBuffer.wrap(new byte[] {data}), position);
        file.force(true);
        return written;
    }

    private static byte readByte(Path path, long position) throws IOException {
        try (var file = new RandomAccessFile(path.toFile(), "r")) {
            file.seek(position);
            return file.readByte();
        }
    }

    /** Returns the connections of each client and chunkserver. A new connection has another local port. */
    private Map<String, Set<Connection>> connectionsToMaster() throws IOException {
        Map<String, Set<Connection>> connections = new HashMap<>();
        for (Host host : cluster.lab().hosts()) {
            if (!host.hasAgent()) {
                long pid = cluster.lab()
                        .processes(host.name(), ProcessSelector.ALL)
                        .getFirst()
                        .pid();
                connections.put(
                        host.name(),
                        Set.copyOf(TcpConnections.established(
                                Path.of("/proc/" + pid),
                                each -> each.remote()
                                        .getAddress()
                                        .getHostAddress()
                                        .equals(Lab.VIRTUAL_IP))));
            }
        }
        return connections;
    }
}
