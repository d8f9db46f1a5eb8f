package org.mfsha.moosefs.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.placement.EmulatedSite.Server;
import org.mfsha.moosefs.placement.HostLoss.Answer;
import org.mfsha.moosefs.placement.HostLoss.Kind;
import org.mfsha.moosefs.placement.HostLoss.Obstacle;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Compares the answers of {@link HostLossJudge} with the chunks that a real mfsmaster has given to emulated
 * chunkservers. The properties {@code mfsha.sites} and {@code mfsha.seed} select the generated sites.
 */
@Tag("moosefs")
@Tag("root")
@Timeout(3_600) // Allows hundreds of sites. Every wait has its own timeout.
final class HostLossIT {
    private static final List<Server> THREE_HOSTS_WITH_TWO = Stream.of(1, 1, 2, 2, 3, 3)
            .map(host -> new Server(host, host == 1 ? "AC" : "BC"))
            .toList();

    private static final List<String> RULES_OF_3 = List.of("2*", "3*", "2A", "A,B", "A+B,C", "AB,*", "2A,B", "3C");
    private static final List<String> RULES_OF_4 = List.of(
            "2*",
            "3*",
            "2A",
            "A,B",
            "A|B,C",
            "A&B,*",
            "A,~A",
            "2*/[IP]",
            "3*/[IP]",
            "A,B/[IP]",
            "2*/[RACK]",
            "2*/AB",
            "2*/[IP]",
            "2C/[RACK]",
            "3*/ABC");
    private static final List<String> ENCODINGS = List.of("@4+1", "@4+1,A", "@4+1,A,B", "@8+1");

    @TempDir
    Path home;

    private final Map<String, Integer> outcomes = new TreeMap<>();
    private final List<String> falsePromises = new ArrayList<>();

    private static Obstacle obstacle(EmulatedSite site) throws Exception {
        HostLoss answer = site.judge().getLast();
        assertThat(answer.answer()).isEqualTo(Answer.NO);
        return answer.obstacles().getFirst();
    }

    @Test
    void uniqueModeDoesNotSeparateErasureCodedParts() throws Exception {
        try (var site = new EmulatedSite(home, THREE_HOSTS_WITH_TWO, 1, "")) {
            assumeTrue(site.isVersion4());
            site.useClass("-K 2* -A @4+1");
            site.write(60);
            assertThat(site.judge().getLast().obstacles()).isEmpty();

            site.archive();
            site.settle();

            assertThat(site.mostUnreadable()).isPositive();
            assertThat(obstacle(site).remedy().orElseThrow()).contains("erasure-coded");
        }
    }

    @Test
    void separationByRackWithoutATopologySeparatesNothing() throws Exception {
        try (var site = new EmulatedSite(home, THREE_HOSTS_WITH_TWO, 2, "")) {
            site.useClass("-K 2C");
            site.write(60);
            site.settle();

            assertThat(site.mostUnreadable()).isPositive();
            assertThat(obstacle(site).remedy().orElseThrow()).contains("mfstopology.cfg");
        }
    }

    @Test
    void classThatSeparatesRoomsKeepsThemWhenAnotherClassIsCorrected() throws Exception {
        try (var site = new EmulatedSite(home, THREE_HOSTS_WITH_TWO, 0, "")) {
            assumeTrue(site.isVersion4());
            assertThat(obstacle(site).remedy().orElseThrow()).contains("/[IP]").doesNotContain("UNIQUE_MODE");

            site.useClass("-K 2*/AB");
            site.write(60);

            assertThat(site.countWithBoth("A", "B")).isEqualTo(60);
            assertThat(site.judge().getLast().obstacles()).isEmpty();
        }
    }

    @Test
    void uniqueModeIsReportedIfItCancelsTheSeparationOfRooms() throws Exception {
        try (var site = new EmulatedSite(home, THREE_HOSTS_WITH_TWO, 1, "")) {
            assumeTrue(site.isVersion4());
            site.useClass("-K 2*/AB");
            site.write(60);

            assertThat(site.countWithBoth("A", "B")).isLessThan(60);
            assertThat(new PlacementRules(site.sample()).overriddenClasses()).containsExactly("class0");
        }
    }

    @Test
    void correctedClassCountsOnlyWhenItsOldChunksHaveMoved() throws Exception {
        try (var site = new EmulatedSite(home, THREE_HOSTS_WITH_TWO, 0, "")) {
            site.useClass("-K 2B");
            site.write(60);
            // It does not take the census long, although it has room for a thousand million chunks.
            try (var sparse =
                    new RandomAccessFile(site.mount().resolve("sparse").toFile(), "rw")) {
                sparse.setLength(1L << 56);
            }
            site.useClass("-K A,B");

            assertThat(site.judge()).noneMatch(answer -> answer.answer() == Answer.YES);
            assertThat(site.mostUnreadable()).isPositive();

            for (int round = 0; round < 300 && site.judge().getLast().answer() != Answer.YES; round++) {
                site.rewrite(); // MooseFS 4 finds a better placement only when the class has existed for a second.
                site.settle();
            }
            assertThat(site.judge().getLast().obstacles()).isEmpty();
            assertThat(site.mostUnreadable()).isZero();
            try (MasterProbe probe = MasterProbe.connect(site.master().clients(), Duration.ofSeconds(30))) {
                assertThat(probe.sessions().sessions())
                        .noneMatch(each -> each.mountPoint().startsWith("mfsha"));
            }
        }
    }

    @Test
    void missingChunksCountAlthoughAllChunkserversAreConnected() throws Exception {
        try (var site = new EmulatedSite(home, THREE_HOSTS_WITH_TWO, 0, "")) {
            site.useClass("-K A,B");
            site.write(20);
            site.lose(8);

            assertThat(obstacle(site))
                    .returns(Kind.MISSING, Obstacle::kind)
                    .returns("8 chunks are missing", Obstacle::reason);
        }
    }

    @Test
    void promisesNothingThatTheChunkserversOfGeneratedSitesCannotKeep() throws Exception {
        long first = Long.getLong("mfsha.seed", 1);
        for (long seed = first; seed < first + Integer.getInteger("mfsha.sites", 3); seed++) {
            checkSite(seed);
        }

        System.out.println("RESULT " + outcomes);
        assertThat(falsePromises).isEmpty();
        assertThat(outcomes).containsKeys("yes, safe", "no, exposed");
    }

    private void checkSite(long seed) throws Exception {
        var random = new Random(seed * 0x9E3779B97F4A7C15L);
        List<Server> layout = layout(random);
        int uniqueMode = pick(random, List.of(0, 0, 0, 1, 2));
        var topology = new StringBuilder();
        for (int host = 1; host <= layout.getLast().host(); host++) {
            topology.append(random.nextInt(5) == 0 ? "" : "0.0." + host + ".0/24 rack" + random.nextInt(3) + "\n");
        }
        String name = "-Dmfsha.seed=%d: %s, mode %d, %s"
                .formatted(seed, layout, uniqueMode, topology.toString().replace('\n', ';'));
        try (var site = new EmulatedSite(home.resolve("site" + seed), layout, uniqueMode, topology.toString())) {
            for (int round = 0; round < 4; round++) {
                String options = classOptions(random, site.isVersion4());
                if (random.nextInt(3) == 0) { // Old chunks that have not moved yet.
                    site.useClass("-K 2*");
                    site.write(20);
                    var _ = site.judge();
                    site.useClass(options);
                    compare(site, "before the move", name + " " + options);
                } else {
                    site.useClass(options);
                }
                site.write(20);
                if (options.contains("-A")) {
                    site.archive();
                }
                site.settle();
                compare(site, "", name + " " + options);
                site.clear();
            }
        }
    }

    /** A promise must also hold for the chunks that are written afterwards, and so must any doubt be tested. */
    private void compare(EmulatedSite site, String phase, String name) throws Exception {
        List<HostLoss> answers = site.judge();
        boolean isExposed = site.mostUnreadable() > 0;
        if (phase.isEmpty() && !isExposed) {
            site.write(40);
            isExposed = site.mostUnreadable() > 0 && answers.getLast().answer() != Answer.YES;
            site.settle();
            for (int wait = 0; wait < 10 && site.sample().chunks().endangeredChunks() > 0; wait++) {
                site.settle(); // A class may add the second copy later, and MooseFS 3 orders it only once a second.
            }
            isExposed |= site.mostUnreadable() > 0;
            if (isExposed && site.sample().sharedHosts().isEmpty()) {
                answers = site.judge(); // With one chunkserver on each host, it describes only the existing chunks.
            }
        }
        if (site.chunkCount() == 0) {
            return; // No chunkserver can take a chunk of this class.
        }
        if (isExposed && answers.stream().anyMatch(answer -> answer.obstacles().isEmpty())) {
            falsePromises.add(name + " " + phase);
        }
        HostLoss last = answers.getLast();
        String answer = last.obstacles().isEmpty()
                ? "yes"
                : switch (last.answer()) {
                    case YES -> "yes with exceptions";
                    case NO -> "no";
                    case UNKNOWN -> "unknown";
                };
        String outcome = answer + (isExposed ? ", exposed" : ", safe");
        outcomes.merge(outcome, 1, Integer::sum);
        if (isExposed == (last.answer() == Answer.YES)) { // The wrong and the cautious answers.
            System.out.println(outcome + ": " + name + " " + phase + ": "
                    + last.obstacles().stream().map(Obstacle::kind).toList());
        }
    }

    private static List<Server> layout(Random random) {
        List<Server> servers = new ArrayList<>();
        int most = pick(random, List.of(1, 2, 2, 3, 3));
        boolean labelsFollowHosts = random.nextBoolean();
        List<String> labels = List.of("A", "A", "B", "B", "C", "AC", "BC", "AB", "");
        for (int host = 1, hosts = random.nextInt(2, 8); host <= hosts; host++) {
            String ofHost = pick(random, labels);
            for (int count = random.nextInt(most) + 1; count > 0; count--) {
                String own = labelsFollowHosts ? ofHost : pick(random, labels);
                boolean full = !servers.isEmpty() && random.nextInt(15) == 0;
                servers.add(new Server(host, random.nextInt(20) == 0 ? 2 : 1, own, full));
            }
        }
        return servers;
    }

    private static String classOptions(Random random, boolean isVersion4) {
        List<String> rules = isVersion4 ? RULES_OF_4 : RULES_OF_3;
        String options = "-m " + pick(random, List.of("d", "d", "s", "l")) + " -K " + pick(random, rules);
        if (random.nextInt(5) == 0) {
            options += " -C " + pick(random, random.nextInt(3) == 0 ? List.of("*") : rules);
        }
        if (random.nextInt(3) == 0) {
            options += " -d 1 -A " + pick(random, isVersion4 && random.nextBoolean() ? ENCODINGS : rules);
        }
        return options;
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
