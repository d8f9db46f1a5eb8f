package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

final class PresumedOpensTest {
    @AutoClose
    private TakeoverEntries planner;

    @BeforeEach
    void load(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), 100);
        log("100|SESADD(#1,1):1");
    }

    private void log(String... texts) throws IOException {
        for (String text : texts) {
            planner.accept(new ChangelogEntry(planner.nextVersion(), text));
        }
    }

    private TakeoverEntries.Plan plan(LostTail lost) {
        return planner.plan(planner.nextVersion(), 500, lost);
    }

    private List<String> opens(LostTail lost) {
        return plan(lost).entries().stream()
                .map(entry -> entry.text().substring("500|".length()))
                .filter(text -> text.startsWith("ACQUIRE"))
                .toList();
    }

    @Test
    void crashOpensTheNeighboursOfAFileButASwitchoverDoesNot() throws IOException {
        log("100|ACQUIRE(1,650)", "101|IDLE()");

        assertThat(opens(LostTail.UNACKNOWLEDGED))
                .hasSize(191)
                .startsWith("ACQUIRE(1,576)")
                .endsWith("ACQUIRE(1,767)")
                .doesNotContain("ACQUIRE(1,650)");
        assertThat(opens(LostTail.NONE)).isEmpty();
    }

    @Test
    void presumesNothingForOldOpensNewFilesAndClosedSessions() throws IOException {
        log("100|ACQUIRE(1,650)", "102|CREATE(1,a,1,420,0,0,0,0):900", "102|ACQUIRE(1,900)");
        log("102|SESADD(#1,1):2", "102|ACQUIRE(2,650)", "102|SESDEL(2)");

        assertThat(opens(LostTail.UNACKNOWLEDGED)).isEmpty();
    }

    @Test
    void scatteredOpensCauseABoundedNumberOfEntries() throws IOException {
        for (int i = 1; i <= 100; i++) {
            log("100|ACQUIRE(1," + 1_000 * i + ")");
        }

        assertThat(opens(LostTail.UNACKNOWLEDGED)).hasSize(32 * 191).contains("ACQUIRE(1,69001)");
    }

    @Test
    void presumedFileCountsAsCachedButNotAsWritten() throws IOException {
        log("100|ACQUIRE(1,650)");
        TakeoverEntries.Plan plan = plan(LostTail.UNACKNOWLEDGED);
        for (ChangelogEntry entry : plan.entries()) {
            planner.accept(entry);
        }

        assertThat(plan.inherited().readersOf(651)).containsExactly(1L);
        assertThat(plan.inherited().openers(651)).isEmpty();
        assertThat(plan.inherited().isOpen(1, 651)).isFalse();
        assertThat(plan.inherited().openers(650)).containsExactly(1L);
    }

    @Test
    void opensTheFileOfARecordedCreateWhoseSecondEntryIsLost() throws IOException {
        String text = "100|CREATE(1,a,1,420,0,0,0,0):900";
        var reply = Optional.of(new Packet(483, new byte[45]));
        long version = planner.nextVersion();
        planner.useReplyRecords(Map.of(version, new ReplyRecord(version, 1, text.hashCode(), 1, reply)));
        log(text);

        assertThat(opens(LostTail.UNACKNOWLEDGED)).containsExactly("ACQUIRE(1,900)");
    }
}
