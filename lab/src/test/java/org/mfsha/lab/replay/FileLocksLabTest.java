package org.mfsha.lab.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/** Tests with {@link RandomLocks} that no takeover changes a file lock. {@code -Dseed=N} selects other requests. */
@Tag("long")
@Tag("moosefs")
class FileLocksLabTest extends SharedClusterTests {
    private static final int FLOCK_FILES = 7;
    private static final int POSIX_FILES = 2;
    private static final int STEPS = 40;

    private final SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    private final List<RandomLocks> files = new ArrayList<>();

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(3, 0, 1, 2));
    }

    @AfterEach
    void closeFiles() throws Exception {
        for (RandomLocks file : files) {
            file.close();
        }
    }

    @Test
    void everyKindOfTakeoverKeepsEachLockAndItsType() throws Exception {
        Path first = cluster.lab().mount("client1");
        Path second = cluster.lab().mount("client2");
        for (int i = 0; i < FLOCK_FILES + POSIX_FILES; i++) {
            String name = "file" + i;
            List<Path> owners = Stream.of(first, second, first, second)
                    .map(mount -> mount.resolve(name))
                    .toList();
            files.add(new RandomLocks(owners, i < FLOCK_FILES));
        }

        lockRandomly();
        takeOver("switchover", () -> cluster.lab().switchover(Optional.empty()));
        takeOver("second switchover", () -> cluster.lab().switchover(Optional.empty()));
        lockRandomly();
        takeOver("crash", () -> cluster.lab().kill(leader, ProcessSelector.MFSMASTER));
        lockRandomly();
        rebuildStandbyFromNewCheckpoint();
        lockRandomly();
        takeOver("switchover to a rebuilt standby", () -> cluster.lab().switchover(Optional.of(standby)));
        lockRandomly();
        takeOver("host loss", () -> cluster.lab().powerOff(leader));
        takeOver("second host loss", () -> cluster.lab().powerOff(leader));
        lockRandomly();
    }

    private void lockRandomly() throws Exception {
        for (int step = 0; step < STEPS; step++) {
            for (RandomLocks file : files) {
                file.step(random);
            }
        }
    }

    private interface Fault {
        void inject() throws Exception;
    }

    private void takeOver(String name, Fault fault) throws Exception {
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        fault.inject();
        cluster.awaitLeaderAbove(epoch);
        for (RandomLocks file : files) {
            file.note(name);
            file.probe();
        }
        resetSharedCluster();
    }

    /** MooseFS 3 cannot save on request, so its standby gets the checkpoint from the last takeover. */
    private void rebuildStandbyFromNewCheckpoint() throws Exception {
        Host host = cluster.lab().host(leader);
        if (host.moosefs().version().major() > 3) {
            String program = host.moosefs().program("mfssupervisor").toString();
            assertThat(cluster.on(leader, program, "-s", "-H", host.address())).returns(0, Commands.Result::exit);
        }
        assertThat(cluster.mfsha(standby, "reinit", "--yes")).returns(0, Commands.Result::exit);
        cluster.restoreSteadyState();
    }
}
