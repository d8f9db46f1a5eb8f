package org.mfsha.agent.leader.changelog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.leader.tasks.Leadership;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.SegmentedChangelog;

@Timeout(20)
final class ChangelogTailerTest {
    @TempDir
    private Path directory;

    private final Semaphore advanced = new Semaphore(0);
    private ServerSocket master;
    private SegmentedChangelog leaderLog;

    @BeforeEach
    void setUp() throws IOException {
        master = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        master.setSoTimeout(10_000);
        Files.writeString(changelog(), "9: 1790000000|ACCESS(1)\n");
        leaderLog = new SegmentedChangelog(ChangelogFile.open(directory.resolve("epoch-000003.mfs"), 10), 1_000);
    }

    @AfterEach
    void tearDown() throws IOException {
        leaderLog.close();
        master.close();
    }

    @Test
    void copiesAllEntriesFromFileWithoutConnectingToMaster() throws Exception {
        ChangelogTailer tailer = start();
        write("10: 1790000000|ACCESS(2)\n");
        assertThat(advanced.tryAcquire(10, TimeUnit.SECONDS)).isTrue();
        assertThat(leaderLog.nextVersion()).isEqualTo(11);

        write("11: 1790000000|ACCESS(3)\n12: 1790000000|ACCESS(3)\n");
        tailer.close();

        assertThat(leaderLog.nextVersion()).isEqualTo(13);
        master.setSoTimeout(1);
        assertThat(acceptsConnection()).isFalse();
        assertThat(tailer.isFileIncomplete()).isFalse();
    }

    /** A node that takes over from a stopped leader requests that leader's log position. */
    @Test
    void copiesLatestEntriesSynchronouslyOnRequest() throws Exception {
        try (ChangelogTailer tailer = start()) {
            write("10: 1790000000|ACCESS(2)\n");
            assertThat(tailer.poll()).isEmpty();
            assertThat(leaderLog.nextVersion()).isEqualTo(11);
        }
    }

    /** This can happen after the disk was full. */
    @Test
    void connectsToMasterWhenChangelogHasGap() throws Exception {
        try (ChangelogTailer tailer = start()) {
            write("10: 1790000000|CREATE(1,a12: 1790000000|ACCESS(3)\n");

            assertThat(acceptsConnection()).isTrue();
            assertThat(tailer.isFileIncomplete()).isTrue();
        }
        assertThat(leaderLog.nextVersion()).isEqualTo(10);
    }

    /** If the disk stays full, no later entry is written that would reveal the gap. */
    @Test
    void connectsToMasterWhenItsVersionIsAheadOfChangelog() throws Exception {
        try (ChangelogTailer tailer = start()) {
            write("10: 1790000000|ACCESS(2)\n");
            tailer.recordMasterVersion(11);
            assertThat(advanced.tryAcquire(10, TimeUnit.SECONDS)).isTrue();
            assertThat(tailer.isFileIncomplete()).isFalse();

            tailer.recordMasterVersion(12);

            assertThat(acceptsConnection()).isTrue();
            assertThat(tailer.isFileIncomplete()).isTrue();
        }
    }

    private ChangelogTailer start() {
        var address = new InetSocketAddress(master.getInetAddress(), master.getLocalPort());
        var tailer = new ChangelogTailer(directory, address, new LeaderLog(leaderLog, _ -> {}), advanced::release);
        var entry = new Leadership.Entry("changelog-tailer", Leadership.Kind.ESSENTIAL, tailer);
        new Leadership(new CountDownLatch(1), List.of(entry), List.of()).start();
        return tailer;
    }

    private boolean acceptsConnection() throws IOException {
        try {
            master.accept().close();
            return true;
        } catch (SocketTimeoutException _) {
            return false;
        }
    }

    private Path changelog() {
        return directory.resolve("changelog.0.mfs");
    }

    private void write(String lines) throws IOException {
        Files.writeString(changelog(), lines, StandardOpenOption.APPEND);
    }
}
