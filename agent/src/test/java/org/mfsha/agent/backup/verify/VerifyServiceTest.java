package org.mfsha.agent.backup.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Verification;
import org.mfsha.node.status.Verification.Result;
import org.mfsha.node.storage.progress.Progress;
import org.mfsha.node.testing.Await;

@Timeout(60)
class VerifyServiceTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);
    private static final Path REPLICA_DIR = Path.of("/replicas/000007");
    private static final VerifyTarget TARGET =
            new VerifyTarget(REPLICA_DIR, 1, 9, 77, 1, "m1", Route.to(InetSocketAddress.createUnresolved("m1", 9419)));

    @TempDir
    Path directory;

    private final Queue<Path> markedCorrupt = new ConcurrentLinkedQueue<>();
    private Optional<VerifyTarget> target = Optional.of(TARGET);
    private VerificationLog log;

    @BeforeEach
    void openLog() throws IOException {
        log = VerificationLog.open(directory.resolve("verifications.jsonl"));
    }

    private VerifyService createService(VerifyService.Check check) {
        return createService(check, Duration.ZERO);
    }

    private VerifyService createService(VerifyService.Check check, Duration interval) {
        VerifyService.VerifySource source = new VerifyService.VerifySource() {
            @Override
            public Optional<VerifyTarget> verifyTarget() {
                return target;
            }

            @Override
            public boolean isPaused() {
                return false;
            }

            @Override
            public void markCorrupt(Path replicaDir) {
                markedCorrupt.add(replicaDir);
            }
        };
        return new VerifyService(source, check, log, interval, new Progress());
    }

    private static Verification verification(Result result) {
        List<String> differences = result == Result.DIFFERENT
                ? List.of("section EDGE: 1 record differs: name is 'secret' here")
                : List.of();
        return new Verification(Instant.ofEpochMilli(1), result, 5, "summary", differences, 3);
    }

    @Test
    void matchingReplicaIsKeptAndNoProblemIsReported() throws Exception {
        try (VerifyService service = createService((_, _) -> verification(Result.EQUAL))) {
            assertThat(service.await(service.trigger(), TIMEOUT)).contains(verification(Result.EQUAL));
            assertThat(markedCorrupt).isEmpty();
            assertThat(service.problems()).isEmpty();
            assertThat(log.all()).containsExactly(verification(Result.EQUAL));
        }
    }

    @Test
    void differingReplicaIsMarkedCorruptAndReportedUntilVerificationSucceeds() throws Exception {
        Queue<Result> results =
                new ConcurrentLinkedQueue<>(List.of(Result.DIFFERENT, Result.NOT_COMPARED, Result.EQUAL));
        try (VerifyService service = createService((_, _) -> verification(results.remove()))) {
            service.await(service.trigger(), TIMEOUT);
            assertThat(markedCorrupt).containsExactly(REPLICA_DIR);
            assertThat(service.problems())
                    .singleElement()
                    .extracting(Problem::message)
                    .asString()
                    .contains("summary: the agent has quarantined that replica")
                    .doesNotContain("secret");

            service.await(service.trigger(), TIMEOUT);
            assertThat(service.problems())
                    .as("a skipped verification does not clear the problem")
                    .hasSize(1);

            service.await(service.trigger(), TIMEOUT);
            assertThat(service.problems()).isEmpty();
            assertThat(log.all()).containsExactly(verification(Result.DIFFERENT), verification(Result.EQUAL));
        }
    }

    @Test
    void failedVerificationIsReportedButReplicaIsKept() throws Exception {
        try (VerifyService service = createService((_, _) -> verification(Result.FAILED))) {
            service.await(service.trigger(), TIMEOUT);
            assertThat(markedCorrupt).isEmpty();
            assertThat(service.problems())
                    .singleElement()
                    .extracting(Problem::message)
                    .asString()
                    .contains("could not verify its replica: summary");
        }
    }

    @Test
    void reportsSkipReasonIfReplicaIsNotVerifiedForThreeIntervals() throws Exception {
        try (VerifyService service = createService((_, _) -> verification(Result.NOT_COMPARED), Duration.ofMillis(1))) {
            assertThat(service.problems())
                    .as("no verification has been attempted yet")
                    .isEmpty();
            service.await(service.trigger(), TIMEOUT);
            Await.until("a problem", () -> !service.problems().isEmpty());
            assertThat(service.problems())
                    .singleElement()
                    .extracting(Problem::message)
                    .asString()
                    .contains("has not been verified for 0 h: summary");

            target = Optional.empty();
            assertThat(service.problems()).as("the node has become the leader").isEmpty();
        }
    }

    @Test
    void concurrentRequestJoinsRunningVerification() throws Exception {
        CountDownLatch proceed = new CountDownLatch(1);
        try (VerifyService service = createService((_, _) -> {
            assertThat(proceed.await(50, TimeUnit.SECONDS)).isTrue();
            return verification(Result.EQUAL);
        })) {
            long first = service.trigger();
            assertThat(service.await(first, Duration.ofMillis(1))).isEmpty();
            assertThat(service.trigger()).isEqualTo(first);

            proceed.countDown();
            assertThat(service.await(first, TIMEOUT)).isPresent();
            long second = service.trigger();
            assertThat(second).isNotEqualTo(first);
            assertThat(service.await(first, TIMEOUT))
                    .as("the earlier result is still available")
                    .isPresent();
            assertThatThrownBy(() -> service.await(second + 1, TIMEOUT)).hasMessageContaining("is no longer available");
            // Closing does not wait for the run, which would write its result while the directory is being deleted.
            assertThat(service.await(second, TIMEOUT)).isPresent();
        }
    }

    @Test
    void skipsVerificationIfNodeIsNotHotStandby() throws Exception {
        target = Optional.empty();
        try (VerifyService service = createService((_, _) -> verification(Result.EQUAL))) {
            assertThat(service.await(service.trigger(), TIMEOUT).orElseThrow().result())
                    .isEqualTo(Result.NOT_COMPARED);
            assertThat(log.all()).isEmpty();
        }
    }
}
