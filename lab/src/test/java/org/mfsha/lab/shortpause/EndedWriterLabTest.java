package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.system.Commands;

/** Tests that a chunk is usable as soon as its writer is known to have ended, and not earlier. */
@Tag("moosefs")
class EndedWriterLabTest extends StalledWriteTests {
    @Test
    void evictionOfALostLeaderUnlocksItsChunk() throws Exception {
        stallWrite(leader);
        cluster.lab().powerOff(leader);
        long next = cluster.awaitLeaderAbove(epoch).epoch();
        cluster.awaitLog(cluster.leader().node(), "to end its write");

        evict(leader);

        assertServiceRuns("client2");
        assertThat(cluster.leader().epoch()).isEqualTo(next);
    }

    @Test
    void evictionOfALostStandbyUnlocksItsChunk() throws Exception {
        stallWrite(standby);
        cluster.lab().powerOff(standby);

        evict(standby);

        assertServiceRuns("client2");
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);
    }

    @Test
    void rebootOfAStandbyUnlocksItsChunk() throws Exception {
        stallWrite(standby);
        cluster.lab().powerOff(standby);
        cluster.on(standby, "nft", "delete", "table", "ip", "fault");

        boot(standby);

        assertServiceRuns(standby);
    }

    @Test
    void silentClientKeepsItsChunkUntilItIsEvicted() throws Exception {
        mounted("client2");
        cluster.lab().powerOff("client2");
        cluster.lab().powerOn("client2");
        stallWrite("client2");
        cluster.lab().powerOff("client2");
        FutureTask<FileChannel> write = inBackground(() -> overwrite(idle, "waits:" + name));
        String earlierMount = Pattern.compile("\\(session (\\d+)\\)")
                .matcher(evict(address("client2"), "--dry-run").output())
                .results()
                .map(match -> match.group(1))
                .min(Comparator.comparingLong(Long::parseLong))
                .orElseThrow();
        evict(address("client2"), "--session", earlierMount);
        Thread.sleep(Duration.ofSeconds(3)); // No event shows that nothing happens.
        assertThat(write).isNotDone();
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);

        assertThat(cluster.mfsha(leader, "evict", address("client2"), "--yes")).returns(0, Commands.Result::exit);

        write.get(BELOW_THE_WAIT.toSeconds(), TimeUnit.SECONDS);
        assertStored("waits:" + name);
    }

    /** The proxy must not take over a lock after a snapshot, so it has to know that the idle mount is not writing. */
    @Test
    void writeWhoseGrantWasLostContinuesAfterASnapshotAndASwitchover() throws Exception {
        try (FileChannel file = FileChannel.open(image("client2"), StandardOpenOption.WRITE)) {
            Files.createFile(mounted("client1").resolve("other"));
            String rules = "add table ip fault; add chain ip fault cut { type filter hook input priority -500; };"
                    + " add rule ip fault cut tcp sport 9421 @ih,0,32 435 drop"; // MATOCL_FUSE_WRITE_CHUNK
            assertThat(cluster.on("client2", "nft", rules)).returns(0, Commands.Result::exit);
            FutureTask<FileChannel> write = inBackground(() -> overwrite(file, "again:" + name));
            awaitLock();
            Path other = mounted("client1").resolve("other");
            assertThat(cluster.on("client1", "mfsmakesnapshot", other.toString(), other + "-copy"))
                    .returns(0, Commands.Result::exit);

            cluster.lab().switchover(Optional.of(standby));
            cluster.on("client2", "nft", "delete", "table", "ip", "fault");

            write.get(BELOW_THE_WAIT.toSeconds(), TimeUnit.SECONDS);
            assertStored("again:" + name);
        }
    }
}
