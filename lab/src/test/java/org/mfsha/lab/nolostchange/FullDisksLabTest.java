package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.HostDisk;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that the leader confirms no change while the disks of all candidates are full, and continues afterwards. */
@Tag("long")
class FullDisksLabTest {
    private static final String FILL =
            "cd \"$0\" && { fallocate -l $(( $(df --output=avail -B1 . | tail -n 1) )) fill1;"
                    + " dd if=/dev/zero of=fill2 bs=64k; dd if=/dev/zero of=fill3 bs=1k; true; } 2>/dev/null";

    /** Each byte is escaped, so a link takes 12 kB of the changelog. */
    private static final Path TARGET = Path.of("%".repeat(4_000));

    /** Twice as many as fit into the preallocated blocks. */
    private static final int MAX_LINKS = 3_000;

    private final AtomicInteger confirmed = new AtomicInteger();
    private final AtomicLong confirmedAt = new AtomicLong(System.nanoTime());
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void clientsWaitUntilThereIsSpaceAndEveryConfirmedChangeIsOnDisk() throws Exception {
        try (Cluster cluster = Cluster.start(
                Cluster.spec().withHosts(2, 1, 0, 1), prepared -> HostDisk.FileSystem.EXT4.assign(prepared.lab()))) {
            cluster.expectIncident("could not write the changelog (No space left on device)");
            Path mount = cluster.lab().mount("client1");
            String leader = cluster.leader().node();
            String standby = cluster.otherCandidate(leader);
            Files.createDirectory(mount.resolve("first")); // mfsmaster now has a changelog.
            fill(cluster, standby);
            cluster.awaitStatus(
                    leader,
                    "the standby's lack of space",
                    status -> status.node(standby).filter(status::isReady).isEmpty());
            fill(cluster, leader);

            var writer = new FutureTask<>(() -> createLinks(mount));
            confirmedAt.set(System.nanoTime());
            Thread.ofPlatform().daemon().start(writer);
            Await.until(
                    "the end of the confirmations",
                    Duration.ofMinutes(2),
                    () -> writer.isDone() || System.nanoTime() - confirmedAt.get() > TimeUnit.SECONDS.toNanos(15));
            stopped.set(true);

            assertThat(writer).as("the writer after %d links", confirmed.get()).isNotDone();
            assertThat(cluster.on(
                            leader,
                            "sh",
                            "-c",
                            "grep -rqF ,link-" + confirmed.get() + ", \"$0\"",
                            cluster.lab().host(leader).var("mfsha").toString()))
                    .as("the search for the last confirmed link on the leader's disk")
                    .returns(0, Commands.Result::exit);

            for (String candidate : List.of(leader, standby)) {
                for (String filler : List.of("fill1", "fill2", "fill3")) {
                    Files.deleteIfExists(
                            cluster.lab().host(candidate).var("mfsha").resolve(filler));
                }
            }
            cluster.restoreSteadyState();
            int count = writer.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertThat(mount.toFile().list())
                    .containsAll(IntStream.rangeClosed(1, count)
                            .mapToObj(number -> "link-" + number)
                            .toList());
        }
    }

    private static void fill(Cluster cluster, String host) throws IOException, InterruptedException {
        Commands.run("sh", "-c", FILL, cluster.lab().host(host).var("mfsha").toString());
    }

    private int createLinks(Path mount) throws IOException {
        while (!stopped.get() && confirmed.get() < MAX_LINKS) {
            Files.createSymbolicLink(mount.resolve("link-" + (confirmed.get() + 1)), TARGET);
            confirmed.incrementAndGet();
            confirmedAt.set(System.nanoTime());
        }
        return confirmed.get();
    }
}
