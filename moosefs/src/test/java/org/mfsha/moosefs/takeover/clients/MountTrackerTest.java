package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;

/** Tests what a takeover knows about the addresses of the sessions. */
final class MountTrackerTest {
    @AutoClose
    private TakeoverEntries planner;

    @BeforeEach
    void load(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("metadata.mfs"), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), 100);
    }

    private void log(String text) throws IOException {
        planner.accept(new ChangelogEntry(planner.nextVersion(), "100|" + text));
    }

    /** The address is 10.0.0.HOST. */
    private static String export(int flags, int host) {
        return "#1,1," + flags + ",0000,0,0,999,999,0xFFFF,0,4294967295,0x00000000," + ((10 << 24) + host) + ",/mnt";
    }

    private PreviousMounts mounts() {
        return planner.plan(planner.nextVersion(), 100, LostTail.NONE).mounts();
    }

    @Test
    void newestOfManySessionsHasItsChangedAddress() throws IOException {
        for (int session = 1; session <= 1_000; session++) {
            log("SESADD(" + export(0, 1) + "):" + session);
        }

        log("SESCHANGED(1000," + export(0, 2) + ")");

        assertThat(mounts().hostOf(1_000)).isEqualTo("10.0.0.2");
        assertThat(mounts().mayHaveMoved(1_000)).isFalse();
    }

    @Test
    void sessionMayHaveMovedOnlyIfItHasADynamicAddressOrIsUnknown() throws IOException {
        log("SESADD(" + export(2, 1) + "):1");
        log("SESADD(" + export(2, 1) + "):2");
        log("SESADD(" + export(1, 1) + "):3");
        log("SESCHANGED(2," + export(0, 1) + ")");

        assertThat(LongStream.rangeClosed(1, 4).filter(mounts()::mayHaveMoved)).containsExactly(1L, 4L);
    }
}
