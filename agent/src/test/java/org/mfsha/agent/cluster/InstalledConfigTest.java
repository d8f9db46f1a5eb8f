package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.InstalledConfig.Knowledge;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;

/** Tests which MooseFS configuration a candidate may serve with, by examples and in a seeded model of a cluster. */
final class InstalledConfigTest {
    private static final SharedConfig RESTRICTED = exports("10.0.0.1 / rw,mapall=web");

    private static SharedConfig exports(String text) {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (SettingsFile file : SettingsFile.values()) {
            texts.put(file, file == SettingsFile.EXPORTS ? text : "");
        }
        return new SharedConfig(0, texts);
    }

    private static InstalledConfig installed(SharedConfig config, String accountIds, boolean own) {
        return new InstalledConfig(config.version(), config.digest(), config.digestWith(accountIds), own);
    }

    private static HealthReport reportOf(SharedConfig config) {
        return new HealthReport(0, config.version(), config.digest(), 0, List.of(), List.of(), Optional.empty(), 1);
    }

    private static Knowledge following(long knownVersion) {
        return new Knowledge(knownVersion, Mode.ON, Optional.of("m1"));
    }

    @Test
    void missedVersionBlocksIfOnlyTheIdsOfAnAccountDiffer() {
        Knowledge known =
                following(RESTRICTED.asSuccessorOf(0, "web=2", Mode.ON).version());

        assertThat(installed(RESTRICTED, "web=2", false).blocker(known)).isEmpty();
        assertThat(installed(RESTRICTED, "web=1", false).blocker(known)).isPresent();
    }

    @Test
    void everyAppliedVersionSupersedesTheFirstOne() {
        assertThat(RESTRICTED.asFirstVersion("", Mode.ON).version())
                .isPositive()
                .isLessThan(exports("").asSuccessorOf(0, "", Mode.ON).version());
    }

    @Test
    void filesThatEqualAKnownVersionAreNotReplacedByThoseOfAnOutdatedLeader() {
        Knowledge known = following(RESTRICTED.asSuccessorOf(0, "", Mode.ON).version());

        assertThat(installed(RESTRICTED, "", true).mustCopy(known, reportOf(exports("* / rw"))))
                .isFalse();
        assertThat(installed(exports("* / rw"), "", true).mustCopy(known, reportOf(RESTRICTED)))
                .isTrue();
    }

    @Test
    void copyFollowsALeaderWithoutVersionThatWasRestartedWithOtherFiles() {
        InstalledConfig copy = installed(exports("* / rw"), "", false);

        assertThat(copy.mustCopy(following(0), reportOf(exports("* / rw")))).isFalse();
        assertThat(copy.mustCopy(following(0), reportOf(RESTRICTED))).isTrue();
    }

    @Test
    void everyLeaderServesTheFilesOfTheFirstAndEveryCandidateBecomesEligible() {
        for (long seed = 0; seed < 1_000; seed++) {
            new Model(seed).run();
        }
    }

    /** Three candidates with different files. Messages are arbitrarily late, and an elected node hears no voter. */
    private static final class Model {
        private static final class Candidate {
            final String name;
            SharedConfig config;
            boolean own = true;
            long known;
            Optional<String> logLeader = Optional.empty();

            Candidate(String name, SharedConfig config) {
                this.name = name;
                this.config = config;
            }

            InstalledConfig installed() {
                return InstalledConfigTest.installed(config, "", own);
            }

            Knowledge knowledge() {
                return new Knowledge(
                        Math.max(known, config.version()), Mode.ON, logLeader.filter(leader -> !leader.equals(name)));
            }

            void install(SharedConfig received) {
                config = received;
                own = false;
            }
        }

        private final long seed;
        private final Random random;
        private final List<Candidate> candidates;
        private final boolean firstLeaderPublishes;
        private Candidate leader;

        Model(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
            this.candidates = Stream.of("m1", "m2", "m3")
                    .map(name -> new Candidate(name, name.equals("m1") ? RESTRICTED : exports("* / rw " + name)))
                    .toList();
            this.firstLeaderPublishes = seed % 2 == 0; // Release 0.7.0 does not.
            this.leader = candidates.getFirst();
            leader.logLeader = Optional.of(leader.name);
        }

        void run() {
            for (int step = 0; step < 40; step++) {
                Candidate node = candidates.get(random.nextInt(3));
                Candidate other = candidates.get(random.nextInt(3));
                switch (random.nextInt(5)) {
                    case 0 -> node.logLeader = Optional.of(leader.name);
                    case 1 ->
                        node.known = Math.max(node.known, other.knowledge().knownVersion());
                    case 2 -> catchUp(node, other);
                    case 3 -> node.known = 0; // It restarts before it has stored the number.
                    default -> tryTakeover(node);
                }
            }
            catchUp(leader, leader);
            for (Candidate node : candidates) {
                node.logLeader = Optional.of(leader.name);
                candidates.forEach(other -> catchUp(node, other));
                assertThat(node.installed().blocker(node.knowledge()))
                        .as("seed %d", seed)
                        .isEmpty();
                assertThat(node.config.texts()).as("seed %d", seed).isEqualTo(RESTRICTED.texts());
            }
        }

        private void catchUp(Candidate node, Candidate source) {
            boolean serving = node.equals(leader) && (firstLeaderPublishes || !node.name.equals("m1"));
            if (node.installed().mustPublish(node.knowledge(), serving)) {
                node.install(node.config.asFirstVersion("", Mode.ON));
            }
            boolean isLeaderOfLog = node.knowledge().otherLeader().equals(Optional.of(source.name));
            if (source.config.version() > node.config.version()
                    || (isLeaderOfLog && node.installed().mustCopy(node.knowledge(), reportOf(source.config)))) {
                node.install(source.config);
            }
        }

        private void tryTakeover(Candidate node) {
            if (node.logLeader.isPresent()
                    && node.installed().blocker(node.knowledge()).isEmpty()) {
                leader = node;
                node.logLeader = Optional.of(node.name);
                assertThat(node.config.texts()).as("seed %d", seed).isEqualTo(RESTRICTED.texts());
            }
        }
    }
}
