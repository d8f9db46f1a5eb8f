package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Pause;
import org.mfsha.moosefs.files.DurableFile;

final class VoterStateFileTest {
    private static final Lineage LINEAGE = new Lineage(List.of(
            new EpochRecord(3, new NodeId("node-a"), 1, EpochRecord.Reason.FIRST_START),
            new EpochRecord(9, new NodeId("node-b"), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP)));

    @TempDir
    private Path directory;

    @Test
    void newNodeHasBlankState() throws IOException {
        assertThat(new VoterStateFile(file()).initialize()).isEqualTo(VoterState.INITIAL);
        assertThat(new VoterStateFile(file()).load()).isEqualTo(VoterState.INITIAL);
    }

    @Test
    void loadFailsIfFileWasDeleted() throws IOException {
        new VoterStateFile(file()).save(new VoterState(12, LINEAGE));
        Files.delete(file());

        assertThatThrownBy(() -> new VoterStateFile(file()).load())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("missing");
    }

    @Test
    void repeatsInterruptedFirstStartButRequiresFileOnLaterStarts() throws IOException {
        assertThat(new VoterStateFile(file()).loadAtStartup(directory)).isEqualTo(VoterState.INITIAL);
        assertThat(new VoterStateFile(file()).loadAtStartup(directory)).isEqualTo(VoterState.INITIAL);
        IncarnationNumber.next(directory);
        assertThat(new VoterStateFile(file()).loadAtStartup(directory)).isEqualTo(VoterState.INITIAL);
        Files.delete(file());

        assertThatThrownBy(() -> new VoterStateFile(file()).loadAtStartup(directory))
                .hasMessageContaining("nodes.md (section \"Replace a host\")");
    }

    @Test
    void initializeDoesNotOverwriteExistingState() throws IOException {
        var state = new VoterState(12, LINEAGE);
        new VoterStateFile(file()).save(state);

        assertThat(new VoterStateFile(file()).initialize()).isEqualTo(state);
    }

    @Test
    void stateSurvivesRestart() throws IOException {
        var state = new VoterState(12, LINEAGE);
        new VoterStateFile(file()).save(state);

        assertThat(new VoterStateFile(file()).load()).isEqualTo(state);
    }

    @Test
    void membershipSurvivesRestart() throws IOException {
        var members = new MemberSet(List.of(
                new Member(new NodeId("m1"), NodeKind.CANDIDATE, "10.0.0.1"),
                new Member(new NodeId("w.1"), NodeKind.WITNESS, "10.0.0.3+fd00::3")));
        for (Pause pause : List.of(Pause.NONE, new Pause(3, 61, "note"))) {
            var state = new VoterState(12, LINEAGE, members, pause);
            new VoterStateFile(file()).save(state);

            assertThat(new VoterStateFile(file()).load()).isEqualTo(state);
        }
    }

    @Test
    void activeAndEndedPauseSurviveRestart() throws IOException {
        for (Pause pause : List.of(new Pause(3, 61, "root@m1: a new  switch"), new Pause(4, 0, ""))) {
            var state = new VoterState(9, LINEAGE, pause);
            new VoterStateFile(file()).save(state);

            assertThat(new VoterStateFile(file()).load()).isEqualTo(state);
        }
    }

    @Test
    void promiseWithEmptyLineageSurvivesRestart() throws IOException {
        var state = new VoterState(Long.MAX_VALUE, Lineage.EMPTY);
        new VoterStateFile(file()).save(state);

        assertThat(new VoterStateFile(file()).load()).isEqualTo(state);
    }

    @Test
    void loadsMostRecentlySavedState() throws IOException {
        var file = new VoterStateFile(file());
        file.save(new VoterState(12, LINEAGE));
        file.save(new VoterState(13, LINEAGE));

        assertThat(file.load().promised()).isEqualTo(13);
    }

    @Test
    void rejectsCorruptFile() throws IOException {
        new VoterStateFile(file()).save(new VoterState(12, LINEAGE));
        Files.writeString(file(), Files.readString(file()).replace("promised 12", "promised 11"));

        assertThatThrownBy(() -> new VoterStateFile(file()).load())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("checksum");
    }

    @Test
    void rejectsEmptyFile() throws IOException {
        Files.createFile(file());

        assertThatThrownBy(() -> new VoterStateFile(file()).load()).isInstanceOf(IOException.class);
    }

    @Test
    void rejectsFileWithWrongHeader() throws IOException {
        DurableFile.write(file(), List.of("mfsha lineage 1", "promised 3"));

        assertThatThrownBy(() -> new VoterStateFile(file()).load())
                .hasMessageContaining("not a valid voter state file");
    }

    @Test
    void rejectsNonNumericPromisedEpoch() throws IOException {
        DurableFile.write(file(), List.of("mfsha voter-state 1", "promised x"));

        assertThatThrownBy(() -> new VoterStateFile(file()).load())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("promised x");
    }

    @Test
    void rejectsNonIncreasingEpochs() throws IOException {
        String epoch = LineageText.lines(LINEAGE).getFirst();
        DurableFile.write(file(), List.of("mfsha voter-state 1", "promised 9", epoch, epoch));

        assertThatThrownBy(() -> new VoterStateFile(file()).load())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("must be strictly increasing");
    }

    private Path file() {
        return directory.resolve("voter-state");
    }
}
