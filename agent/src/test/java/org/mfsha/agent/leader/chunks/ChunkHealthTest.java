package org.mfsha.agent.leader.chunks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.leader.chunks.TestChunkservers.server;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.placement.ChunkCensus;
import org.mfsha.moosefs.placement.PlacementSettings;
import org.mfsha.moosefs.placement.Replications;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.StorageClasses;
import org.mfsha.moosefs.wire.StorageClasses.Mode;
import org.mfsha.moosefs.wire.StorageClasses.Rule;
import org.mfsha.moosefs.wire.StorageClasses.State;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;
import org.mfsha.node.status.ChunkCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** The hosts m1, m2 and m3 have the labels A, B and C. */
final class ChunkHealthTest {
    private final ChunkHealth health = new ChunkHealth(ChunkHealthTest::hostName);
    private final List<Chunkserver> servers =
            new ArrayList<>(List.of(server(1, 9422, true), server(2, 9422, true), server(3, 9422, true)));
    private Rule copies = rule(0, _ -> true, _ -> true);
    private PlacementSettings settings = PlacementSettings.DEFAULT;
    private long missing;
    private long now;

    private static Rule rule(int distinct, IntPredicate... copies) {
        return new Rule(List.of(copies), 1, true, distinct, Mode.DEFAULT, false);
    }

    private void connectM3(boolean connected) {
        servers.set(2, server(3, 9422, connected));
    }

    private static String hostName(String address) {
        return address.replace("10.0.0.", "m");
    }

    /** Takes a sample ten seconds later. Some of the chunks with one copy were created so. */
    private ChunkHealth.Report sample(long withOneCopy, long createdSo) {
        var lazy = new StorageClass("lazy", true, rule(0, _ -> true), List.of(new State(copies, 100, 0, createdSo)));
        var chunks = new ChunkProgress(0, 0, withOneCopy, missing, false, false, 2, 2, 1, 2_000, 7);
        var classes = new StorageClasses(List.of(lazy), withOneCopy);
        now += Duration.ofSeconds(10).toNanos();
        return health.update(
                new Site(
                        new MooseVersion(4, 59, 2),
                        new ChunkserverList(servers),
                        chunks,
                        Optional.of(classes),
                        settings,
                        ChunkHealthTest::hostName),
                new Replications(0, 0),
                now,
                Instant.EPOCH.plusNanos(now));
    }

    @Test
    void problemsOfAStoppedChunkserverNameItsHost() {
        connectM3(false);

        assertThat(sample(1_563, 0).problems())
                .allMatch(problem ->
                        problem.subject().equals("m3") && problem.remedy().contains("on m3"))
                .extracting(Problem::id)
                .containsExactly(ProblemId.CHUNKSERVERS_DISCONNECTED, ProblemId.CHUNKS_ENDANGERED);
    }

    @Test
    void repairWithAllChunkserversNeedsNoAction() {
        assertThat(sample(5, 0).problems())
                .singleElement()
                .extracting(Problem::remedy)
                .asString()
                .startsWith("no action is needed");
    }

    @Test
    void harmlessAbsenceIsAProblemOnlyAfterTheGracePeriodAndKeepsItsTime() {
        connectM3(false);
        ChunkHealth.Report first = sample(0, 0);

        assertThat(first.problems()).isEmpty();
        assertThat(sample(0, 0)).isEqualTo(first);
        assertThat(sample(0, 0).problems())
                .extracting(Problem::id)
                .containsExactly(ProblemId.CHUNKSERVERS_DISCONNECTED);
    }

    @Test
    void newChunksOfAClassThatCreatesOneCopyAreNotEndangered() {
        assertThat(sample(5, 5).problems()).isEmpty();
        assertThat(sample(5, 5).chunks()).returns(0L, ChunkCounts::endangered).returns(7L + 5, ChunkCounts::singleCopy);
    }

    @Test
    void newChunksAreEndangeredIfNoChunkserverMayTakeTheirSecondCopy() {
        copies = new Rule(List.of(labels -> labels == 1, labels -> labels == 64), 1, true, 0, Mode.STRICT, false);

        assertThat(sample(5, 5).chunks().endangered()).isEqualTo(5);
    }

    @Test
    void otherChunksBesideThemAreEndangeredFromTheSecondSample() {
        assertThat(sample(6, 5).chunks().endangered()).isZero();
        assertThat(sample(6, 5).chunks().endangered()).isOne();
    }

    @Test
    void suchAClassIsEndangeredFromAnAbsenceUntilItsRepair() {
        assertThat(sample(5, 5).chunks().endangered()).isZero();
        connectM3(false);
        assertThat(sample(50, 50).chunks().endangered()).isEqualTo(50);
        connectM3(true);
        assertThat(sample(30, 30).chunks().endangered()).isEqualTo(30);
        assertThat(sample(4, 4).chunks().endangered()).isZero();
        assertThat(sample(30, 30).chunks().endangered()).isZero();
    }

    @Test
    void retiredChunkserverDoesNotEndangerNewChunksOfSuchAClass() {
        servers.add(server(4, 9422, false));
        assertThat(sample(0, 0).chunks().endangered()).isZero();
        assertThat(sample(5, 5).chunks().endangered()).isZero();

        connectM3(false);
        assertThat(sample(50, 50).chunks().endangered()).isEqualTo(50);
    }

    @Test
    void hostWithTwoChunkserversIsReportedOnlyIfAClassFitsOnIt() {
        servers.add(server(2, 9522, true));
        assertThat(sample(0, 0).problems()).extracting(Problem::subject).containsExactly("m2");

        copies = rule(0, labels -> labels == 1, labels -> labels == 2);
        assertThat(sample(0, 0).problems()).isEmpty();

        copies = rule(0, _ -> true, _ -> true, _ -> true);
        assertThat(sample(0, 0).problems()).isEmpty();
    }

    @Test
    void missingChunksAreAProblemWithOrWithoutAnAbsentChunkserver() {
        missing = 8;
        assertThat(sample(0, 0).problems())
                .singleElement()
                .returns(ProblemId.CHUNKS_MISSING, Problem::id)
                .returns("8 chunks have no valid copy, although all chunkservers are connected", Problem::summary);

        connectM3(false);
        assertThat(sample(0, 0).problems())
                .allMatch(problem -> problem.subject().equals("m3"))
                .extracting(Problem::id)
                .containsExactly(ProblemId.CHUNKSERVERS_DISCONNECTED, ProblemId.CHUNKS_MISSING);
    }

    @Test
    void failedCensusIsAProblemUntilOneSucceeds() {
        servers.add(server(2, 9522, true));
        copies = rule(Rule.ADDRESS, _ -> true, _ -> true);
        assertThat(sample(0, 0).problems()).isEmpty();

        health.onCensusFailed(health.dueCensus(now).orElseThrow(), "refused", now);
        assertThat(sample(0, 0).problems()).extracting(Problem::id).containsExactly(ProblemId.PLACEMENT_UNKNOWN);

        health.onCensus(health.dueCensus(now).orElseThrow(), new ChunkCensus.Result(0, List.of()), now);
        assertThat(sample(0, 0).problems()).isEmpty();
    }

    @Test
    void uniqueModeThatCancelsASeparationIsAProblem() {
        settings = PlacementSettings.parse("CHUNKS_UNIQUE_MODE = 1", "");
        copies = rule(Rule.ADDRESS, _ -> true, _ -> true);
        assertThat(sample(0, 0).problems()).isEmpty();

        copies = rule(0b11, _ -> true, _ -> true);
        assertThat(sample(0, 0).problems()).extracting(Problem::id).containsExactly(ProblemId.SEPARATION_OVERRIDDEN);
    }
}
