package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.DurableFile;

final class IncarnationNumberTest {
    @TempDir
    private Path directory;

    @Test
    void incrementsNumberOnEveryStart() throws IOException {
        assertThat(IncarnationNumber.next(directory)).isEqualTo(1);
        assertThat(IncarnationNumber.next(directory)).isEqualTo(2);
        assertThat(IncarnationNumber.next(directory)).isEqualTo(3);
    }

    @Test
    void rejectsCorruptFileInsteadOfReusingNumbers() throws IOException {
        IncarnationNumber.next(directory);
        Files.writeString(directory.resolve("session"), "0\n");

        assertThatThrownBy(() -> IncarnationNumber.next(directory)).isInstanceOf(IOException.class);
    }

    @Test
    void rejectsNonNumericContent() throws IOException {
        DurableFile.write(directory.resolve("session"), List.of("one"));

        assertThatThrownBy(() -> IncarnationNumber.next(directory))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("session");
    }
}
