package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataFormatTest {
    @TempDir
    private Path data;

    @Test
    void recordsFormatOneInDirectoryThatHasNoNumber() throws IOException {
        DataFormat.requireReadableNode(data);
        assertThat(data).isEmptyDirectory();

        DataFormat.record(data);

        assertThat(data.resolve("format")).hasSameBinaryContentAs(StoredData.ROOT.resolve("0.8.0/data/format"));
        DataFormat.requireReadableNode(data);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "archive"})
    void refusesNewerFormatWithoutChangingIt(String name) throws IOException {
        Path directory = Files.createDirectories(data.resolve(name));
        Files.writeString(directory.resolve("format"), "2\n");

        assertThatThrownBy(() -> DataFormat.requireReadableNode(data))
                .hasMessageContainingAll(directory + " has format 2", "install the newer release");
        assertThatThrownBy(() -> DataFormat.record(directory)).hasMessageContaining("has format 2");
        assertThat(directory.resolve("format")).hasContent("2");
    }

    @Test
    void agentsLockRecordsFormatAndIsRefusedForNewerOne() throws IOException {
        InstanceLock.acquire(data).close();
        assertThat(data.resolve("format")).hasContent("1");
        Files.delete(data.resolve("lock"));
        Files.writeString(data.resolve("format"), "2");

        assertThatThrownBy(() -> InstanceLock.acquire(data)).hasMessageContaining("has format 2");

        assertThat(data.resolve("lock")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0", "-1", "1.5", "1\n2", "one", "\0\0", "99999999999"})
    void refusesFileWithoutNumber(String content) throws IOException {
        Files.writeString(data.resolve("format"), content);

        assertThatThrownBy(() -> DataFormat.requireReadable(data))
                .hasMessageContaining("does not contain a format number")
                .hasMessageNotContainingAny("delete", "remove");
    }
}
