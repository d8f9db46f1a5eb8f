package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.system.Await;

/**
 * Tests the detection of locks granted to two clients. Two unrelated directories simulate a file system with this
 * defect.
 */
@Timeout(60)
class LockContentionLoadTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void detectsFlockAndFcntlLocksGrantedToBothClients(@TempDir Path directory) throws Exception {
        Path one = Files.createDirectory(directory.resolve("one"));
        Path other = Files.createDirectory(directory.resolve("other"));
        Files.createFile(other.resolve("x.flock"));
        Files.createFile(other.resolve("x.fcntl"));
        Set<String> found = ConcurrentHashMap.newKeySet();
        try (LockContentionLoad load = new LockContentionLoad(one, other, "x", _ -> {})) {
            Await.until("a violation for each lock type", TIMEOUT, () -> {
                load.takeViolations()
                        .forEach(violation -> found.add(violation.operation().path()));
                return found.equals(Set.of("x.flock", "x.fcntl"));
            });
        }
    }

    @Test
    void reportsSecondGrantAsViolationWithTimeOfFirstGrant() {
        LockContentionLoad.LockTracker tracker = new LockContentionLoad.LockTracker("x");

        assertThat(tracker.acquired("one", 5)).isEmpty();
        assertThat(tracker.acquired("other", 7))
                .get()
                .returns(5L, Anomaly::acknowledgedNanos)
                .asString()
                .contains("other was granted the lock that one has held");
    }

    @Test
    void permitsGrantWhilePreviousHolderIsReleasingLock() {
        LockContentionLoad.LockTracker tracker = new LockContentionLoad.LockTracker("x");
        tracker.acquired("one", 5);
        tracker.releasing("one");

        assertThat(tracker.acquired("other", 7)).isEmpty();
        assertThat(List.of(tracker.acquired("other", 9))).containsExactly(java.util.Optional.empty());
    }
}
