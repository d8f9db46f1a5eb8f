package org.mfsha.moosefs.takeover.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ChunkVersionsTest {
    private static final long CHUNKS = 100_000;

    @Test
    void keepsLatestVersionsWhileItGrows() {
        try (var versions = new ChunkVersions()) {
            for (long chunk = 1; chunk <= CHUNKS; chunk++) {
                versions.put(chunk << 24, 9);
                versions.put(chunk << 24, chunk % 5);
            }

            assertThat(LongStream.rangeClosed(1, CHUNKS).filter(chunk -> versions.get(chunk << 24) != chunk % 5))
                    .isEmpty();
            assertThat(versions.get(7)).isEqualTo(1);
        }
    }
}
