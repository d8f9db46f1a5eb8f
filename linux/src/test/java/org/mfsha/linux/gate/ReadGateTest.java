package org.mfsha.linux.gate;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.Await;
import org.mfsha.linux.RealMaster;

/** Tests {@link ReadGate} against a real mfsmaster. */
@Tag("moosefs")
class ReadGateTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SHORT_WAIT = Duration.ofMillis(300);

    private RealMaster master;

    @BeforeEach
    void prepareMaster() throws Exception {
        master = RealMaster.withCheckpoint();
    }

    @AfterEach
    void stopMaster() throws Exception {
        master.close();
    }

    @Test
    void holdsMasterAtEndOfChangelogAndMasterListensOnlyAfterRelease() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            gate.hold(master.startStandby().pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            assertThat(gate.heldPosition()).hasValue(Files.size(master.changelog()));
            assertThat(master.isListening()).isFalse();
            gate.release();
            master.awaitListening();
        }
    }

    @Test
    void heldPositionAdvancesWithAppendedEntries() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            gate.hold(master.startStandby().pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            for (int version = 3; version < 300; version++) {
                append(line(version));
                gate.notifyAppended();
                assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
                assertThat(gate.heldPosition()).hasValue(Files.size(master.changelog()));
            }
            gate.release();
            master.awaitListening();
        }
    }

    @Test
    void masterWithEmptyChangelogIsHeldAtOffsetZeroAndReplaysLaterEntries() throws Exception {
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            gate.hold(master.startStandby().pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            assertThat(gate.heldPosition()).hasValue(0);
            append(line(2));
            gate.notifyAppended();
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            append(line(3) + line(4));
            gate.notifyAppended();
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            assertThat(gate.heldPosition()).hasValue(Files.size(master.changelog()));
            assertThat(master.isListening()).isFalse();
            gate.release();
            master.awaitListening();
        }
    }

    @Test
    void masterWithEmptyChangelogCanBePromoted() throws Exception {
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            gate.hold(master.startStandby().pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            gate.release();
            master.awaitListening();
        }
    }

    @Test
    void masterExitsWhenAppendedEntryLeavesVersionGap() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            Process process = master.startStandby();
            gate.hold(process.pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            append(line(9));
            gate.notifyAppended();
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue()).isNotZero();
        }
    }

    @Test
    void readerWaitsUntilPidToHoldIsKnown() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            Process process = master.startStandby();
            assertThat(gate.awaitHeld(SHORT_WAIT)).isFalse();
            assertThat(process.isAlive()).isTrue();
            gate.hold(process.pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
        }
    }

    @Test
    void doesNotBlockReadsByOwnProcessOrUnrelatedProcesses() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            assertThat(Files.readString(master.changelog())).isEqualTo(line(2));
            gate.hold(master.startStandby().pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            Process cat = new ProcessBuilder("cat", master.changelog().toString()).start();
            assertThat(cat.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(gate.heldPosition()).isPresent();
        }
    }

    @Test
    void heldReaderCanBeKilled() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            Process process = master.startStandby();
            gate.hold(process.pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            process.destroyForcibly();
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            Await.until(
                    "the gate no longer reports a held position",
                    () -> gate.heldPosition().isEmpty());
        }
    }

    @Test
    void wakeupWithoutNewEntriesKeepsReaderHeld() throws Exception {
        append(line(2));
        try (ReadGate gate = ReadGate.open(master.changelog())) {
            gate.hold(master.startStandby().pid());
            assertThat(gate.awaitHeld(TIMEOUT)).isTrue();
            for (int i = 0; i < 100; i++) {
                gate.notifyAppended();
            }
            Thread.sleep(SHORT_WAIT);
            assertThat(gate.heldPosition()).hasValue(Files.size(master.changelog()));
            assertThat(master.isListening()).isFalse();
        }
    }

    private void append(String lines) throws Exception {
        Path changelog = master.changelog();
        Files.writeString(changelog, lines, StandardOpenOption.APPEND);
    }

    private static String line(long version) {
        return version + ": 1700000000|IDLE()\n";
    }
}
