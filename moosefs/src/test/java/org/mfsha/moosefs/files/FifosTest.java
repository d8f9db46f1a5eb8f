package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class FifosTest {
    @TempDir
    private Path directory;

    @Test
    @Timeout(30)
    void rejectsFifoInsteadOfBlockingOnIt() throws Exception {
        Path fifo = directory.resolve("changelog.0.mfs");
        new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor();

        assertThatThrownBy(() -> ChangelogReader.open(fifo))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(fifo + " is a FIFO");
        assertThatThrownBy(() -> MetadataFile.open(fifo)).hasMessageContaining("is a FIFO");
        assertThatThrownBy(() -> ChangelogFile.open(fifo, 1)).hasMessageContaining("is a FIFO");
        assertThatThrownBy(() -> MetadataFile.open(directory.resolve("missing")))
                .isInstanceOf(NoSuchFileException.class);
    }
}
