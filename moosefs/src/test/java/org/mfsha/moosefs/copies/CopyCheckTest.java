package org.mfsha.moosefs.copies;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.copies.CopyCheck.Outcome;
import org.mfsha.moosefs.copies.SuspectCopies.Knowledge;

final class CopyCheckTest {
    private static final long CHUNK = 1;
    private static final Duration LONG_AGO = SuspectCopies.WRITEBACK_TIME.plusSeconds(1);

    private final ModelSite site = new ModelSite("a", "b", "c");

    private void writeTo(String... holders) {
        site.create(CHUNK, holders);
        site.write(CHUNK, 0);
    }

    private void assertCurrent(String... holders) {
        for (String holder : holders) {
            assertThat(site.copy(holder, CHUNK).cached).as(holder).isEqualTo(site.chunk(CHUNK).confirmed);
        }
    }

    @Test
    void copyThatHasLostAWriteIsRepairedAgainAfterEachCut() {
        writeTo("a", "b");
        for (int cut = 0; cut < 3; cut++) {
            site.cutPower("a");
            site.pass(Duration.ofDays(1));
            assertThat(site.admit("a")).containsExactly(Outcome.REPAIRED);
            assertCurrent("a", "b");
        }
    }

    @Test
    void restartWritesNothing() {
        writeTo("a", "b");
        site.disconnect("a");
        assertThat(site.admit("a")).containsExactly(Outcome.CLEARED);
        assertThat(site.sentRepairs).isEmpty();
        assertThat(site.suspects.count("a")).isZero();
    }

    @Test
    void oldWritesAndThoseAfterTheDisconnectionAreNotSuspect() {
        writeTo("a", "b");
        site.pass(LONG_AGO);
        site.cutPower("a");
        site.pass(Duration.ofSeconds(1));
        site.pass(Duration.ofSeconds(1));
        site.write(CHUNK, 0);
        assertThat(site.suspects.chunksOn("a")).isEmpty();
    }

    @Test
    void entryThatArrivesAfterTheReturnIsSuspectIfItWasLoggedBefore() {
        site.cutPower("a");
        site.pass(Duration.ofSeconds(1));
        site.boot("a");
        site.pass(Duration.ofSeconds(1));
        site.suspects.written(1, false, 0, site.now);
        site.suspects.written(2, false, site.now, site.now);
        assertThat(site.suspects.chunksOn("a")).containsExactly(1L);
    }

    @Test
    void stalledAgentKeepsTheWritesBeforeTheLastAnswer() {
        writeTo("a", "b");
        site.suspects.expire(LONG_AGO.toNanos());
        site.cutPower("a");
        assertThat(site.suspects.chunksOn("a")).containsExactly(CHUNK);
    }

    @Test
    void onlyCopyIsKeptEvenIfAChunkserverIsLongGone() {
        site.disconnect("c");
        site.pass(Duration.ofSeconds(1));
        site.pass(LONG_AGO);
        writeTo("a");
        site.cutPower("a");
        assertThat(site.admit("a")).containsExactly(Outcome.CLEARED);
        assertThat(site.validHolders(CHUNK)).containsExactly("a");
    }

    @Test
    void outdatedCopyWithTheSameOldContentsClearsNothing() {
        site.create(CHUNK, "a", "b", "c");
        site.disconnect("b");
        site.pass(Duration.ofSeconds(1));
        site.pass(Duration.ofSeconds(1));
        site.write(CHUNK, 0);
        site.admit("b");
        site.cutPower("a");
        assertThat(site.admit("a")).containsExactly(Outcome.REPAIRED);
        assertCurrent("a");
    }

    @Test
    void noCopyIsChangedIfAllHostsHaveLostPower() {
        writeTo("a", "b", "c");
        site.copy("c", CHUNK).stored = site.copy("c", CHUNK).cached.clone();
        List.of("a", "b", "c").forEach(site::cutPower);
        assertThat(site.suspects.mayHaveSource(CHUNK)).isFalse();
        assertThat(site.admit("a")).containsExactly(Outcome.UNVERIFIED);
        assertThat(site.admit("b")).containsExactly(Outcome.UNVERIFIED);
        assertThat(site.admit("c")).containsExactly(Outcome.DISPUTED);
        site.pass(Duration.ofNanos(CopyCheck.QUIET_NANOS));
        assertThat(site.check("c", CHUNK)).isEqualTo(Outcome.UNDECIDABLE);

        site.disconnect("c");
        assertThat(site.admit("c")).isEmpty();
        assertThat(site.sentRepairs).isEmpty();
    }

    @Test
    void copyIsRepairedWhenItsSourceReturnsAndItsReplicaIsNoSource() {
        writeTo("a", "c");
        site.cutPower("a");
        site.pass(LONG_AGO);
        site.cutPower("c");
        assertThat(site.admit("a")).containsExactly(Outcome.UNVERIFIED);
        site.replicate(CHUNK, "a", "b");
        site.admit("c");

        assertThat(site.check("a", CHUNK)).isEqualTo(Outcome.REPAIRED);
        site.disconnect("b");
        assertThat(site.admit("b")).containsExactly(Outcome.REPAIRED);
        assertCurrent("a", "b", "c");
    }

    /** One host restarts, and a second one loses power before the outdated copies of the first have been checked. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkOfAnOutdatedCopyExcludesNoSource(boolean agentRestarts) {
        writeTo("a", "b");
        site.disconnect("a");
        site.write(CHUNK, 0);
        site.replicate(CHUNK, "b", "c");
        site.write(CHUNK, 1);
        site.cutPower("b");
        site.admit("a");
        if (agentRestarts) {
            site.restartAgent(site.suspects.knowledge(0, site.now));
        }

        assertThat(site.admit("b")).containsExactly(Outcome.REPAIRED);
        assertCurrent("b", "c");
    }

    @Test
    void replicaOfSuspectCopyIsNoSourceForTheNextAgent() {
        writeTo("a", "c");
        site.cutPower("a");
        site.disconnect("c");
        site.pass(LONG_AGO);
        long revision = site.suspects.revision();
        assertThat(site.admit("a")).containsExactly(Outcome.UNVERIFIED);
        site.replicate(CHUNK, "a", "b");
        assertThat(site.suspects.toStore().getFirst().servers()).containsExactly("a", "b", "c");
        assertThat(site.suspects.revision()).isGreaterThan(revision);

        site.restartAgent(site.suspects.knowledge(0, site.now));
        assertThat(site.admit("c")).containsExactly(Outcome.DISPUTED);
        assertCurrent("c");
    }

    @Test
    void onlyAnswersOnOneConnectionShowThatAChunkserverHasKeptRunning() {
        site.pass(Duration.ofSeconds(1));
        assertThat(site.suspects.hasKeptRunning("a", 0, site.now)).isTrue();
        assertThat(site.suspects.hasKeptRunning("a", 0, site.now + 1)).isFalse();
        site.cutPower("a");
        assertThat(site.suspects.hasKeptRunning("a", 0, 0)).isFalse();
        site.boot("a");
        assertThat(site.suspects.hasKeptRunning("a", 0, 0)).isFalse();
    }

    @Test
    void newWriteToSuspectChunkChangesTheRevision() {
        writeTo("a", "b");
        site.cutPower("a");
        site.pass(LONG_AGO);
        long revision = site.suspects.revision();
        site.write(CHUNK, 0);
        assertThat(site.suspects.revision()).isGreaterThan(revision);
    }

    private void abandonChunk() {
        writeTo("a", "b");
        site.disconnect("a");
        site.cutPower("b");
        site.admit("a");
        site.admit("b");
        site.pass(Duration.ofNanos(CopyCheck.QUIET_NANOS));
        assertThat(site.check("b", CHUNK)).isEqualTo(Outcome.UNDECIDABLE);
    }

    private void assertNoRepairAfterALaterWrite() {
        site.write(CHUNK, 1);
        site.disconnect("a");
        assertThat(site.admit("a")).containsExactly(Outcome.DISPUTED);
        assertCurrent("a");
    }

    @Test
    void abandonedChunkIsNotRepairedAfterALaterWrite() {
        abandonChunk();

        assertNoRepairAfterALaterWrite();
    }

    @Test
    void interruptionBuildsNoSetForEachChunk() {
        int chunks = 20_000;
        for (long chunk = 0; chunk < chunks; chunk++) {
            site.suspects.written(chunk, false, 0, 0);
        }
        site.cutPower("a");
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        site.cutPower("b");
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100L * chunks);
        assertThat(site.suspects.count("b")).isEqualTo(chunks);
    }

    @Test
    void copyOfRegisteredChunkserverIsNeverWritten() {
        writeTo("a", "b");
        site.cutPower("a");
        site.boot("a");
        site.setRegistered("a", true);
        assertThat(site.check("a", CHUNK)).isEqualTo(Outcome.BUSY);
        site.pass(Duration.ofNanos(CopyCheck.QUIET_NANOS));
        assertThat(site.check("a", CHUNK)).isEqualTo(Outcome.UNVERIFIED);
        assertThat(site.sentRepairs).isEmpty();
    }

    @Test
    void lockedChunkIsRepairedOnlyWhenItStopsChangingAndStaysSuspectUntilItIsUnlocked() {
        site.create(CHUNK, "a", "b");
        site.startWrite(CHUNK, 0);
        site.cutPower("a");
        site.boot("a");
        for (int second = 0; second < 10; second++) {
            site.copy("b", CHUNK).cached[1] = ++site.chunk(CHUNK).confirmed[1];
            assertThat(site.check("a", CHUNK)).isEqualTo(Outcome.BUSY);
            site.pass(Duration.ofSeconds(1));
        }
        assertThat(site.admit("a")).containsExactly(Outcome.REPAIRED);
        assertThat(site.suspects.isSuspect("a", CHUNK)).isTrue();

        site.suspects.written(CHUNK, false, site.now, site.now);
        assertThat(site.check("a", CHUNK)).isEqualTo(Outcome.CLEARED);
        assertThat(site.suspects.isSuspect("a", CHUNK)).isFalse();
        assertCurrent("a");
    }

    @Test
    void storedKnowledgeNamesASourceOnlyAfterThatHasStoredTheWrite() {
        writeTo("a", "b");
        site.cutPower("a");
        assertThat(site.suspects.toStore().getFirst().servers()).containsExactly("a", "b", "c");
        long revision = site.suspects.revision();
        site.pass(LONG_AGO);
        assertThat(site.suspects.revision()).isGreaterThan(revision);

        site.restartAgent(Knowledge.stored(site.suspects.toStore()));
        assertThat(site.admit("a")).containsExactly(Outcome.REPAIRED);
    }

    @Test
    void knowledgeCountsSilentChunkserverAsInterrupted() {
        writeTo("a", "b");
        site.server("a").isUp = false;
        site.pass(Duration.ofSeconds(1));
        site.restartAgent(site.suspects.knowledge(site.now, site.now));
        assertThat(site.suspects.chunksOn("a")).containsExactly(CHUNK);
        assertThat(site.suspects.chunksOn("b")).isEmpty();
    }

    @Test
    void standbyRepairsTheLeadersCopyFromOneThatTheLeaderHasJustRepaired() {
        writeTo("a", "b");
        site.cutPower("a");
        assertThat(site.admit("a")).containsExactly(Outcome.REPAIRED);
        site.cutPower("b");
        site.takeOver();

        assertThat(site.suspects.chunksOn("a")).isEmpty();
        assertThat(site.admit("b")).containsExactly(Outcome.REPAIRED);
        assertCurrent("a", "b");
    }

    @Test
    void lateReplyOfTheLeaderClearsNothingAfterAFurtherPowerFailure() {
        writeTo("a", "b");
        site.cutPower("a");
        site.boot("a");
        assertThat(site.check("a", CHUNK)).isEqualTo(Outcome.REPAIRED);
        Runnable reply = site.askLeader();
        site.cutPower("a");
        site.boot("a");
        reply.run();
        site.takeOver();

        assertThat(site.admit("a")).containsExactly(Outcome.REPAIRED);
    }

    @Test
    void standbyKeepsSuspectingAChunkserverThatHasNotAnsweredTheLeader() {
        writeTo("a", "b");
        site.server("a").isUp = false;
        site.standby.interrupted("a");
        site.standby.answered("a", ++site.now);
        site.askLeader().run();
        assertThat(site.standby.chunksOn("a")).containsExactly(CHUNK);

        site.server("a").isUp = true;
        site.askLeader().run();
        assertThat(site.standby.chunksOn("a")).isEmpty();
    }

    @Test
    void standbyLearnsWhichChunksTheLeaderHasLeftDifferent() {
        abandonChunk();
        site.askLeader().run();
        site.takeOver();

        assertNoRepairAfterALaterWrite();
    }

    @Test
    void tablesAreBoundedAndRemovedChunkserverIsForgotten() {
        site.cutPower("a");
        for (long chunk = 0; chunk <= SuspectCopies.MAX_SUSPECT; chunk++) {
            site.suspects.written(chunk, false, 0, 0);
        }
        assertThat(site.suspects.knowledge(0, 0).unlocked()).hasSize(SuspectCopies.MAX_RECENT);
        assertThat(site.suspects.count("a")).isEqualTo(SuspectCopies.MAX_SUSPECT);
        assertThat(site.suspects.isFull()).isTrue();

        site.suspects.forget("a");
        assertThat(site.suspects.isFull()).isFalse();
        assertThat(site.suspects.servers()).containsExactly("b", "c");
    }

    /** Clients write between any two requests of a check, agents restart or take over, and messages arrive late. */
    @Test
    void validCopiesHaveAllConfirmedWritesIfOneHostFailsAtATime() {
        int repairs = 0;
        for (int seed = 0; seed < 300; seed++) {
            var random = new SplittableRandom(seed);
            var model = new ModelSite("a", "b", "c");
            model.create(0, "a", "b", "c");
            model.create(1, "a", "b");
            model.create(2, "b", "c");
            Runnable client = () -> {
                if (random.nextInt(8) == 0) {
                    model.write(random.nextInt(3), random.nextInt(ModelSite.BLOCKS));
                }
            };
            model.beforeRequest = client;
            for (int fault = 0; fault < 20; fault++) {
                live(model, random, seed);
                String victim = List.of("a", "b", "c").get(random.nextInt(3));
                if (random.nextInt(4) == 0) {
                    model.disconnect(victim);
                } else {
                    model.cutPower(victim);
                }
                if (random.nextBoolean()) {
                    live(model, random, seed);
                }
                assertThat(model.admit(victim)).as("seed " + seed).isSubsetOf(Outcome.CLEARED, Outcome.REPAIRED);
                assertValidCopiesAreCurrent(model, seed);
                replaceOutdatedCopies(model, victim);
            }
            repairs += model.sentRepairs.size();
        }
        assertThat(repairs).isGreaterThan(1_000);
    }

    private static void live(ModelSite model, SplittableRandom random, int seed) {
        for (int step = random.nextInt(12); step > 0; step--) {
            switch (random.nextInt(11)) {
                case 0 -> model.pass(Duration.ofSeconds(random.nextInt(1, 150)));
                case 1 -> model.pass(Duration.ofSeconds(1));
                case 2 -> model.restartAgent(model.suspects.knowledge(0, model.now));
                case 3 -> {
                    if (!model.sentRepairs.isEmpty()) {
                        model.sentRepairs
                                .get(random.nextInt(model.sentRepairs.size()))
                                .run();
                    }
                }
                case 4 -> model.takeOver();
                case 5 -> model.pendingReply = model.askLeader();
                case 6 -> model.deliverReply();
                default -> model.write(random.nextInt(3), random.nextInt(ModelSite.BLOCKS));
            }
            assertValidCopiesAreCurrent(model, seed);
        }
    }

    private static void replaceOutdatedCopies(ModelSite model, String name) {
        for (long id : List.copyOf(model.server(name).copies.keySet())) {
            if (!model.validHolders(id).contains(name)) {
                model.replicate(id, model.validHolders(id).getFirst(), name);
            }
        }
    }

    private static void assertValidCopiesAreCurrent(ModelSite model, int seed) {
        for (long id : model.chunks.keySet()) {
            for (String holder : model.validHolders(id)) {
                assertThat(model.copy(holder, id).cached)
                        .as("chunk %d on %s with seed %d", id, holder, seed)
                        .isEqualTo(model.chunk(id).confirmed);
            }
        }
    }
}
