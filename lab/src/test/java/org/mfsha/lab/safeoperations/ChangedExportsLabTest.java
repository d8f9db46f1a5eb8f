package org.mfsha.lab.safeoperations;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.LostReplyTests;
import org.mfsha.lab.load.CachedFile;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests the mounts that mfsmaster disconnects when {@code mfsha apply} changes the exports. */
@Tag("long")
@Tag("moosefs")
@Timeout(300)
class ChangedExportsLabTest extends LostReplyTests {
    private static final long OLD = 1;
    private static final long NEW = 2;

    /** mfsmaster admits the mounts of one host one at a time, 2 s apart (iptosesid.c). */
    private static final int MOUNTS = 3;

    private int changes;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mountsReadWhatWasWrittenBeforeTheyReturned(boolean duringRecovery) throws Exception {
        awaitSteadyState();
        if (duringRecovery) {
            cluster.lab().freeze("cs1", ProcessSelector.ALL); // Prolongs the recovery.
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            cluster.awaitLeaderAbove(epoch);
        }
        String name = "shared-" + duringRecovery;
        List<CachedFile> readers = new ArrayList<>();
        try (var writer = new CachedFile(second.resolve(name))) {
            writer.write(0, OLD);
            for (int count = 0; count < MOUNTS; count++) {
                readers.add(new CachedFile(newMount().resolve(name)));
                assertThat(readers.getLast().readUnderLock(0)).isEqualTo(OLD);
            }
            assertThat(cluster.recovery().active()).isEqualTo(duringRecovery);
            writer.lock();
            cluster.filterFirst("client1", "output", "tcp dport 9421 tcp flags syn drop");

            changeExports();
            writer.write(0, NEW);
            writer.unlock();
            List<Future<Long>> reads = readers.stream()
                    .map(reader -> inBackground(() -> reader.readUnderLock(0)))
                    .toList();
            removeFilters("client1");

            for (Future<Long> read : reads) {
                assertThat(result(read)).isEqualTo(NEW);
            }
        } finally {
            cluster.lab().thaw("cs1", ProcessSelector.ALL);
            for (CachedFile reader : readers) {
                reader.close();
            }
        }
        awaitRecovery();
        Await.until(
                "the mounts to leave the proxy",
                Cluster.TIMEOUT,
                () -> cluster.recovery().proxiedClients() == 0);
    }

    private void changeExports() throws Exception {
        Path exports = cluster.lab().host(leader).etc("mfsexports.cfg");
        Files.writeString(exports, "10.9.9." + ++changes + " / ro\n", APPEND);
        Commands.Result applied = cluster.mfsha(leader, "apply");
        assertThat(applied.exit()).as(applied.output()).isZero();
        Await.until(
                "mfsmaster to disconnect client1",
                Cluster.TIMEOUT,
                () -> cluster.on("client1", "ss", "-Htn", "state", "established", "dport", "9421")
                        .output()
                        .isBlank());
    }
}
