package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;

final class RejectedEntriesTest {
    @TempDir
    private Path directory;

    private RejectedEntries open() throws IOException {
        return new RejectedEntries(directory.resolve("skipped"));
    }

    @Test
    void skipsOnlyBlockingEntryAndPersistsDecision() throws IOException {
        RejectedEntries entries = open();
        entries.rejected(new RejectedEntry(57, "1000|SETSCLASS", "error: 32 (Data mismatch)"));
        assertThat(entries.minCheckpointVersion()).isEqualTo(58);
        assertThatThrownBy(() -> entries.skip(56)).hasMessageContaining("entry 57");

        entries.skip(57);

        assertThat(entries.minCheckpointVersion()).isOne();
        assertThat(open().isSkipped(new ChangelogEntry(57, "1000|SETSCLASS(1)")))
                .isTrue();
        assertThat(open().isSkipped(new ChangelogEntry(57, "1001|UNLINK(1,a):2")))
                .isFalse();
    }

    @Test
    void skipsUnlockOfDeletedChunkAutomatically() throws IOException {
        RejectedEntries entries = open();

        entries.rejected(new RejectedEntry(57, "1000|UNLOCK", "error: 13 (No such chunk)"));

        assertThat(entries.blocking()).isEmpty();
        assertThat(entries.isSkipped(new ChangelogEntry(57, "1000|UNLOCK(4)"))).isTrue();
    }
}
