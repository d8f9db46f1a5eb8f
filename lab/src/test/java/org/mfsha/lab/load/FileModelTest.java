package org.mfsha.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class FileModelTest {
    private static final long THIRD_CHUNK = 128L << 20;

    private final FileModel model = new FileModel(7);

    @Test
    void agreesWithAnArrayAfterRandomWritesAndTruncations() {
        var random = new SplittableRandom(1);
        byte[] content = new byte[0];
        for (int i = 0; i < 2000; i++) {
            int offset = random.nextInt(50) * FileModel.WORD;
            if (random.nextInt(5) == 0) {
                model.truncate(offset);
                content = Arrays.copyOf(content, offset);
            } else {
                byte[] data = model.write(offset, random.nextInt(1, 20) * FileModel.WORD);
                content = Arrays.copyOf(content, Math.max(content.length, offset + data.length));
                System.arraycopy(data, 0, content, offset, data.length);
            }
            assertThat(model.compareLength(content.length)).isEmpty();
            assertThat(model.compare(0, 1024, content)).isEmpty();
            if (content.length > 0) {
                byte[] damaged = content.clone();
                damaged[random.nextInt(damaged.length)]++;
                assertThat(model.compare(0, 1024, damaged)).isPresent();
            }
        }
    }

    @Test
    void namesTheOriginOfWrongData() {
        byte[] old = model.write(THIRD_CHUNK, 16);
        byte[] elsewhere = model.write(0, 16);
        var _ = model.write(THIRD_CHUNK + 8, 8);

        assertThat(describe(old))
                .isEqualTo("8 of 16 bytes are wrong; offset 134217736 has version 1 instead of version 3");
        assertThat(describe(new byte[16])).endsWith("has zeros instead of version 1");
        assertThat(describe(elsewhere)).contains("has version 2 of offset 0 instead");
        assertThat(describe(new FileModel(9).write(THIRD_CHUNK, 16))).contains("another file", "inode 9");
        assertThat(describe(new byte[8])).endsWith("returned 8 bytes instead of 16");
    }

    @Test
    void copyKeepsItsContentWhenTheOriginalChanges() {
        byte[] old = model.write(0, 8);
        FileModel snapshot = model.copy();
        byte[] current = model.write(0, 8);

        assertThat(snapshot.compare(0, 8, old)).isEmpty();
        assertThat(snapshot.compare(0, 8, current)).isPresent();
    }

    @Test
    void stillRequiresTheOtherDataAfterAnUncertainChange() {
        byte[] synced = model.write(0, 8);
        var _ = model.write(8, 8);
        model.forget(8, 16);

        assertThat(model.compareLength(8)).isEmpty();
        assertThat(model.compare(0, 16, synced)).isEmpty();
        assertThat(model.compare(0, 16, new byte[0])).isPresent();
    }

    private String describe(byte[] data) {
        return model.compare(THIRD_CHUNK, 16, data).orElseThrow().description();
    }
}
