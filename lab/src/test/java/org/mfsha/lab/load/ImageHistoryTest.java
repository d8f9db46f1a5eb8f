package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.load.FileOperation.Kind;
import org.mfsha.lab.load.ImageHistory.Versions;

class ImageHistoryTest {
    private static final byte[] ZEROS = new byte[ImageHistory.BLOCK_BYTES];

    private final ImageHistory image = new ImageHistory("image");

    @Test
    void reportsErasedBlockOnceAsLossOfItsWrite() {
        write(0, 1, true);
        write(1, 2, true);

        assertThat(current().check("image", 1, data(2))).isEmpty();
        assertThat(current().check("image", 0, ZEROS).map(Anomaly::toString))
                .hasValue("OVERWRITE image: image has zeros in block 0 of chunk 0");
        assertThat(current().check("image", 0, ZEROS)).isEmpty();
    }

    @Test
    void snapshotMayContainOnlyVersionsFromItsOwnDuration() {
        write(0, 1, true);
        int start = image.completed();
        image.startWrite(0, data(2));
        Versions snapshot = image.versionsSince(start);
        image.complete(true);
        write(0, 3, true);

        assertThat(snapshot.check("snapshot", 0, data(1))).isEmpty();
        assertThat(snapshot.check("snapshot", 0, data(2))).isEmpty();
        assertThat(snapshot.check("snapshot", 0, data(3))).isPresent();
    }

    @Test
    void reportsDataBeyondTruncationAsLossOfTheTruncation() {
        write(2, 1, true);
        write(3, 2, true);
        image.startTruncation(3);
        image.complete(true);

        assertThat(current().check("image", 2, data(1))).isEmpty();
        Optional<Anomaly> anomaly = current().check("image", 3, data(2));
        assertThat(anomaly.map(lost -> lost.operation().kind())).hasValue(Kind.TRUNCATE);
    }

    @Test
    void failedWriteExcusesOnlyItsBlockUntilTheNextWrite() {
        write(0, 1, false);
        assertThat(current().check("image", 0, data(9))).isEmpty();
        assertThat(current().check("image", 1, data(9))).isPresent();

        write(0, 2, true);
        assertThat(current().check("image", 0, data(9))).isPresent();
    }

    private void write(int block, int seed, boolean acknowledged) {
        image.startWrite(block, data(seed));
        image.complete(acknowledged);
    }

    private Versions current() {
        return image.versionsSince(image.completed());
    }

    private static byte[] data(int seed) {
        return new FileContent(seed, ImageHistory.BLOCK_BYTES, 1).record(0);
    }
}
