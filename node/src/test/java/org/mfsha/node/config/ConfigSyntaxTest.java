package org.mfsha.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code mfsha.cfg} as editors save it and as people type it. Each character of a text is one byte. */
final class ConfigSyntaxTest {
    private static final String BOM = "\357\273\277";
    private static final String PLAIN = "DATA_PATH = /srv/mfsha\nSYNCHRONOUS = strict\n";

    @TempDir
    private Path directory;

    private Path write(String bytes) throws IOException {
        return Files.writeString(directory.resolve("mfsha.cfg"), bytes, ISO_8859_1);
    }

    private Map<String, String> read(String bytes) throws IOException, ConfigException {
        return new ConfigReader().readExplicitSettings(write(bytes));
    }

    static Stream<String> equivalentFiles() {
        return Stream.of(
                BOM + PLAIN,
                BOM + "# comment\r\n" + PLAIN.replace("\n", "\r\n"),
                "# \344\205\377\n" + PLAIN,
                "DATA_PATH = /srv/mfsha # \344\nSYNCHRONOUS = strict\t#\"a\" = 'b'\nLOG_LEVEL = # later",
                "DATA_PATH = \"/srv/mfsha\" # \"quoted\"\nSYNCHRONOUS='strict'#comment",
                "data_path = /srv/mfsha\nSynchronous = STRICT",
                "DATA_PATH = /srv/mfsha" + " ".repeat(200_000) + "#\nSYNCHRONOUS = strict");
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("equivalentFiles")
    @Timeout(30)
    void readsFileLikeThePlainOne(String bytes) throws Exception {
        assertThat(read(bytes)).isEqualTo(Map.of("DATA_PATH", "/srv/mfsha", "SYNCHRONOUS", "strict"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/srv/Disk#1", "/srv/a #b", "/srv/a# b", "/srv/\"a\" #b", "/srv/it's", "/srv/ä b"})
    void writtenValueIsReadBackUnchanged(String path) throws Exception {
        Path file = write("data_path = /old # comment\n");

        ConfigEditor.update(file, Map.of("DATA_PATH", path, "KEY_FILE", path));

        assertThat(new ConfigReader().readExplicitSettings(file))
                .isEqualTo(Map.of("DATA_PATH", path, "KEY_FILE", path));
    }

    @Test
    void editKeepsByteOrderMarkLineEndsAndComments() throws Exception {
        Path file = write(BOM + "lease_millis = \"500\" # \344\205\r\n# \377\r\n");

        ConfigEditor.update(file, Map.of("LEASE_MILLIS", "700"));

        assertThat(Files.readString(file, ISO_8859_1)).isEqualTo(BOM + "lease_millis = 700 # \344\205\r\n# \377\r\n");
    }

    @Test
    void rejectsKeyThatIsRepeatedInAnotherLetterCase() {
        assertThatThrownBy(() -> read(PLAIN + "data_path = /other")).hasMessageContaining("already set on line 1");
    }

    @Test
    void rejectsValueThatIsNotUtf8() {
        assertThatThrownBy(() -> read("DATA_PATH = /srv/\344")).hasMessageContaining("mfsha.cfg:1: ", "UTF-8");
    }

    @Test
    void rejectsUtf16WithOneMessage() {
        assertThatThrownBy(() -> read(new String(PLAIN.getBytes(UTF_16), ISO_8859_1)))
                .isInstanceOfSatisfying(
                        ConfigException.class, e -> assertThat(e.problems()).hasSize(1))
                .hasMessageContaining("save it as UTF-8");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/srv/mfsha# comment", "\"/srv/mfsha", "'/srv/mfsha' b"})
    void rejectsAmbiguousValue(String value) {
        assertThatThrownBy(() -> read("DATA_PATH = " + value)).hasMessageContaining("mfsha.cfg:1: ", "quote");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\u00a0/srv/mfsha", "/srv/mfsha\u00a0", "/srv/mfsha\u200b # note", "/srv/mfsha\u00a0#note"})
    void rejectsInvisibleCharacterBesideValue(String value) {
        String bytes = new String(value.getBytes(UTF_8), ISO_8859_1);

        assertThatThrownBy(() -> read("DATA_PATH = " + bytes)).hasMessageContainingAll("mfsha.cfg:1: ", "invisible");
    }

    @Test
    void refusesToLeaveDataThatAnEarlierReleaseHasStoredUnderTheComment() throws Exception {
        Path used = Files.createDirectory(directory.resolve("state  # see the wiki"));

        assertThatThrownBy(() -> read("DATA_PATH = " + used)).hasMessageContaining("DATA_PATH = \"" + used + "\"");
        assertThat(read("DATA_PATH = \"" + used + "\"")).containsEntry("DATA_PATH", used.toString());
    }

    @Test
    void refusesFileThatIsLargerThanTheHeapCouldBe() throws Exception {
        Path file = write(PLAIN);
        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(8L << 30);
        }

        assertThatThrownBy(() -> new ConfigReader().readControlSocket(file))
                .hasMessageContaining(file + ": the file is larger than 256 KiB");
        assertThatThrownBy(() -> ConfigEditor.update(file, Map.of())).hasMessageContaining("larger than 256 KiB");
    }

    @Test
    void refusesMfsmasterCfgThatIsLargerThanTheHeapCouldBe() throws Exception {
        Path master = directory.resolve("mfsmaster.cfg");
        try (var sparse = new RandomAccessFile(master.toFile(), "rw")) {
            sparse.setLength(8L << 30);
        }
        Path file = write(PLAIN + "MASTER_CFG = " + master + "\n");

        assertThatThrownBy(() -> new ConfigReader().read(file)).hasMessageContaining(master + " is larger than 1 MiB");
        assertThatThrownBy(() -> SharedConfig.read(master)).hasMessageContaining(master + " is larger than 1 MiB");
    }
}
