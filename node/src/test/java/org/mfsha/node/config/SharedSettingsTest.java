package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeKind;
import org.mfsha.node.key.KeyFile;

final class SharedSettingsTest {
    private Path file;
    private Config running;

    @BeforeEach
    void startWitness(@TempDir Path directory) throws Exception {
        KeyFile.create(directory.resolve("key"), new SecureRandom());
        file = Files.writeString(directory.resolve("mfsha.cfg"), """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                DETECTION_MILLIS = 550
                METALOGGERS = 10.0.0.1
                KEY_FILE = %s
                """.formatted(directory.resolve("key")));
        running = new ConfigReader().read(file);
    }

    @Test
    void anotherNodeCannotSetProgramsOrPaths() throws Exception {
        SharedSettings.received(
                        Map.of("SYNCHRONOUS", "strict", "MASTER_PROGRAM", "/injected", "HOOKS_PATH", "/injected"))
                .writeTo(file);

        assertThat(file).content().contains("SYNCHRONOUS = strict").doesNotContain("injected");
        for (String lineBreak : List.of("\n", "\r")) {
            assertThatThrownBy(() ->
                            SharedSettings.received(Map.of("SYNCHRONOUS", "on" + lineBreak + "HOOKS_PATH=/injected")))
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void defaultReplacesLocalValueAtTheNextRestart() throws Exception {
        SharedSettings settings = SharedSettings.received(Map.of("LEASE_MILLIS", "300"));

        assertThat(settings.appliedTo(running).value(Key.DETECTION_MILLIS)).isEqualTo(550);
        settings.writeTo(file);

        Config restarted = new ConfigReader().read(file);
        assertThat(restarted.value(Key.LEASE_MILLIS)).isEqualTo(300);
        assertThat(restarted.value(Key.DETECTION_MILLIS)).isEqualTo(500);
        assertThat(restarted.value(Key.METALOGGERS)).isEmpty();
    }

    @Test
    void ignoresUnknownKeysAndComparesOnlyTheKeysThatANodeUses() throws Exception {
        Map<String, String> sent = Map.of(
                "SYNCHRONOUS",
                "strict",
                "METALOGGERS",
                "10.0.0.1, 10.0.1.0/24",
                "LEASE_MILLIS",
                "600",
                "DETECTION_MILLIS",
                "700");
        Map<String, String> withUnknownKey = new HashMap<>(sent);
        withUnknownKey.put("KEY_OF_LATER_RELEASE", "1");

        SharedSettings settings = SharedSettings.received(withUnknownKey);

        assertThat(settings.toMap()).containsAllEntriesOf(sent).doesNotContainKey("KEY_OF_LATER_RELEASE");
        assertThat(settings.summary(NodeKind.WITNESS))
                .containsKeys("LEASE_MILLIS", "DETECTION_MILLIS", "SETTLE_MILLIS")
                .doesNotContainKeys("SYNCHRONOUS", "METALOGGERS");
        assertThat(settings.changesSince(SharedSettings.of(running)))
                .contains(
                        "SYNCHRONOUS: on -> strict",
                        "DETECTION_MILLIS: 550 -> 700 (after a restart of the agent)",
                        "LEASE_MILLIS: 500 -> 600 (after a restart of ALL agents together;"
                                + " an agent that restarts alone leaves the quorum)");
    }
}
