package org.mfsha.lab.shortpause;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.system.Await;

/**
 * Tests that no request is executed twice, and that no mount keeps old data, when the leader holds its replies for
 * longer than MooseFS's timeouts. Strict mode makes the start of each hold exact.
 */
@Tag("long")
class HeldRepliesLabTest extends LostReplyTests {
    private static final String WITNESS = "w1";
    private static final Duration LONGER_THAN_A_CONNECTION_LASTS = Duration.ofSeconds(12);
    private static final Duration LONGER_THAN_A_GRANT_IS_VALID = Duration.ofSeconds(37);

    @Test
    void changeSucceedsWhenTheQuorumReturnsLate() throws Exception {
        awaitSteadyState();
        Future<Path> held = holdNewDirectory("quorum");
        cluster.lab().cut(WITNESS);
        Thread.sleep(LONGER_THAN_A_CONNECTION_LASTS);

        cluster.lab().heal(standby);
        cluster.lab().heal(WITNESS);

        assertThat(result(held)).isDirectory();
    }

    @Test
    void changeSucceedsAndNoCacheIsStaleWhenOnlyTheWitnessReturnsLate() throws Exception {
        awaitSteadyState();
        Path file = Files.writeString(first.resolve("cached"), "old");
        try (FileChannel reader = FileChannel.open(second.resolve("cached"))) {
            assertThat(read(reader)).isEqualTo("old");
            Future<Path> held = holdNewDirectory("witness");
            cluster.lab().cut(WITNESS);
            cluster.filterFirst("client2", "output", "tcp dport 9421 tcp flags syn reject with tcp reset");
            cluster.setSynchronousMode("on", List.of(leader));
            Thread.sleep(LONGER_THAN_A_CONNECTION_LASTS);

            cluster.lab().heal(WITNESS);

            assertThat(result(held)).isDirectory();
            Files.writeString(file, "new", StandardOpenOption.WRITE);
            removeFilters("client2");
            Files.createDirectory(second.resolve("reconnected"));
            Await.until("the new data", Cluster.TIMEOUT, () -> read(reader).equals("new"));
        } finally {
            cluster.lab().heal(standby);
        }
    }

    @Test
    void changeAndWriteSucceedWhenTheStandbyReturnsLateInStrictMode() throws Exception {
        awaitSteadyState();
        Path file = Files.writeString(first.resolve("written"), "old");
        try (FileChannel writer = FileChannel.open(file, StandardOpenOption.WRITE)) {
            Future<Path> held = holdNewDirectory("strict");
            Future<Integer> write = inBackground(() -> {
                int written = writer.write(US_ASCII.encode("new"));
                writer.force(true);
                return written;
            });
            Thread.sleep(LONGER_THAN_A_GRANT_IS_VALID);

            cluster.lab().heal(standby);

            assertThat(result(held)).isDirectory();
            assertThat(result(write)).isEqualTo(3);
        }
        assertThat(second.resolve("written")).hasContent("new");
    }

    /** Cuts the standby off, and returns when mfsmaster has executed a mkdir whose reply therefore waits. */
    private Future<Path> holdNewDirectory(String name) throws Exception {
        useMode("strict");
        awaitReplication();
        cluster.lab().cut(standby);
        Future<Path> held = inBackground(() -> Files.createDirectory(first.resolve(name)));
        Await.until("the entry", Cluster.TIMEOUT, () -> leaderChangelog().contains("," + name + ","));
        assertThat(held).isNotDone();
        return held;
    }

    private static String read(FileChannel file) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(3);
        file.read(bytes, 0);
        return US_ASCII.decode(bytes.flip()).toString();
    }
}
