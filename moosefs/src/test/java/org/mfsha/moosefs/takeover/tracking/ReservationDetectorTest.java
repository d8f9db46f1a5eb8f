package org.mfsha.moosefs.takeover.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.ids.TestReservations;

/** Each test starts within a reservation, whose directory 10 contains the directory 11. Inode 5 is an older file. */
class ReservationDetectorTest {
    private static final String OWN_COPY = "SNAPSHOT(11,10,copy,2,0,0,[0],0):12,0,0,0,0,1";

    private final ReservationDetector detector = new ReservationDetector();
    private long version = 100;

    @BeforeEach
    void startReservation() throws MetadataException {
        accept("CREATE(1,top,2,448,0,0,0,0):10");
        accept("CREATE(10,inner,2,448,0,0,0,0):11");
        assertThat(accept(OWN_COPY)).isTrue();
    }

    private boolean accept(String operation) throws MetadataException {
        return detector.accept(ParsedEntry.parse(new ChangelogEntry(version++, "1|" + operation)));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 1_000, 3_000_000})
    void recognizesEveryEntryOfAReservationThatFollowsAnUnfinishedOne(long count) throws MetadataException {
        for (String operation : TestReservations.operations(count)) {
            assertThat(accept(operation)).as(operation).isTrue();
        }
        assertThat(accept(OWN_COPY)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SNAPSHOT(5,11,x,2,0,0,[0],0):13,0,0,0,0,1",
                "SNAPSHOT(11,1,x,2,0,0,[0],0):13,0,0,0,0,1",
                "SNAPSHOT(11,10,copy,1,0,0,[0],0):5,0,0,1,0,1",
                "SNAPSHOT(11,10,x,2,0,0,[0],0)",
                "SNAPSHOT(0,1,other,132,0,0,[0],0):5,1,0,0,0,0",
                "SNAPSHOT(0,4,top,132,0,0,[0],0):5,1,0,0,0,0",
                "CREATE(1,file,1,420,0,0,0,0):13",
                "CREATE(4,directory,2,448,0,0,0,0):13",
                "UNLINK(1,other):5",
                "LINK(5,11,x)",
                "MOVE(1,x,11,x):5",
                "APPEND(12,5,0,0)",
                "UNDEL(5)",
                "WRITE(12,0,1,1):77"
            })
    void endsAtAnEntryThatMayInvolveOtherFilesOrChunks(String operation) throws MetadataException {
        assertThat(accept(operation)).isFalse();
        assertThat(accept(OWN_COPY)).isFalse();
    }

    @Test
    void doesNotTakeTheChecksumOfSeveralObjectsForAnInode() throws MetadataException {
        assertThat(accept("SNAPSHOT(11,10,x,2,0,0,[0],0):5,0,0,0,0,2")).isTrue();
        assertThat(accept("SNAPSHOT(5,10,y,2,0,0,[0],0):20,0,0,0,0,1")).isFalse();
    }

    @Test
    void endsAtAnOmittedEntry() throws MetadataException {
        version++;

        assertThat(accept(OWN_COPY)).isFalse();
    }

    @Test
    void endsWhenAnImitationHasTooManyObjects() throws MetadataException {
        for (int inode = 20; inode < 200; inode++) {
            accept("CREATE(10,pipe" + inode + ",4,384,0,0,0,0):" + inode);
        }

        assertThat(accept(OWN_COPY)).isFalse();
    }
}
