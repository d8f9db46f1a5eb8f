package org.mfsha.moosefs.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.placement.HostLoss.Answer;
import org.mfsha.moosefs.placement.HostLoss.Kind;
import org.mfsha.moosefs.placement.HostLoss.Obstacle;
import org.mfsha.moosefs.testing.Classes;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.StorageClasses;
import org.mfsha.moosefs.wire.StorageClasses.State;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/**
 * A site is written as its hosts, separated by spaces. Each host lists the labels of its chunkservers, separated by
 * dots. A chunkserver with {@code -} is absent, one with {@code f} is full, and one with {@code 2} has another
 * address.
 */
final class HostLossJudgeTest {
    private static final ChunkCensus.Result CLEAN = new ChunkCensus.Result(0, List.of());

    private final HostLossJudge judge = new HostLossJudge();
    private MooseVersion master = new MooseVersion(4, 59, 2);
    private PlacementSettings settings = PlacementSettings.DEFAULT;
    private Optional<StorageClass> storageClass = Optional.of(Classes.of("c", "2*/[IP]", "2*/[IP]"));
    private boolean disconnecting;
    private int fewestCopies = Integer.MAX_VALUE;
    private Replications replications = new Replications(0, 0);
    private long now;

    private Site site(String text) {
        List<Chunkserver> servers = new ArrayList<>();
        int host = 0;
        for (String ofHost : text.split(" ", -1)) {
            host++;
            for (String server : ofHost.split("\\.", -1)) {
                boolean connected = !server.contains("-");
                servers.add(new Chunkserver(
                        "10.0." + host + (server.contains("2") ? ".2" : ".1"),
                        9422 + servers.size(),
                        master,
                        connected,
                        false,
                        connected ? Disks.REGULAR : Disks.NONE,
                        Classes.labels(server),
                        server.contains("f"),
                        0,
                        0));
            }
        }
        var chunks = new ChunkProgress(0, 0, 0, 0, false, disconnecting, 0, 2, fewestCopies, 100, 0);
        return new Site(
                master,
                new ChunkserverList(servers),
                chunks,
                storageClass.map(each -> new StorageClasses(List.of(each), 0)),
                settings,
                address -> "h" + address.charAt(5));
    }

    private HostLoss judge(String site) {
        now += Duration.ofSeconds(1).toNanos();
        return judge.judge(site(site), replications, now).hostLoss();
    }

    private List<Kind> kinds(String site) {
        return judge(site).obstacles().stream().map(Obstacle::kind).toList();
    }

    private HostLoss afterCensus(String site, ChunkCensus.Result result) {
        var _ = judge(site);
        judge.dueCensus(now).ifPresent(number -> judge.onCensus(number, result, now));
        return judge(site);
    }

    @Test
    void answerWaitsForTheReplicationsThatHaveEndedAnObstacleButNotForLaterOnes() {
        disconnecting = true;
        assertThat(kinds("x x x")).containsExactly(Kind.PENDING);

        disconnecting = false;
        replications = new Replications(3, 5);
        assertThat(kinds("x x x")).containsExactly(Kind.PENDING);
        replications = new Replications(4, 9);
        assertThat(kinds("x x x")).containsExactly(Kind.PENDING);

        replications = new Replications(5, 9);
        assertThat(kinds("x x x")).isEmpty();
    }

    @Test
    void firstAnswerWaitsForTheRunningReplications() {
        replications = new Replications(0, 1);

        assertThat(judge("x x x").answer()).isEqualTo(HostLoss.Answer.UNKNOWN);
    }

    /** The rules are those for creating, keeping, archiving and the trash. Hosts 1 and 2 are in one rack. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            4 | 0 | x x x           | 2* 2*                       |
            4 | 0 | x.x x.x         | 2* 2*                       | /[IP]
            4 | 0 | x.x x.x         | 3* 3*                       |
            4 | 0 | x.x.x x         | 3* 3*                       | /[IP]
            4 | 1 | x.x x.x         | 2* 2*                       |
            4 | 0 | x.x x.x         | 2*/[IP] 2*/[IP]             |
            4 | 0 | x.x x.x         | 2* 2*/[IP]                  | /[IP]
            4 | 0 | x.x x.x         | 2*/[IP] 2*/[IP] 2*          | /[IP]
            4 | 0 | x.x x.x         | 2*/[IP] 2*/[IP] 3* 2*       | /[IP]
            4 | 0 | x.x f.f         | 2*/[IP] 2*/[IP]             | too few
            4 | 0 | f.f x x         | 2* 2*                       |
            4 | 0 | x.x -           | 2*/[IP] 2*/[IP]             | too few
            4 | 0 | x.2 x           | 2*/[IP] 2*/[IP]             | same address
            4 | 0 | x.x x.x x       | 2*/[RACK] 2*/[RACK]         |
            4 | 0 | x.x x.x         | 2*/[RACK] 2*/[RACK]         | too few
            4 | 0 | x x x.x         | 2*/[RACK] 2*/[RACK]         | mfstopology.cfg
            4 | 2 | x x x.x         | 2*/[IP] 2*/[IP]             | mfstopology.cfg
            4 | 0 | A.A B.B         | 2*/AB 2*/AB                 |
            4 | 0 | A.B B.B         | 2*/AB 2*/AB                 | labels A, B
            4 | 0 | x.x B           | 2*/AB 2*/AB                 | labels A, B
            4 | 0 | A.A B.B         | A,B A,B                     |
            4 | 0 | A.A B.B         | A,B:o A,B:o                 | overloaded
            4 | 0 | A.A C.C         | A,B A,B                     | too few
            4 | 1 | x.x x.x x.x     | 2* 2* @4+1                  | at least 5 hosts
            4 | 1 | x.x x.x x       | 2* 2* @4+1                  |
            4 | 1 | A.x A A A A A.x | 2* 2* @4+1,A                |
            4 | 1 | A.x A A A A A.x | 2* 2* @4+1,A:l              | erasure-coded
            3 | 0 | x.x x.x         | 2* 2*                       | set CHUNKS_UNIQUE_MODE
            3 | 1 | x.x x.x         | 2* 2*                       | class with labels
            3 | 1 | A.A A.A         | 2A 2A                       |
            """)
    void followsTheRulesOfPlacement(int version, int uniqueMode, String site, String rules, String remedy) {
        master = new MooseVersion(version, 0, 117);
        settings = PlacementSettings.parse(
                "CHUNKS_UNIQUE_MODE = " + uniqueMode, "# racks\n* r0 x\n10.0.1.1 r2\n10.0.1.1-10.0.2.1 r1 # both\n");
        String[] parts = rules.split(" ", 2);
        storageClass = Optional.of(Classes.of("c", parts[0], parts[1].split(" ", -1)));

        HostLoss answer = afterCensus(site, CLEAN);

        assertThat(answer.answer()).isEqualTo(remedy == null ? Answer.YES : Answer.NO);
        assertThat(answer.obstacles())
                .allSatisfy(each -> assertThat(each.remedy().orElseThrow()).contains(remedy));
    }

    @Test
    void ordinarySiteNeedsNeitherClassesNorACensus() {
        storageClass = Optional.empty();

        assertThat(site("x x x").needsClasses()).isFalse();
        assertThat(kinds("x x x")).isEmpty();
        assertThat(judge.dueCensus(now)).isEmpty();
    }

    @Test
    void countsAreNoEvidenceWhileTheyIncludeLostCopies() {
        disconnecting = true;

        assertThat(judge("x x -").answer()).isEqualTo(Answer.UNKNOWN);
    }

    @Test
    void sharedHostIsUnknownWithoutTheClasses() {
        storageClass = Optional.empty();

        assertThat(kinds("x.x x")).containsExactly(Kind.NO_EVIDENCE);
    }

    @Test
    void siteWithOneHostIsNoPromise() {
        assertThat(kinds("x.x")).containsExactly(Kind.ONLY_HOST);
    }

    @Test
    void obstacleConcernsOnlyItsHostUnderBothOfItsAddresses() {
        settings = PlacementSettings.parse(
                "REMAP_BITS = 8\nREMAP_SOURCE_IP_CLASS = 11.0.0.0\nREMAP_DESTINATION_IP_CLASS = 10.0.0.0\n", "");

        HostLoss answer = afterCensus("x.x x", new ChunkCensus.Result(7, List.of("h1")));

        assertThat(answer.forHost(Set.of("10.0.2.1")).obstacles()).isEmpty();
        assertThat(answer.forHost(Set.of("11.0.1.1")).obstacles())
                .extracting(Obstacle::reason)
                .containsExactly("7 chunks still depend on one host (h1)");
    }

    @Test
    void censusIsRepeatedSoonOnlyIfItWasNotClean() {
        assertThat(kinds("x.x x")).containsExactly(Kind.PENDING);
        judge.onCensusFailed(judge.dueCensus(now).orElseThrow(), "refused", now);
        assertThat(kinds("x.x x")).containsExactly(Kind.NO_EVIDENCE);
        assertThat(judge.dueCensus(now)).isEmpty();

        now += Duration.ofSeconds(10).toNanos();
        assertThat(afterCensus("x.x x", CLEAN).obstacles()).isEmpty();
        assertThat(judge.dueCensus(now + Duration.ofMinutes(9).toNanos())).isEmpty();
        assertThat(judge.dueCensus(now + Duration.ofMinutes(10).toNanos())).isPresent();
    }

    @Test
    void censusThatBeganBeforeAChangeDoesNotCount() {
        var _ = judge("x.x x x");
        long number = judge.dueCensus(now).orElseThrow();
        var _ = judge("x.x x -");

        judge.onCensus(number, CLEAN, now);

        assertThat(kinds("x.x x -")).containsExactly(Kind.PENDING);
    }

    @ParameterizedTest
    @CsvSource({"3, true", "4, false"})
    void archivingWithFewerCopiesNeedsNewEvidenceOnlyInMooseFs3(int major, boolean needsEvidence) {
        master = new MooseVersion(major, 59, 2);
        var keep = new State(Classes.rule("A,B,B"), 100, 0, 0);
        var archive = Classes.rule("A,B");
        storageClass =
                Optional.of(new StorageClass("c", true, keep.rule(), List.of(keep, new State(archive, 1, 0, 0))));
        assertThat(afterCensus("A.A B.B", CLEAN).obstacles()).isEmpty();

        storageClass =
                Optional.of(new StorageClass("c", true, keep.rule(), List.of(keep, new State(archive, 2, 0, 0))));

        assertThat(kinds("A.A B.B").contains(Kind.PENDING)).isEqualTo(needsEvidence);
    }

    @Test
    void lostThirdCopyAndCopyInTransitNeedEvidence() {
        var rule = Classes.rule("3*");
        storageClass = Optional.of(Classes.of("c", "3*", "3*"));
        assertThat(kinds("x.x x.x")).isEmpty();

        fewestCopies = 2;
        replications = new Replications(0, 1);
        storageClass = Optional.of(new StorageClass("c", true, rule, List.of(new State(rule, 100, 0, 1))));
        assertThat(afterCensus("x.x x.x", new ChunkCensus.Result(0, List.of())).answer())
                .isEqualTo(Answer.UNKNOWN);

        replications = new Replications(1, 1);
        assertThat(kinds("x.x x.x")).isEmpty();

        storageClass = Optional.of(new StorageClass("c", true, rule, List.of(new State(rule, 100, 0, 2))));
        assertThat(kinds("x.x x.x")).containsExactly(Kind.PENDING);
    }
}
