package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.ReplyRecord;

/** Tests which sessions a takeover takes for unmounted. */
final class UnmountedSessionsTest {
    private static final String DISCONNECTION = "100|SESDISCONNECTED(1)";

    @AutoClose
    private TakeoverEntries planner;

    private long version;

    @BeforeEach
    void disconnectOneOfTwoSessions(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), 100);
        log("100|SESADD(#1,1):1");
        log("100|SESADD(#1,1):2");
        version = planner.nextVersion();
        log(DISCONNECTION);
    }

    private void log(String text) throws IOException {
        planner.accept(new ChangelogEntry(planner.nextVersion(), text));
    }

    private Set<Long> unmountedWithRecordOf(String text) {
        planner.useReplyRecords(Map.of(version, new ReplyRecord(version, 1, text.hashCode(), 0, Optional.empty())));
        return planner.plan(planner.nextVersion(), 100, LostTail.NONE, true)
                .mounts()
                .unmounted();
    }

    @Test
    void disconnectionWithARecordIsAnUnmount() {
        assertThat(unmountedWithRecordOf(DISCONNECTION)).containsExactly(1L);
    }

    @Test
    void recordOfAnotherLeadersEntryIsIgnored() {
        assertThat(unmountedWithRecordOf("99|SESDISCONNECTED(1)")).isEmpty();
    }

    @Test
    void sessionThatHasReconnectedIsNotUnmounted() throws IOException {
        log("101|SESCONNECTED(1)");

        assertThat(unmountedWithRecordOf(DISCONNECTION)).isEmpty();
    }
}
