package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.FileOperation;
import org.mfsha.lab.load.VerificationOutcome;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Json;

/**
 * Tests the report of lost changes: the leader's host fails with unreplicated changelog entries, and lists them when it
 * rejoins.
 */
@Tag("long")
@RequiresLab
@Timeout(400)
class LostChangesLabTest {
    private static final String DIRECTORY = "/metadata-lost/";
    private static final int METADATA_THREADS = 2;

    /**
     * Voters require a new leader to have the entries that the old leader had ten seconds before its last message. The
     * period without replication must therefore be shorter than that.
     */
    private static final Duration UNREPLICATED_TIMEOUT = Duration.ofSeconds(6);

    private static final int UNREPLICATED_OPERATIONS = 20;

    /** Maximum time between writing a changelog entry and mfsmaster sending it. */
    private static final long MAX_SEND_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Loading the metadata can take long on a busy machine. */
    private static final Duration REJOIN_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration THINK_TIME = Duration.ofMillis(3);

    private Cluster cluster;
    private Workload workload;

    @BeforeEach
    void startCluster() throws Exception {
        cluster = Cluster.start(Cluster.spec(), Cluster::setAsynchronous);
        workload = new Workload(cluster.lab().mount("client1"), cluster.lab().mount("client2"), "lost", 1, THINK_TIME);
        workload.awaitProgress(System.nanoTime(), 100, Cluster.TIMEOUT);
    }

    @AfterEach
    void removeCluster() throws IOException {
        if (workload != null) {
            workload.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void rejoiningHostListsExactlyTheLostOperations() throws Exception {
        AgentStatus before = cluster.leader();
        String failedHost = before.node();

        long blockStart = System.nanoTime();
        blockReplication(failedHost);
        long blockEnd = System.nanoTime();
        Await.until(
                "operations that are not replicated",
                UNREPLICATED_TIMEOUT,
                () -> operations(blockEnd, System.nanoTime()).size() >= UNREPLICATED_OPERATIONS);
        long partitionStart = System.nanoTime();
        cluster.lab().cut(failedHost);
        long partitionEnd = System.nanoTime();
        cluster.lab().powerOff(failedHost);

        AgentStatus after = cluster.awaitLeaderAbove(before.epoch());
        VerificationOutcome outcome = workload.verifyIgnoringHangs(HUNG_OPERATION_TIMEOUT);
        assertThat(outcome.anomalies()).isNotEmpty();
        cluster.lab().powerOn(failedHost);
        String epoch = Long.toString(after.epoch());
        Path lostDirectory = cluster.lab().host(failedHost).var("mfsha").resolve("lost");
        Await.until(
                "the list of entries that only " + failedHost + " had",
                REJOIN_TIMEOUT,
                () -> Files.exists(lostDirectory)
                        && cluster.mfsha(failedHost, "history", "--lost", epoch).exit() == 0);

        List<Map<String, Object>> listed = listLostChanges(failedHost, after.epoch());
        Set<String> names = keys(listed);
        List<Completion> all = operations(blockStart - MAX_SEND_DELAY_NANOS, System.nanoTime());
        Set<String> certainlyLost = keys(all.stream()
                .filter(completion ->
                        completion.startNanos() - blockEnd > 0 && completion.endNanos() - partitionStart < 0));
        Set<String> possiblyLost = keys(all.stream().filter(completion -> completion.startNanos() - partitionEnd < 0));
        assertThat(certainlyLost).hasSizeGreaterThanOrEqualTo(UNREPLICATED_OPERATIONS / 2);
        assertThat(names).containsAll(certainlyLost);
        names.removeAll(possiblyLost);
        assertThat(names)
                .as("operations listed as lost but never acknowledged (at most one in flight per thread)")
                .hasSizeLessThanOrEqualTo(METADATA_THREADS);
        Set<String> paths = paths(listed);
        assertThat(outcome.anomalies())
                .allSatisfy(missing -> assertThat(paths)
                        .as("paths listed as lost, for %s", missing)
                        .contains("/"
                                + missing.operation()
                                        .target()
                                        .orElse(missing.operation().path())));
        assertHistoryCommandOutput(failedHost, after);
    }

    private void assertHistoryCommandOutput(String failedHost, AgentStatus after) throws Exception {
        assertThat(cluster.mfsha(failedHost, "history", "--lost", Long.toString(after.epoch())))
                .returns(0, Commands.Result::exit)
                .extracting(Commands.Result::output)
                .asString()
                .contains(" lost in the takeover of epoch " + after.epoch() + ", when " + after.node()
                        + " took over from " + failedHost)
                .contains("created file \"" + DIRECTORY);
        assertThat(cluster.mfsha(failedHost, "history", "--lost", "99"))
                .returns(1, Commands.Result::exit)
                .extracting(Commands.Result::output)
                .asString()
                .contains("has no record of a takeover in epoch 99");
        assertThat(cluster.mfsha(after.node(), "history", "--lost", Long.toString(after.epoch())))
                .returns(1, Commands.Result::exit)
                .extracting(Commands.Result::output)
                .asString()
                .contains("are recorded on that node: run this command on " + failedHost);
        cluster.awaitProblem(failedHost, "changes-lost", "--lost " + after.epoch());
    }

    /**
     * Drops the packets that the host's mfsmaster sends to metaloggers and standbys. {@link Cluster#restoreSteadyState}
     * would remove this rule.
     */
    private void blockReplication(String host) throws IOException, InterruptedException {
        cluster.filterFirst(host, "output", "oifname != \"lo\" tcp sport 9419 drop");
    }

    private List<Completion> operations(long fromNanos, long toNanos) {
        return workload.metadataOperations(fromNanos, toNanos);
    }

    private List<Map<String, Object>> listLostChanges(String host, long epoch)
            throws IOException, InterruptedException {
        Commands.Result result = cluster.mfsha(host, "history", "--json", "--lost", Long.toString(epoch));
        assertThat(result).returns(0, Commands.Result::exit);
        Map<String, Object> json = Json.parseObject(result.output());
        List<Map<String, Object>> changes = ((List<?>) json.get("changes"))
                .stream().map(change -> asMap(change)).toList();
        assertThat(json).containsEntry("count", changes.size());
        return changes;
    }

    private static Map<String, Object> asMap(Object json) {
        return ((Map<?, ?>) json)
                .entrySet().stream()
                        .collect(Collectors.toMap(entry -> entry.getKey().toString(), Map.Entry::getValue));
    }

    /** Returns a key for each listed creation, rename and removal below the directory of the metadata load. */
    private static Set<String> keys(List<Map<String, Object>> listed) {
        return listed.stream()
                .filter(change -> Set.of("CREATE", "MOVE", "UNLINK").contains(change.get("operation")))
                .filter(change -> change.getOrDefault("path", "").toString().startsWith(DIRECTORY))
                .map(change ->
                        change.get("operation") + " " + change.get("path") + " " + change.getOrDefault("target", ""))
                .collect(Collectors.toSet());
    }

    private static Set<String> keys(Stream<Completion> completions) {
        return completions
                .map(Completion::operation)
                .map(LostChangesLabTest::key)
                .collect(Collectors.toSet());
    }

    private static String key(FileOperation operation) {
        String kind = switch (operation.kind()) {
            case CREATE, MKDIR -> "CREATE";
            case UNLINK, RMDIR -> "UNLINK";
            case RENAME -> "MOVE";
            default -> operation.kind().toString();
        };
        return kind + " /" + operation.path() + " "
                + operation.target().map(target -> "/" + target).orElse("");
    }

    private static Set<String> paths(List<Map<String, Object>> listed) {
        Set<String> paths = new HashSet<>();
        for (Map<String, Object> change : listed) {
            for (String name : List.of("path", "target")) {
                paths.add(change.getOrDefault(name, "").toString());
            }
        }
        return paths;
    }
}
