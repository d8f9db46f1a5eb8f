package org.mfsha.lab.intactfiles;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.SlowPeers.Activity;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.Finding;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.system.Await;

/** Compares random operations with a model, while single activities of MooseFS are slow. */
@Tag("moosefs")
@Timeout(300)
class SlowMountLabTest extends SharedClusterTests {
    private static final int TAKEOVERS = 3;
    private static final int FILES = 12;
    private static final Duration WORK = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final List<String> errors = new CopyOnWriteArrayList<>();

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), created -> SlowPeers.set(created.lab(), EnumSet.noneOf(Activity.class)));
    }

    @BeforeEach
    void removeDelays() throws Exception {
        SlowPeers.set(cluster.lab(), EnumSet.noneOf(Activity.class));
        errors.clear();
    }

    @Tag("guarantee")
    @Test
    void mountWithSlowInvalidationsReadsCorrectDataAfterTakeovers() throws Exception {
        Lab lab = cluster.lab();
        long seed = ThreadLocalRandom.current().nextLong();
        lab.awaitChunkserverDisks(TIMEOUT);
        SlowPeers.set(lab, EnumSet.of(Activity.INVALIDATIONS));
        long earlierDelays = SlowPeers.delays(lab).get(Activity.INVALIDATIONS);
        try (var workload =
                new ModelWorkload(lab, List.of("client1", "client2"), "takeovers", FILES, seed, this::record)) {
            for (int i = 0; i < TAKEOVERS; i++) {
                workload.awaitWork(WORK, TIMEOUT);
                openOnAnotherMount("fsx-takeovers", "sqlite-takeovers");
                resetSharedCluster();
                if (i == TAKEOVERS - 1) {
                    lab.kill(leader, ProcessSelector.MFSMASTER);
                } else {
                    lab.switchover(Optional.of(standby));
                }
                cluster.awaitLeaderAbove(epoch);
            }
            workload.awaitWork(WORK, TIMEOUT);
            ModelWorkload.Report report = workload.verify(TIMEOUT);

            assertThat(report.violations())
                    .as("%s; seed %d", Cluster.SAFETY_VIOLATION, seed)
                    .isEmpty();
            assertThat(SlowPeers.delays(lab).get(Activity.INVALIDATIONS)).isGreaterThan(earlierDelays);
            assertThat(errors).isEmpty();
        }
    }

    /**
     * Opens and closes each file, as a backup does. Its mount reports it as open for some more minutes. The proxy would
     * otherwise know that no other mount can have written it, and send no invalidation.
     */
    private void openOnAnotherMount(String... directories) throws IOException, InterruptedException {
        for (String directory : directories) {
            try (var files =
                    Files.newDirectoryStream(cluster.lab().mount("client2").resolve(directory))) {
                for (Path file : files) {
                    try {
                        FileChannel.open(file).close();
                    } catch (NoSuchFileException _) {
                        // The job has just removed this snapshot.
                    }
                }
            }
        }
    }

    @Test
    void libraryDelaysEachSelectedActivityAndNoOther() throws Exception {
        Lab lab = cluster.lab();
        lab.awaitChunkserverDisks(TIMEOUT);
        try (var workload = new ModelWorkload(lab, List.of("client1", "client2"), "delays", FILES, 1, this::record)) {
            Map<Activity, Long> before = SlowPeers.delays(lab);
            for (Activity activity : Activity.values()) {
                assertThat(SlowPeers.delays(lab).get(activity)).isEqualTo(before.get(activity));
                SlowPeers.set(lab, EnumSet.of(activity));
                Await.until(
                        "a delay of " + activity,
                        TIMEOUT,
                        () -> SlowPeers.delays(lab).get(activity) > before.get(activity));
            }
            assertThat(workload.verify(TIMEOUT).violations()).isEmpty();
        }
    }

    /** Another mount stands for a faulty file system. */
    @Test
    void jobsReportFilesAndDatabasesThatChangeBehindTheirBack() throws Exception {
        Lab lab = cluster.lab();
        lab.awaitChunkserverDisks(TIMEOUT);
        Path other = lab.mount("client2");
        try (var workload = new ModelWorkload(lab, List.of("client1"), "damage", 4, 1, _ -> {})) {
            workload.awaitWork(WORK, TIMEOUT);
            assertThat(workload.verify(TIMEOUT).findings()).isEmpty();
            Set<String> damaged = new HashSet<>();
            Await.until("findings in a file and in a database", TIMEOUT, () -> {
                for (String name : List.of("fsx-damage/private0.0", "sqlite-damage/database0.0")) {
                    Files.write(other.resolve(name), new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
                }
                try {
                    workload.verify(TIMEOUT).violations().stream()
                            .filter(finding -> finding.kind() == Finding.Kind.WRONG_STORED_FILES)
                            .forEach(finding ->
                                    damaged.add(finding.anomaly().operation().path()));
                } catch (TimeoutException timeout) {
                    throw new IOException(timeout);
                }
                return damaged.containsAll(List.of("fsx-damage/private0.0", "sqlite-damage/database0.0"));
            });
        }
    }

    /** No invalidation can correct this read, so the job must not take it for a delay. */
    @Test
    void jobReportsASharedFileThatStaysWrong() throws Exception {
        Lab lab = cluster.lab();
        lab.awaitChunkserverDisks(TIMEOUT);
        try (var workload = new ModelWorkload(lab, List.of("client1", "client2"), "lasting", 0, 1, _ -> {})) {
            workload.awaitWork(WORK, TIMEOUT);
            Files.write(lab.mount("client2").resolve("fsx-common-lasting/shared0.0"), new byte[0]);
            Path replacement = lab.mount("client2").resolve("fsx-common-lasting/shared0.1");
            Await.until("the job to replace the file", TIMEOUT, () -> Files.exists(replacement));

            assertThat(workload.verify(TIMEOUT).violations())
                    .extracting(Finding::kind)
                    .contains(Finding.Kind.LASTING_SHARED_READS);
        }
    }

    private void record(Completion completion) {
        if (completion.outcome() != Completion.Outcome.ACKNOWLEDGED && !completion.isInterruptedSnapshot()) {
            errors.add(completion.message());
        }
    }
}
