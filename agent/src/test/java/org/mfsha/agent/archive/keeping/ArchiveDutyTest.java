package org.mfsha.agent.archive.keeping;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.archive.Archive;
import org.mfsha.agent.archive.Pasts;
import org.mfsha.agent.archive.Segment;
import org.mfsha.agent.config.ArchiveConfig;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.store.Ownership;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.Journal;
import org.mfsha.moosefs.files.LogLine;

/** This node's mfsmaster works with an image whose base is 10, and changes up to 20 at first. */
class ArchiveDutyTest {
    private static final Lineage FIRST = Pasts.lineage(1);

    @TempDir
    private Path root;

    private final List<Long> dropped = new ArrayList<>();
    private final TurnableClock clock = new TurnableClock();
    private ImageStore store;
    private Archive archive;
    private ArchiveDuty duty;
    private Path image;
    private final List<Journal> journals = new ArrayList<>();
    private Lineage lineage = FIRST;
    private boolean works = true;
    private Supplier<Optional<Duration>> registering = Optional::empty;

    @BeforeEach
    void begin() throws IOException {
        store = new ImageStore(root, Ownership.of("daemon", "daemon"));
        archive = new Archive(store.archiveDirectory());
        work(10, 20);
        var charge = new ArchiveDuty.Charge() {
            @Override
            public Optional<Live> live() {
                return works ? Optional.of(new Live(image, lineage, journals)) : Optional.empty();
            }

            @Override
            public void dropChangesBefore(long version) {
                dropped.add(version);
            }

            @Override
            public Optional<Duration> registering() {
                return registering.get();
            }
        };
        duty = new ArchiveDuty(charge, store, new ArchiveConfig(30, 1L << 30, 24, 60), clock, clock::passedNanos);
    }

    @AfterEach
    void end() throws IOException {
        duty.close();
        closeJournals();
    }

    private void closeJournals() throws IOException {
        for (Journal journal : journals) {
            journal.close();
        }
        journals.clear();
    }

    @Test
    void aFreshImageIsArchivedAtOnceButNotWhatCameSinceTheLastLook() throws IOException {
        look(1);
        assertThat(archived()).as("the first look").isEmpty();
        append(30);

        look(1);

        assertThat(archived()).containsExactly("base 10", "changes 10-20");
        look(1);
        assertThat(duty.problems()).isEmpty();
        assertThat(duty.kept().orElseThrow()).matches(kept -> kept.files() == 2 && kept.bytes() > 0);
    }

    @Test
    void pausesCompressionUntilChunkRegistrationHasFinished() throws IOException {
        List<Long> bytesWhilePaused = new ArrayList<>();
        registering = () -> {
            if (bytesWhilePaused.size() == 3) {
                return Optional.empty();
            }
            bytesWhilePaused.add(archive.root().resolve("unfinished").toFile().length());
            return Optional.of(Duration.ofSeconds(1));
        };

        look(2);

        assertThat(bytesWhilePaused).containsExactly(0L, 0L, 0L);
        assertThat(archived()).containsExactly("base 10", "changes 10-20");
    }

    @Test
    @Timeout(30)
    void resumesCompressionIfChunkRegistrationNeverFinishes() throws IOException {
        registering = () -> Optional.of(Duration.ofHours(1));

        look(2);

        assertThat(archived()).containsExactly("base 10", "changes 10-20");
    }

    @Test
    void laterChangesWaitForTheirTime() throws IOException {
        look(2);
        append(30);
        look(2);
        assertThat(archived()).hasSize(2);

        clock.pass(Duration.ofMinutes(61));
        look(1);

        assertThat(archived()).containsExactly("base 10", "changes 10-20", "changes 20-30");
    }

    /** An image that differed from its leader's metadata was set aside. */
    private Asides asidesWithEvidence() throws IOException {
        store.archive(Pasts.image(store.freshImageDirectory(), FIRST, 10, 15), "differs");
        return new Asides(store, archive);
    }

    @Test
    void aClockThatWasAYearAheadAndIsRightAgainStopsNothing() throws IOException {
        Asides asides = asidesWithEvidence();
        clock.turn(Duration.ofDays(365));
        look(2);
        assertThat(asides.evidence()).hasSize(1);
        clock.turn(Duration.ofDays(-365));
        append(30);
        look(1);

        clock.pass(Duration.ofDays(40));
        look(1);

        assertThat(asides.evidence()).as("its time is over").isEmpty();
        assertThat(archived()).containsExactly("base 10", "changes 10-20", "changes 20-30");
    }

    @Test
    void changesOfTwoEpochsAreTwoFiles() throws IOException {
        lineage = Pasts.lineage(1, 15);
        look(2);

        assertThat(archived()).containsExactly("base 10", "changes 10-15", "changes 15-20");
        assertThat(archive.read().segments().getLast().epoch()).isEqualTo(2);
    }

    @Test
    void changesThatCameBeforeTheirEpochWasEnteredAreArchivedUnderTheirEpoch() throws IOException {
        look(1);
        append(25); // Of epoch 2, which this node enters a moment later.
        look(1);
        lineage = Pasts.lineage(1, 20);
        clock.pass(Duration.ofMinutes(61));
        look(1);

        assertThat(archived()).containsExactly("base 10", "changes 10-20", "changes 20-25");
        assertThat(archive.read().segments().getLast().epoch()).isEqualTo(2);
    }

    @Test
    void anImageThatBeginsWhereTheArchiveIsNeedsNoBase() throws IOException {
        look(2);
        work(15, 40);
        look(2);
        clock.pass(Duration.ofMinutes(61));
        look(1);

        assertThat(archived()).containsExactly("base 10", "changes 10-20", "changes 20-40");
    }

    @Test
    void anImageThatBeginsBeyondTheArchiveIsArchivedWithItsBase() throws IOException {
        look(2);
        work(30, 40);
        look(2);

        assertThat(archived()).containsExactly("base 10", "changes 10-20", "base 30", "changes 30-40");
    }

    @Test
    void onceADayANewerBaseIsArchived() throws IOException {
        look(2);
        append(100);
        look(1);
        save(90);
        clock.pass(Duration.ofHours(23));
        look(1);
        assertThat(archived()).doesNotContain("base 90");

        clock.pass(Duration.ofHours(2));
        look(2);

        assertThat(archived()).containsOnlyOnce("base 90");
    }

    @Test
    void theLeadersCopyIsNeededFromTheLastBaseOnAndAsFarAsItIsNotArchived() throws IOException {
        look(2);
        assertThat(dropped).as("base 10").containsExactly(10L);
        append(100);
        look(1);
        save(90);
        look(1);
        assertThat(dropped.getLast()).as("archived up to 20").isEqualTo(20);

        clock.pass(Duration.ofMinutes(61));
        look(1);

        assertThat(dropped.getLast()).as("archived up to 100, base 90").isEqualTo(90);
    }

    @Test
    void mfsmasterRenamesTheChangelogThatALeaderBeganWith() throws IOException {
        look(2);
        append(30);
        journals.add(Journal.open(root.resolve("epoch-2.mfs"), 30)); // It leads.
        append(40);
        Path changelog = image.resolve("changelog.0.mfs");
        Files.move(changelog, image.resolve("changelog.1.mfs"));
        save(35);
        clock.pass(Duration.ofMinutes(61));

        look(2);
        assertThat(archived()).contains("changes 20-30", "changes 30-40");

        Files.writeString(changelog, "40: " + (Pasts.START + 40) + "|ACCESS(1)\n");
        append(50);
        look(1);
        clock.pass(Duration.ofMinutes(61));
        look(1);

        assertThat(archived()).contains("changes 40-50");
        assertThat(duty.problems()).isEmpty();
    }

    /** What needs room fails then. */
    @Test
    void whatIsOldGoesAlthoughNothingCanBeArchived() throws IOException {
        Asides asides = asidesWithEvidence();
        look(2);
        assertThat(asides.evidence()).hasSize(1);
        Files.delete(image.resolve("changelog.0.mfs"));
        Files.createDirectory(image.resolve("changelog.0.mfs"));
        append(30);
        clock.pass(Duration.ofDays(40));

        look(2);

        assertThat(duty.problems()).isNotEmpty();
        assertThat(asides.evidence()).isEmpty();
    }

    @Test
    void whatIsOldGoesAlsoWhileThisNodeHasNothing() throws IOException {
        Asides asides = asidesWithEvidence();
        look(2);
        works = false;
        clock.pass(Duration.ofDays(40));

        look(2);

        assertThat(asides.evidence()).isEmpty();
    }

    /** Else a save within the last seconds would cost a base each time. */
    @Test
    void aBaseThatIsNewerThanTheChangesThatCountWaitsForTheNextLook() throws IOException {
        look(2);
        append(100);
        save(90);
        clock.pass(Duration.ofMinutes(61));
        look(1);
        assertThat(archived()).containsExactly("base 10", "changes 10-20");

        look(1);

        assertThat(archived()).containsExactly("base 10", "changes 10-20", "changes 20-100");
    }

    @Test
    void aHoleInTheChangesIsPassedWithTheNextBaseAndNothingIsArchivedTwiceMeanwhile() throws IOException {
        journals.add(Journal.open(root.resolve("afterwards"), 30));
        append(40);
        look(4);
        assertThat(archived()).containsExactly("base 10", "changes 10-20");

        save(35);
        look(1);

        assertThat(dropped.getLast()).isEqualTo(35);
        assertThat(archived()).containsExactly("base 10", "changes 10-20", "base 35", "changes 35-40");
    }

    @Test
    void whatWasSetAsideIsTakenApart() throws IOException {
        Path aside = store.archive(Pasts.image(store.freshImageDirectory(), FIRST, 10, 15), "replaced");

        look(1);

        assertThat(aside).doesNotExist();
        assertThat(archived()).containsExactly("base 10", "changes 10-15");
    }

    @Test
    void whileThisNodeHasNothingNothingIsTouched() throws IOException {
        works = false;
        Path aside = store.archive(Pasts.image(store.freshImageDirectory(), FIRST, 10, 30), "replaced");

        look(2);

        assertThat(aside).isDirectory();
        assertThat(dropped).isEmpty();
    }

    @Test
    void aFailureIsToldUntilItIsMended() throws IOException {
        look(1);
        Path inTheWay = Files.createFile(archive.root().resolve("epoch-000001-" + Pasts.ID));

        look(1);
        assertThat(duty.problems()).singleElement().asString().contains("cannot be kept");

        Files.delete(inTheWay);
        look(1);

        assertThat(duty.problems()).isEmpty();
        assertThat(archived()).hasSize(2);
    }

    @Test
    void whatSomebodyDeletedIsArchivedAnewAsFarAsItIsStillThere() throws IOException {
        look(2);
        Archive.delete(archive.root().resolve("epoch-000001-" + Pasts.ID));

        look(1);

        assertThat(archived()).containsExactly("base 10", "changes 10-20");
    }

    private void look(int times) {
        for (int i = 0; i < times; i++) {
            duty.look();
        }
    }

    /** Goes on with another image. */
    private void work(long base, long next) throws IOException {
        closeJournals();
        image = Pasts.image(store.freshImageDirectory(), FIRST, base, next);
        journals.add(Journal.open(image.resolve("changelog.0.mfs"), base));
    }

    private void append(long next) throws IOException {
        Journal journal = journals.getLast();
        while (journal.nextVersion() < next) {
            long version = journal.nextVersion();
            journal.append(new LogLine(version, (Pasts.START + version) + "|ACCESS(1)"));
        }
    }

    /** What a serving master does every hour. */
    private void save(long version) throws IOException {
        Files.delete(image.resolve("metadata.mfs.back"));
        Pasts.base(image.resolve("metadata.mfs.back"), version, Pasts.ID);
    }

    /** In the order of its versions; all of it is whole. */
    private List<String> archived() throws IOException {
        List<Segment> segments = archive.read().segments();
        for (Segment segment : segments) {
            segment.check();
        }
        return segments.stream()
                .sorted(Comparator.comparingLong(Segment::first))
                .map(segment -> segment.isBase()
                        ? "base " + segment.first()
                        : "changes " + segment.first() + "-" + segment.next())
                .toList();
    }
}
