package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.system.Await;

/** Tests the workload on a real MooseFS cluster without agents. */
@Tag("long")
@RequiresLab
@Timeout(60)
class WorkloadLabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    private Path home;

    private Lab lab;
    private Path metadataMount;
    private Path dataMount;

    @BeforeEach
    void createLab() throws Exception {
        lab = Lab.up(
                LabSpec.named(TestLabs.uniqueName()).withHome(home).asBare().withHosts(1, 0, 2, 2));
        metadataMount = lab.mount("client1");
        dataMount = lab.mount("client2");
    }

    @AfterEach
    void removeLab() throws Exception {
        lab.close();
    }

    @Test
    void frozenMasterCausesStallButNoErrorsOrLosses() throws Exception {
        try (Workload workload = new Workload(metadataMount, dataMount, "x", 1)) {
            workload.awaitProgress(System.nanoTime(), 100, TIMEOUT);

            long frozen = System.nanoTime();
            lab.freeze("m1", ProcessSelector.MFSMASTER);
            TimeUnit.MILLISECONDS.sleep(1500); // The duration of the fault.
            lab.thaw("m1", ProcessSelector.MFSMASTER);
            workload.awaitProgress(System.nanoTime(), 50, TIMEOUT);

            LoadStats metadata = workload.metadataStats(frozen, System.nanoTime());
            LoadStats data = workload.dataStats(frozen, System.nanoTime());
            assertThat(metadata.stallNanos()).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(1300));
            assertThat(metadata.slowestNanos()).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(1300));
            assertThat(metadata.errors()).isEmpty();
            assertThat(data.errors()).isEmpty();
            assertThat(workload.verify()).isEmpty();
        }
    }

    @Test
    void reportsPathOfExternallyDeletedFile() throws Exception {
        try (Workload workload = new Workload(metadataMount, dataMount, "x", 1)) {
            // The load removes its first file after creating a thousand more, so the test must delete the file before
            // then.
            Path victim = metadataMount.resolve("metadata-x/t0/b0/r0");
            Await.until("the first file to be created", TIMEOUT, () -> Files.exists(victim));
            Files.delete(victim);

            List<Anomaly> missing = workload.verify();

            assertThat(missing).singleElement().asString().contains("metadata-x/t0/b0/r0 does not exist");
            assertThat(workload.verify())
                    .as("anomalies in a second verification")
                    .isEmpty();
        }
    }

    @Test
    void reportsPathOfExternallyModifiedFile() throws Exception {
        try (Workload workload = new Workload(metadataMount, dataMount, "x", 1)) {
            workload.awaitProgress(System.nanoTime(), 50, TIMEOUT);
            Path victim = anyDataFile();
            Files.writeString(victim, "modified data.");

            List<Anomaly> missing = workload.verify();

            assertThat(missing)
                    .anySatisfy(lost -> assertThat(lost.toString())
                            .contains("data-x/" + victim.getFileName())
                            .containsAnyOf("has unexpected content", "the application read something else"));
        }
    }

    @Test
    @Timeout(240)
    void findsAllAppendedLinesWithoutFaultsAndReportsThoseTruncatedLater() throws Exception {
        // While chunkservers are registering, MooseFS 4 delays the second writer of a chunk for 30 s
        // (docs/internals/recovery.md).
        RecoveryWait.awaitSteadyState(lab, TIMEOUT);
        try (Workload workload = Workload.appendsOnly(lab, "x")) {
            workload.awaitAppends(30, Duration.ofSeconds(90)); // Also covers one such delay.

            assertThat(workload.verify()).isEmpty();
            AppendCounts counts = workload.takeAppendCounts();
            assertThat(counts.acknowledged()).isGreaterThanOrEqualTo(12 * 30);
            assertThat(counts.holes()).isZero();

            Files.write(dataMount.resolve("appends-x/reopen_fsync-single.0"), new byte[0]);

            assertThat(workload.verify())
                    .hasSizeGreaterThanOrEqualTo(30)
                    .allSatisfy(lost -> assertThat(lost.toString()).contains("reopen_fsync-single.0"));
        }
    }

    private Path anyDataFile() throws Exception {
        try (Stream<Path> files = Files.list(metadataMount.resolve("data-x"))) {
            return files.filter(file -> file.getFileName().toString().equals("s3"))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
