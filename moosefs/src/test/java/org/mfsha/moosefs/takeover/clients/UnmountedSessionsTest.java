package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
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

    @TempDir
    private Path directory;

    @BeforeEach
    void disconnectOneOfTwoSessions() throws IOException {
        disconnectOneOfTwoSessions("SESS 1.6");
    }

    private void disconnectOneOfTwoSessions(String section) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve(section), 10, 7, Map.of(section, TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), 100);
        log("100|SESADD(#1,1):1");
        log("100|SESADD(#1,1):2");
        log("100|ACQUIRE(1,650)");
        log("100|RELEASE(1,650)");
        version = planner.nextVersion();
        log(DISCONNECTION);
    }

    private void log(String text) throws IOException {
        planner.accept(new ChangelogEntry(planner.nextVersion(), text));
    }

    private Set<Long> unmountedWithRecordOf(String text) {
        planner.useReplyRecords(Map.of(version, new ReplyRecord(version, 1, text.hashCode(), 0, Optional.empty())));
        return planner.plan(planner.nextVersion(), 100, LostTail.NONE).mounts().unmounted();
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

    /** MooseFS 3 does not log a reconnection. */
    @Test
    void sessionThatHasOpenedAFileAgainIsNotUnmounted() throws IOException {
        planner.close();
        disconnectOneOfTwoSessions("SESS 1.5");
        assertThat(unmountedWithRecordOf(DISCONNECTION)).containsExactly(1L);

        log("101|ACQUIRE(1,2)");

        assertThat(unmountedWithRecordOf(DISCONNECTION)).isEmpty();
    }

    /** A standby whose checkpoint lacks the session could then not replay its removal. */
    @Test
    void crashOpensNoFilesForAnUnmountedSession() {
        assertThat(entriesAfterCrash()).anyMatch(text -> text.contains("|ACQUIRE(1,"));

        assertThat(unmountedWithRecordOf(DISCONNECTION)).containsExactly(1L);

        assertThat(entriesAfterCrash()).noneMatch(text -> text.contains("|ACQUIRE(1,"));
    }

    private List<String> entriesAfterCrash() {
        return planner.plan(planner.nextVersion(), 100, LostTail.UNACKNOWLEDGED).entries().stream()
                .map(ChangelogEntry::text)
                .toList();
    }
}
