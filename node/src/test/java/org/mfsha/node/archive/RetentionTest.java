package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.mfsha.core.history.Lineage;

/**
 * Tests the retention rules. Version V is created at second V. Epoch 1 ends at version 500; its entries beyond that
 * version are lost changes.
 */
class RetentionTest {
    private static final long FIRST_EPOCH_END = 500;
    private static final Lineage LINEAGE = ArchiveFixtures.lineage(1, FIRST_EPOCH_END);
    private static final Branch BRANCH = new Branch(ArchiveFixtures.METADATA_ID, LINEAGE);
    private static final long NOW = 1_000;
    private static final long BYTES = 1_000;
    private static final long UNLIMITED = Long.MAX_VALUE;

    @Test
    void keepsEveryVersionNewerThanCutoffRestorable() {
        List<Retention.Item> items = List.of(
                checkpoint(1, 100), entries(1, 100, 200), checkpoint(1, 200), entries(1, 200, 300), checkpoint(1, 300));

        // The checkpoint at version 200 is older than the cutoff, but it is needed to restore version 250.
        assertThat(decide(items, UNLIMITED, 250).paths()).containsExactly(path(items, 0), path(items, 1));
    }

    @Test
    void keepsNewestCheckpointAndLaterEntriesRegardlessOfAgeAndSize() {
        List<Retention.Item> items = List.of(
                checkpoint(1, 10), entries(1, 10, 20), checkpoint(1, 20), entries(1, 20, 30), entries(1, 30, 40));

        Retention.RetentionDecision decision = decide(items, 1, 900);

        assertThat(decision.paths()).containsExactly(path(items, 0), path(items, 1));
        assertThat(decision.remainingBytes()).isEqualTo(3 * BYTES);
    }

    @Test
    void deletesOldestFirstAndNoMoreThanNecessary() {
        List<Retention.Item> items = List.of(
                checkpoint(1, 20),
                entries(1, 10, 20),
                checkpoint(1, 10),
                quarantined("between", 15, false),
                entries(1, 20, 30),
                checkpoint(1, 30));

        assertThat(decide(items, 6 * BYTES, 0).paths()).isEmpty();
        assertThat(decide(items, 5 * BYTES, 0).paths()).containsExactly(path(items, 2));
        assertThat(decide(items, 3 * BYTES, 0).paths()).containsExactly(path(items, 2), path(items, 3), path(items, 1));
    }

    @Test
    void keepsLostChangesUntilExpiryEvenIfArchiveIsTooLarge() {
        List<Retention.Item> items =
                List.of(checkpoint(1, 10), entries(1, 10, 520), checkpoint(2, 600), entries(2, 600, 700));

        assertThat(decide(items, 1, 15).paths()).as("not yet expired").containsExactly(path(items, 0));
        assertThat(decide(items, 1, 650).paths()).as("expired").containsExactly(path(items, 0), path(items, 1));
    }

    @Test
    void deletesQuarantinedItemsWithLostChangesOnlyByAgeAndOthersAlsoBySize() {
        List<Retention.Item> items = List.of(
                checkpoint(2, 600),
                quarantined("differed", 800, false),
                quarantined("lost", 800, true),
                quarantined("old", 100, true));

        assertThat(decide(items, 1, 500).paths()).containsExactlyInAnyOrder(path(items, 1), path(items, 3));
    }

    @Test
    void invariantsHoldForRandomArchivesAndLimits() {
        for (long seed = 0; seed < 1_000; seed++) {
            var random = new SplittableRandom(seed);
            List<Retention.Item> items = randomItems(random);
            long maxBytes = random.nextLong(1, 30 * BYTES);
            long cutoff = random.nextLong(0, NOW);

            checkInvariants("seed " + seed, items, maxBytes, cutoff);
        }
    }

    private static void checkInvariants(String seed, List<Retention.Item> items, long maxBytes, long cutoff) {
        List<Retention.Item> remaining = without(items, decide(items, maxBytes, cutoff));
        Timeline before = timeline(items);
        Timeline after = timeline(remaining);
        Timeline prunedByAgeOnly = timeline(without(items, decide(items, UNLIMITED, cutoff)));
        long newest = before.checkpoints().isEmpty()
                ? 0
                : before.checkpoints().getLast().first();
        for (long version = 1; version < NOW; version++) {
            boolean wasRestorable = before.checkpointFor(version).isPresent();
            if (wasRestorable && version >= newest) {
                require(
                        after.checkpointFor(version).isPresent(),
                        seed + ": must stay restorable from the newest checkpoint: version " + version);
            }
            if (wasRestorable && version >= cutoff) {
                require(
                        prunedByAgeOnly.checkpointFor(version).isPresent(),
                        seed + ": must stay restorable because it is newer than the cutoff: version " + version);
            }
        }
        assertThat(remaining)
                .as("%s: unexpired items with lost changes are kept", seed)
                .containsAll(items.stream()
                        .filter(item -> item.mayHoldLostChanges() && item.archivedAtSeconds() >= cutoff)
                        .toList());
        long bytes = remaining.stream().mapToLong(Retention.Item::bytes).sum();
        assertThat(decide(items, maxBytes, cutoff).remainingBytes()).isEqualTo(bytes);
        if (bytes > maxBytes) {
            assertThat(remaining)
                    .as("%s: only items that must not be deleted remain", seed)
                    .allMatch(item -> item.mayHoldLostChanges()
                            || item.segment()
                                    .filter(before.segmentsFromNewestCheckpoint()::contains)
                                    .isPresent());
        }
    }

    /** A cheap assertion for use in tight loops. */
    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new AssertionError(message);
        }
    }

    private static List<Retention.Item> randomItems(SplittableRandom random) {
        List<Retention.Item> items = new ArrayList<>();
        long version = random.nextLong(1, 300);
        while (version < NOW - 60 && items.size() < 40) {
            long next = version + random.nextLong(1, 60);
            long epoch = version < FIRST_EPOCH_END ? 1 : 2;
            if (random.nextInt(4) == 0) {
                items.add(checkpoint(epoch, version));
            }
            if (random.nextInt(8) > 0) {
                items.add(entries(
                        epoch, version,
                        next)); // Sometimes extends beyond the end of epoch 1, which creates lost changes.
            }
            boolean lostTail = epoch == 1 && next > FIRST_EPOCH_END;
            version = lostTail ? FIRST_EPOCH_END : next;
        }
        if (random.nextBoolean()) {
            items.add(entries(1, FIRST_EPOCH_END + 10, FIRST_EPOCH_END + 20));
        }
        for (int i = 0; i < random.nextInt(4); i++) {
            items.add(quarantined("evidence-" + i, random.nextLong(NOW), random.nextBoolean()));
        }
        return items;
    }

    private static Retention.Item checkpoint(long epoch, long version) {
        var file = Path.of("checkpoint-" + epoch + "-" + version);
        return item(
                new Segment(ArchiveFixtures.METADATA_ID, epoch, version, version, version, version, "000001", file),
                version);
    }

    private static Retention.Item entries(long epoch, long first, long next) {
        var file = Path.of("changelog-" + epoch + "-" + first);
        return item(
                new Segment(ArchiveFixtures.METADATA_ID, epoch, first, next, first, next - 1, "000001", file), next);
    }

    private static Retention.Item item(Segment segment, long since) {
        boolean lost = BRANCH.endIn(segment) < segment.next();
        return new Retention.Item(segment.file(), BYTES, since, lost, Optional.of(segment));
    }

    private static Retention.Item quarantined(String name, long since, boolean mayHoldLostChanges) {
        return new Retention.Item(Path.of(name), BYTES, since, mayHoldLostChanges, Optional.empty());
    }

    private static Retention.RetentionDecision decide(List<Retention.Item> items, long maxBytes, long cutoff) {
        return Retention.decide(items, timeline(items), maxBytes, cutoff);
    }

    private static Timeline timeline(List<Retention.Item> items) {
        return new Timeline(
                BRANCH, items.stream().flatMap(item -> item.segment().stream()).toList());
    }

    private static Path path(List<Retention.Item> items, int index) {
        return items.get(index).path();
    }

    private static List<Retention.Item> without(List<Retention.Item> items, Retention.RetentionDecision decision) {
        return items.stream()
                .filter(item -> !decision.paths().contains(item.path()))
                .toList();
    }
}
