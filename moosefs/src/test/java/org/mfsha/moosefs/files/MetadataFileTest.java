package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.TestMetadataFiles;

class MetadataFileTest {
    @TempDir
    Path directory;

    @Test
    void readsHeaderAndRequestedSection() throws Exception {
        Path file = TestMetadataFiles.write(
                directory.resolve("b"),
                42,
                7,
                Map.of(
                        "SESS 1.5",
                        TestMetadataFiles.sessions(3, 9),
                        "OPEN 1.0",
                        TestMetadataFiles.openFiles(3, 100, 9, 100)));
        MetadataFile metadata = MetadataFile.open(file);
        assertThat(metadata.version()).isEqualTo(42);
        assertThat(metadata.metadataId()).isEqualTo(7);
        try (InputStream open = metadata.open(metadata.section("OPEN").orElseThrow())) {
            assertThat(open.readAllBytes()).isEqualTo(TestMetadataFiles.openFiles(3, 100, 9, 100));
        }
        assertThat(metadata.section("NODE")).isEmpty();
    }

    @Test
    void parsesLayoutVersionDigitsAboveNine() throws Exception {
        Path file = TestMetadataFiles.write(
                directory.resolve("b"), 42, 7, Map.of("SCLA 1.<", new byte[3], "XXXX ?.0", new byte[0]));
        assertThat(MetadataFile.open(file).sections())
                .extracting(MetadataFile.Section::name, MetadataFile.Section::format)
                .containsExactlyInAnyOrder(tuple("SCLA", 0x1C), tuple("XXXX", 0xF0));
    }

    @Test
    void rejectsTruncatedFile() throws Exception {
        Path file = TestMetadataFiles.write(
                directory.resolve("b"), 42, 7, Map.of("SESS 1.5", TestMetadataFiles.sessions(3)));
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));
        assertThatThrownBy(() -> MetadataFile.open(file))
                .isInstanceOf(MetadataException.class)
                .hasMessageContaining("incomplete");
    }

    @Test
    void rejectsSectionThatExtendsBeyondEndOfFile() throws Exception {
        Path file = TestMetadataFiles.write(directory.resolve("b"), 42, 7, Map.of("SESS 1.5", new byte[3]));
        byte[] bytes = Files.readAllBytes(file);
        bytes[24 + 8] = 0x7f; // most significant byte of the section length
        Files.write(file, bytes);
        MetadataFile metadata = MetadataFile.open(file);
        assertThatThrownBy(metadata::sections)
                .isInstanceOf(MetadataException.class)
                .hasMessageContaining("SESS")
                .hasMessageContaining("extends beyond the end of the file");
    }

    @Test
    void recognizesPlaceholderFileOfNewInstallation() throws Exception {
        Path file = Files.writeString(directory.resolve("metadata.mfs"), "MFSM NEW");
        assertThat(MetadataFile.isNeverSaved(file)).isTrue();
        assertThatThrownBy(() -> MetadataFile.open(file)).isInstanceOf(MetadataException.class);
    }
}
