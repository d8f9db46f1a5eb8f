package org.mfsha.agent.leader.changelog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskReserveIT {
    private static final byte[] ENTRIES = new byte[1 << 20];

    @TempDir
    private Path directory;

    private Path changelog;
    private DiskReserve reserve;
    private boolean incomplete;
    private boolean noStandby;
    private int switchovers;

    @BeforeEach
    void mountSmallDisk() throws Exception {
        run("mount", "-t", "tmpfs", "-o", "size=40m", "small", directory.toString());
        changelog = Files.createFile(directory.resolve("changelog.0.mfs"));
        reserve = new DiskReserve(List.of(() -> changelog), () -> incomplete, this::requestSwitchover);
    }

    @AfterEach
    void unmountDisk() throws Exception {
        reserve.onLeadershipEnded();
        run("umount", directory.toString());
    }

    @Test
    void keepsWritingOnFullDiskAndSwitchesOverBeforeReserveRunsOut() throws Exception {
        reserve.check();
        fill();

        for (long written = 0; written < DiskReserve.RESERVE_BYTES / 2; written += ENTRIES.length) {
            append();
            reserve.check();
            assertThat(switchovers).isZero();
        }
        append();
        reserve.check();

        assertThat(switchovers).isOne();
        assertThat(reserve.problems()).singleElement().asString().contains("free disk space");
        append();

        Files.delete(directory.resolve("filler"));
        reserve.check();
        assertThat(reserve.problems()).isEmpty();
    }

    /** mfsmaster renames its changelog every hour. */
    @Test
    void movesReserveToNewChangelogAfterRotation() throws Exception {
        append();
        reserve.check();
        fill();
        Files.move(changelog, directory.resolve("changelog.1.mfs"));
        Files.createFile(changelog);

        reserve.check();

        append();
        assertThat(switchovers).isZero();
        assertThat(directory.resolve("changelog.1.mfs")).hasBinaryContent(ENTRIES);
    }

    /** The previous leader may have switched over for the same reason. */
    @Test
    void doesNotSwitchOverIfDiskIsAlreadyFullAtStart() throws Exception {
        Path leaderLog = Files.createFile(directory.resolve("epoch-000003.mfs"));
        reserve = new DiskReserve(List.of(() -> changelog, () -> leaderLog), () -> incomplete, this::requestSwitchover);
        Files.write(directory.resolve("filler"), new byte[20 << 20]); // Leaves room for the reserve of only one file.

        reserve.check();

        assertThat(switchovers).isZero();
        assertThat(reserve.problems()).isNotEmpty();
    }

    @Test
    void switchesOverOnIncompleteChangelogOnceStandbyIsReady() {
        incomplete = true;
        noStandby = true;
        reserve.check();
        assertThat(reserve.problems()).singleElement().asString().contains("could not write", "no node is ready");

        noStandby = false;
        reserve.check();

        assertThat(switchovers).isOne();
        assertThat(reserve.problems()).singleElement().asString().doesNotContain("no node is ready");
    }

    private Optional<String> requestSwitchover(String problem) {
        assertThat(problem).isNotEmpty();
        switchovers += noStandby ? 0 : 1;
        return noStandby ? Optional.of("no node is ready") : Optional.empty();
    }

    private void fill() {
        assertThatThrownBy(() -> Files.write(directory.resolve("filler"), new byte[41 << 20]))
                .hasMessageContaining("No space left");
    }

    private void append() throws IOException {
        Files.write(changelog, ENTRIES, StandardOpenOption.APPEND);
    }

    private static void run(String... command) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
    }
}
