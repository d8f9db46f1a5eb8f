package org.mfsha.lab.regression;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeAll;
import org.mfsha.lab.failover.Cluster;
import org.mfsha.lab.failover.SharedClusterTests;
import org.mfsha.lab.system.Await;

/** Base class for tests in which two clients access the same files. */
abstract class TwoMountsTests extends SharedClusterTests {
    /** The mount point of client1. */
    Path first;

    /** The mount point of client2. */
    Path second;

    @BeforeAll
    final void mount() throws Exception {
        first = cluster.lab().mount("client1");
        second = cluster.lab().mount("client2");
    }

    /**
     * Waits until the standby has every changelog entry that the leader has written so far. The positions in a status
     * may be outdated, so this waits for an entry of its own.
     */
    final void awaitReplication() throws IOException, InterruptedException, TimeoutException {
        String marker = "," + Files.createTempDirectory(first, "marker").getFileName() + ",";
        Await.until("the standby to catch up", Cluster.TIMEOUT, () -> countEntries(marker) > 0);
    }

    /** Returns the number of entries in the standby's changelog that contain the text. */
    final long countEntries(String text) throws IOException {
        return changelog().stream().filter(entry -> entry.contains(text)).count();
    }

    /** Returns the changelog of the newest replica on the host that was the standby at the start of the test. */
    final List<String> changelog() throws IOException {
        try (var replicas = Files.list(cluster.lab().host(standby).var("mfsha").resolve("replicas"))) {
            Path newest = replicas.max(Path::compareTo).orElseThrow();
            return Files.readAllLines(newest.resolve("changelog.0.mfs"), StandardCharsets.ISO_8859_1);
        }
    }
}
