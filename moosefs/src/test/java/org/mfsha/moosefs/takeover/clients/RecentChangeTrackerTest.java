package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Append;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Exchange;
import org.mfsha.moosefs.takeover.clients.RecentChanges.Name;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.ids.TestReservations;
import org.mfsha.moosefs.testing.TestMetadataFiles;

final class RecentChangeTrackerTest {
    @AutoClose
    private TakeoverEntries planner;

    private long seconds = 1_000;

    @BeforeEach
    void load(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), seconds);
        log("IDLE()");
    }

    private void log(String... texts) throws IOException {
        for (String text : texts) {
            planner.accept(new ChangelogEntry(planner.nextVersion(), seconds + "|" + text));
        }
    }

    private void serve(int duration) throws IOException {
        for (int i = 0; i < duration; i++) {
            seconds++;
            log("IDLE()");
        }
    }

    private RecentChanges changes() {
        return planner.plan(planner.nextVersion(), seconds, LostTail.NONE, true)
                .inherited()
                .changes();
    }

    @Test
    void keepsChangesForThirtySecondsOfServiceAcrossAnOutage() throws IOException {
        log("MOVE(4,a%2Cb,5,c,1):0", "APPEND(7,8,0,0)", "UNLINK(4,x):9");
        seconds += 600;
        serve(29);
        assertThat(changes().operations())
                .containsOnly(new Exchange(new Name(4, "a,b"), new Name(5, "c")), new Append(7, 8));
        assertThat(changes().removals()).containsOnlyKeys(new Name(4, "x"));

        serve(1);
        assertThat(changes().operations()).isEmpty();
        assertThat(changes().removals()).isEmpty();
    }

    @Test
    void isIncompleteAfterCheckpointUnknownEntryAndOverflow() throws IOException {
        assertCompleteOnlyAfterThirtySeconds();
        log("WORMSEAL(5)");
        assertCompleteOnlyAfterThirtySeconds();
        for (int inode = 0; inode <= RecentChangeTracker.CAPACITY; inode++) {
            log("APPEND(" + inode + ",8,0,0)");
        }
        assertCompleteOnlyAfterThirtySeconds();
    }

    private void assertCompleteOnlyAfterThirtySeconds() throws IOException {
        serve(30);
        assertThat(changes().complete()).isFalse();
        serve(1);
        assertThat(changes().complete()).isTrue();
    }

    @Test
    void sendersAreTheSessionsThatHaveBeenConnectedSinceTheOperation() throws IOException {
        log("SESADD(#1,1):1", "SESADD(#1,9):2", "SESADD(#1,1):3", "SESDISCONNECTED(3)");
        serve(1);
        assertThat(changes().senders()).isEmpty();

        log("APPEND(7,8,0,0)", "SESDISCONNECTED(2)");
        assertThat(changes().senders()).containsOnly(1L, 2L);
        assertThat(changes().roots()).containsEntry(2L, 9L);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UNLINK(4,x):9",
                "MOVE(4,x,4,y):9",
                "MOVE(4,x,4,y,0):9",
                "SNAPSHOT(0,4,x,128,0,0,[0],0):0,1,0,0,0,0"
            })
    void recordsRemovalAndTheSessionThatCreatesTheNameAgain(String removal) throws IOException {
        log(removal);
        assertThat(changes().removals()).isEqualTo(Map.of(new Name(4, "x"), OptionalLong.empty()));

        log("CREATE(4,x,1,420,18,0,0,0):10", "ACQUIRE(2,10)");
        assertThat(changes().removals()).isEqualTo(Map.of(new Name(4, "x"), OptionalLong.of(2)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE(4,x,2,493,18,0,0,0):10",
                "SYMLINK(4,x,y,0,0):10",
                "LINK(10,4,x)",
                "MOVE(4,y,4,x,0):10",
                "SNAPSHOT(3,1,d,1,0,0,[0],0):0,0,0,0,0,1",
                "UNDEL(9)",
                "WORMSEAL(5)"
            })
    void forgetsRemovalIfUnknownSessionMayHaveCreatedTheNameAgain(String creation) throws IOException {
        log("UNLINK(4,x):9", creation, "ACQUIRE(2,77)");

        assertThat(changes().removals()).doesNotContainKey(new Name(4, "x"));
    }

    @Test
    void removalIsAnsweredForASessionThatHasOpenedALaterFileOfAnother() throws IOException {
        var name = new Name(4, "x");
        log("CREATE(4,old,1,420,18,0,0,0):8", "ACQUIRE(2,8)", "UNLINK(4,x):9");
        log("CREATE(4,x,1,420,18,0,0,0):10", "ACQUIRE(2,10)", "ACQUIRE(1,10)", "ACQUIRE(3,8)");

        assertThat(changes().answered().test(1L, name)).isTrue();
        assertThat(changes().answered().test(2L, name)).as("the creator").isFalse();
        assertThat(changes().answered().test(3L, name)).as("an older file").isFalse();

        log("UNLINK(4,x):10");
        assertThat(changes().answered().test(1L, name)).isFalse();
    }

    @Test
    void removalMayBeUnansweredIfTheSessionHasReconnectedBeforeItOpenedTheFile() throws IOException {
        log("UNLINK(4,x):9", "SESDISCONNECTED(1)", "CREATE(4,x,1,420,18,0,0,0):10", "ACQUIRE(2,10)", "ACQUIRE(1,10)");

        assertThat(changes().answered().test(1L, new Name(4, "x"))).isFalse();
    }

    @Test
    void keepsRemovalAcrossTheInodeReservationOfATakeover() throws IOException {
        log("UNLINK(4,x):9", "CREATE(4,x,1,420,18,0,0,0):10", "ACQUIRE(2,10)");
        log(TestReservations.operations(1_000).toArray(String[]::new));

        assertThat(changes().removals()).containsEntry(new Name(4, "x"), OptionalLong.of(2));
    }

    @Test
    void aForcedRemovalOfASnapshotMayLeaveItsName() throws IOException {
        log("SNAPSHOT(0,4,x,132,0,0,[0],0):0,1,0,0,0,0");

        assertThat(changes().removals()).isEmpty();
    }
}
