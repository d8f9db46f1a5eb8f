package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.net.GrantedLock;

final class AbandonedChunkLocksTest {
    private static final GrantedLock FIRST = new GrantedLock(30, 7);
    private static final GrantedLock SECOND = new GrantedLock(31, 8);
    private static final GrantedLock WITHOUT_HOST = new GrantedLock(32, 9);
    private static final Map<Long, String> HOSTS = Map.of(7L, "10.0.0.7", 8L, "10.0.0.8");

    private final List<GrantedLock> locks = new ArrayList<>(List.of(FIRST, SECOND, WITHOUT_HOST));
    private final List<String> steps = new ArrayList<>();
    private int failures;

    private final AbandonedChunkLocks task = new AbandonedChunkLocks(
            () -> locks,
            this::unlock,
            session -> Optional.ofNullable(HOSTS.get(session)),
            session -> steps.add("ended " + session));

    private void unlock(Map<Long, Long> holders) throws IOException {
        if (failures-- > 0) {
            throw new IOException("no reply");
        }
        steps.add("unlock " + holders);
        holders.forEach((chunk, session) -> locks.remove(new GrantedLock(chunk, session)));
    }

    @Test
    void unlocksOnlyTheChunksOfTheEndedMountBeforeTheRecoveryForwardsItsWaiters() throws InterruptedException {
        task.mountsEnded(List.of(7L));

        assertThat(steps).containsExactly("unlock {30=7}", "ended 7");
    }

    @Test
    void mountWithoutLocksOnlyReachesTheRecovery() throws InterruptedException {
        task.mountsEnded(List.of(5L));

        assertThat(steps).containsExactly("ended 5");
    }

    @Test
    void removalByAnotherProgramCountsOnlyIfItRunsOnTheHostOfTheMount() throws InterruptedException {
        task.onRemoved(7, "10.0.0.8");
        task.onRemoved(9, "10.0.0.8");
        task.onRemoved(8, "10.0.0.8");

        assertThat(task.runRound()).isPresent();

        assertThat(steps).containsExactly("unlock {31=8}", "ended 8");
    }

    @Test
    void failedReleaseIsRepeatedUntilItHasSucceeded() throws InterruptedException {
        failures = 1;
        task.mountsEnded(List.of(7L));
        assertThat(locks).contains(FIRST);

        assertThat(task.runRound()).isPresent();

        assertThat(locks).containsExactly(SECOND, WITHOUT_HOST);
        steps.clear();
        task.mountsEnded(List.of());
        assertThat(steps).isEmpty();
    }
}
