package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.AcknowledgedPosition;

final class AcknowledgedPositionFileTest {
    @TempDir
    private Path directory;

    @Test
    void highestPositionSurvivesARestart() throws IOException {
        var file = new AcknowledgedPositionFile(directory);
        file.include(new Position(1, 100), Lineage.EMPTY);
        file.include(new Position(1, 90), Lineage.EMPTY);
        file.save();

        assertThat(new AcknowledgedPositionFile(directory).get().end()).isEqualTo(new Position(1, 100));
    }

    @Test
    void damagedFileDoesNotPreventTheStart() throws IOException {
        Files.writeString(directory.resolve("acknowledged"), "rubbish");

        assertThat(new AcknowledgedPositionFile(directory).get()).isEqualTo(AcknowledgedPosition.NONE);
    }
}
