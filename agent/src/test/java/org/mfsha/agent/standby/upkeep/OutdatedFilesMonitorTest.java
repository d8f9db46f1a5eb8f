package org.mfsha.agent.standby.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.installation.OutdatedInstallation;

final class OutdatedFilesMonitorTest {
    private static final String LOCK = ".mfsmaster.lock";
    private static final List<String> FILES = List.of(
            LOCK,
            "changelog.0.mfs",
            "metadata.mfs.back",
            "metadata.mfs.empty",
            "stats.mfs",
            "chunkserverid.mfs",
            "metadata_ml.mfs.back");

    @TempDir
    Path directory;

    private boolean mayImport;

    @BeforeEach
    void createInstallation() throws IOException {
        for (String name : FILES) {
            write(name, "content of " + name);
        }
    }

    @Test
    void changesNothingWhileMetadataMayBeImported() {
        mayImport = true;

        check(monitor(false), 1);

        assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(FILES);
        assertThat(directory.resolve(LOCK)).isRegularFile();
    }

    @Test
    void renamesOnlyFilesOfMasterAndBlocksItsStart() throws IOException {
        write("mfsha.outdated", "an incomplete marker");

        check(monitor(false), 2);

        assertThat(directory.toFile().list())
                .containsExactlyInAnyOrder(
                        LOCK,
                        "mfsha.outdated",
                        "mfsha.empty",
                        "outdated-changelog.0.mfs-1",
                        "outdated-metadata.mfs.back-1",
                        "outdated-stats.mfs-1",
                        "chunkserverid.mfs",
                        "metadata_ml.mfs.back");
        assertThat(directory.resolve(LOCK)).isDirectory();
        assertThat(new OutdatedInstallation(directory).hasMetadata())
                .as("a node that has lost its DATA_PATH must not create an empty file system")
                .isTrue();
    }

    @Test
    void keepsEarlierFileOfSameNameAndRestoresLatest() throws IOException {
        OutdatedFilesMonitor monitor = monitor(false);
        monitor.check();
        write("metadata.mfs.back", "later metadata");
        write("metadata.mfs", "MFSM NEW"); // as MooseFS's package does
        monitor.check();
        write("metadata.mfs", "MFSM NEW");
        monitor.check();

        new OutdatedInstallation(directory).restoreNames();

        assertThat(directory.resolve("metadata.mfs.back")).hasContent("later metadata");
        assertThat(directory.resolve("outdated-metadata.mfs.back-1")).hasContent("content of metadata.mfs.back");
    }

    @Test
    void restoresAllFilesAfterInterruptedRenaming() throws IOException {
        Files.move(directory.resolve("changelog.0.mfs"), directory.resolve("outdated-changelog.0.mfs-1"));
        check(monitor(false), 1);
        var installation = new OutdatedInstallation(directory);

        installation.restoreNames();
        installation.release();

        assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(FILES.subList(1, FILES.size()));
        assertThat(installation.isMarked()).isFalse();
    }

    @Test
    void doesNotMixRenamedFilesWithMetadataThatOperatorProvides() throws IOException {
        check(monitor(false), 1);
        write("metadata.mfs", "from a backup");

        new OutdatedInstallation(directory).restoreNames();

        assertThat(directory.resolve("changelog.0.mfs")).doesNotExist();
    }

    @Test
    void reportsRunningMasterAndRenamesItsFilesOnlyAfterItExits() throws IOException {
        OutdatedFilesMonitor monitor = monitor(false);
        try (var _ = hold(LOCK)) {
            check(monitor, OutdatedFilesMonitor.EXIT_CHECKS - 1);
            assertThat(monitor.problem()).isEmpty();
            monitor.check();
            assertThat(monitor.problem().orElseThrow().message()).contains(directory.toString(), "is running");
            assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(FILES);
        }

        monitor.check();

        assertThat(monitor.problem()).isEmpty();
        assertThat(directory.resolve("metadata.mfs.back")).doesNotExist();
    }

    @Test
    void letsPreviousFailoverScriptsStartMasterUntilMetaloggerHasStopped() throws IOException {
        OutdatedFilesMonitor monitor = monitor(true);
        monitor.check(); // After a reboot, the agent may start before the metalogger.
        try (var _ = hold(".mfsmetalogger.lock")) {
            monitor.check();
        }
        write("metadata.mfs", "copied from the metalogger");

        check(monitor, OutdatedFilesMonitor.FAILOVER_CHECKS - 1);
        assertThat(directory.resolve(LOCK)).doesNotExist();
        assertThat(directory.resolve("metadata.mfs")).exists();

        monitor.check();
        assertThat(directory.resolve(LOCK)).isDirectory();
        assertThat(directory.resolve("metadata.mfs")).doesNotExist();
    }

    @Test
    void renamesOutdatedFilesNextToRunningMetalogger() throws IOException {
        try (var _ = hold(".mfsmetalogger.lock")) {
            check(monitor(true), 1);
            assertThat(directory.resolve("metadata.mfs.back")).doesNotExist();

            check(monitor(false), 1);
            assertThat(directory.resolve(LOCK)).isDirectory();
        }
    }

    @Test
    void acceptsMissingDirectory() {
        var monitor = new OutdatedFilesMonitor(directory.resolve("missing"), () -> false, true);

        check(monitor, OutdatedFilesMonitor.EXIT_CHECKS);

        assertThat(monitor.problem()).isEmpty();
    }

    private OutdatedFilesMonitor monitor(boolean externalElection) {
        return new OutdatedFilesMonitor(directory, () -> mayImport, externalElection);
    }

    private static void check(OutdatedFilesMonitor monitor, int times) {
        for (int i = 0; i < times; i++) {
            monitor.check();
        }
    }

    private void write(String name, String content) throws IOException {
        Files.writeString(directory.resolve(name), content);
    }

    /** Takes the POSIX lock that a MooseFS daemon holds while it runs. */
    private FileChannel hold(String name) throws IOException {
        FileChannel channel =
                FileChannel.open(directory.resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var _ = channel.lock();
        return channel;
    }
}
