package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PeerIncarnationsTest {
    private static final long JOINED = 1_800_000_000_000L;
    private static final long MINUTE = 60_000;

    @TempDir
    private Path directory;

    private PeerIncarnations afterRestart(long number) {
        var before = new PeerIncarnations(directory);
        assertThat(before.raise("m2", number)).isTrue();
        assertThat(before.raise("m2", number)).isFalse();
        assertThat(before.raise("m2", number - 1)).isFalse();
        before.save();
        return new PeerIncarnations(directory);
    }

    @Test
    void refusesAReplacementWhoseClockWasBehind() {
        PeerIncarnations known = afterRestart(JOINED);

        assertThat(known.isNewest("m2", JOINED - MINUTE, false)).isFalse();
        assertThat(known.isNewest("m2", JOINED + MINUTE, false)).isTrue();
        assertThat(known.isNewest("m3", 1, false)).isTrue();
    }

    @Test
    void refusesAnEmptyDiskThatHasMerelyStartedMoreOften() {
        assertThat(afterRestart(3).isNewest("m2", 20, false)).isFalse();
    }

    @Test
    void acceptsOnlyTheLastDiskOfARemovedNodeAgain() {
        PeerIncarnations known = afterRestart(JOINED);

        assertThat(known.isNewest("m2", JOINED, true)).isTrue();
        assertThat(known.isNewest("m2", JOINED - MINUTE, true)).isFalse();
    }

    @Test
    void replacesADamagedFile() throws IOException {
        Files.writeString(directory.resolve("peer-sessions"), "damaged");

        assertThat(afterRestart(JOINED).isNewest("m2", 1, false)).isFalse();
    }
}
