package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.NodeKind;
import org.mfsha.node.key.KeyFile;

/** Checks that every declared key behaves as its declaration states, so that a new key needs no test of its own. */
final class KeyTest {
    /** A value of each type that is not a number. */
    private static final List<String> EXAMPLES = List.of("1GiB", "10.0.0.1, 10.0.1.0/24", "off", "debug");

    private final ConfigReader reader = new ConfigReader();
    private Path file;
    private String candidate;

    static Stream<Key<?>> all() {
        return Key.ALL.stream();
    }

    static Stream<Key<?>> clusterWide() {
        return all().filter(Key::isClusterWide);
    }

    static Stream<Key<?>> reloadable() {
        return all().filter(Key::isReloadable);
    }

    @BeforeEach
    void createFiles(@TempDir Path directory) throws Exception {
        KeyFile.create(directory.resolve("key"), new SecureRandom());
        file = directory.resolve("mfsha.cfg");
        candidate = """
                NODE_NAME = m1
                CANDIDATES = m1@127.0.0.1, m2@127.0.0.2, m3@127.0.0.3
                VIRTUAL_IP = 192.0.2.100/32
                INTERFACE = lo
                MASTER_PROGRAM = /bin/true
                GUARD_PROGRAM = /bin/true
                MASTER_CFG = %s
                KEY_FILE = %s
                """.formatted(Files.createFile(directory.resolve("mfsmaster.cfg")), directory.resolve("key"));
    }

    /** Two valid texts of the file that differ only in one key. */
    private record Edit(String before, String after) {}

    private Edit editOf(Key<?> key) {
        List<String> values = new ArrayList<>();
        ValueType.parseLong(key.defaultText)
                .ifPresent(number -> values.addAll(List.of(Long.toString(number + 1), Long.toString(number - 1))));
        values.addAll(EXAMPLES);
        values.remove(key.defaultText);
        return Stream.of(candidate, candidate + "ELECTION = external\n")
                .flatMap(before -> values.stream().map(value -> new Edit(before, before + key + " = " + value + "\n")))
                .filter(edit -> isValid(edit.after()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("add a valid value of " + key + " to EXAMPLES"));
    }

    private boolean isValid(String text) {
        try {
            var _ = reader.read(file, text);
            return true;
        } catch (ConfigException _) {
            return false;
        }
    }

    private Config start(String text) throws IOException, ConfigException {
        return reader.read(Files.writeString(file, text));
    }

    @ParameterizedTest
    @MethodSource("clusterWide")
    void clusterWideValueIsReportedAndReachesOtherNode(Key<?> key) throws Exception {
        Edit edit = editOf(key);
        Config sender = reader.read(file, edit.after());
        Config receiver = start(edit.before());
        Object oldValue = receiver.value(key);
        Object newValue = sender.value(key);
        assertThat(newValue).isNotEqualTo(oldValue);

        SharedSettings received =
                SharedSettings.received(SharedSettings.of(sender).toMap());
        Object applied = received.appliedTo(receiver).value(key);
        received.writeTo(file);
        Object restarted = reader.read(file).value(key);

        assertThat(applied).isEqualTo(key.isReloadable() ? newValue : oldValue);
        assertThat(restarted).isEqualTo(newValue);
        assertThat(received.changesSince(SharedSettings.of(receiver)))
                .singleElement()
                .asString()
                .startsWith(key + ": ");
        assertThat(received.summary(NodeKind.CANDIDATE).get(key.name))
                .isNotEqualTo(
                        SharedSettings.of(receiver).summary(NodeKind.CANDIDATE).get(key.name));
    }

    @ParameterizedTest
    @MethodSource("reloadable")
    void reloadChangesValueAndApplyHasSameResultOnlyIfKeyIsClusterWide(Key<?> key) throws Exception {
        Edit edit = editOf(key);
        Config running = start(edit.before());
        Files.writeString(file, edit.after());

        Config reloaded = reader.reload(running);
        Config applied = SharedSettings.of(reloaded).appliedTo(running);

        Object value = reloaded.value(key);
        assertThat(value).isNotEqualTo(running.value(key));
        assertThat(ConfigReader.changes(running, reloaded))
                .singleElement()
                .asString()
                .startsWith(key + " = ");
        Config expected = key.isClusterWide() ? reloaded : running;
        assertThat(ConfigReader.changes(expected, applied)).isEmpty();
        assertThat(applied).usingRecursiveComparison().ignoringFields("source").isEqualTo(expected);
    }

    /** A path would let one node choose a program that another node runs as root. */
    @Test
    void noPathIsClusterWide() {
        assertThat(clusterWide()).noneMatch(key -> key.type.equals(ValueType.PATH));
    }

    @Test
    void everyConstantHasNameOfItsKeyAndIsListed() throws Exception {
        List<Object> constants = new ArrayList<>();
        for (Field field : Key.class.getDeclaredFields()) {
            if (field.getType() == Key.class) {
                assertThat(field.get(null)).hasToString(field.getName());
                constants.add(field.get(null));
            }
        }

        assertThat(constants).containsExactlyInAnyOrderElementsOf(Key.ALL);
    }

    @ParameterizedTest
    @MethodSource("all")
    void defaultIsValidAndSampleFileStatesDeclaration(Key<?> key) throws Exception {
        String marks = (key.isReloadable() ? " [reload]" : "") + (key.isClusterWide() ? " [cluster-wide]" : "");
        String expected = ")" + marks + " " + key + " = ";
        if (!key.defaultText.isEmpty()) {
            var _ = key.parse(key.defaultText, (problem, _) -> fail(problem));
            String range = key.type.range().isEmpty() ? "" : "; " + key.type.range();
            expected = "(default is " + key.defaultText + range + expected + key.defaultText + "\n";
        }

        assertThat(sample().replace("\n# ", " ").contains(expected))
                .as("the description in mfsha.cfg.dist ends with: %s", expected)
                .isTrue();
    }

    @Test
    void sampleFileHasOnlyDeclaredKeys() throws Exception {
        assertThat(Pattern.compile("(?m)^# ([A-Z_]+) = ")
                        .matcher(sample())
                        .results()
                        .map(line -> line.group(1)))
                .containsExactlyInAnyOrderElementsOf(all().map(Key::toString).toList());
    }

    private static String sample() throws IOException {
        return Files.readString(Path.of(System.getProperty("mfsha.root"), "packaging/mfsha.cfg.dist"));
    }
}
