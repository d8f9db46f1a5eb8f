package org.mfsha.agent.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.config.Addresses;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.NodeKind;
import org.mfsha.agent.security.KeyFile;

/** From the first node's files to those of another one. */
final class JoiningTest {
    private static final Map<String, String> SETTINGS =
            Map.of("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12", "WITNESSES", "w1@127.0.0.1", "LEASE_MILLIS", "400");

    @TempDir
    private Path directory;

    private Path key;
    private Invitation invitation;

    @BeforeEach
    void invite() throws Exception {
        key = directory.resolve("first.key");
        KeyFile.create(key, new SecureRandom());
        invitation = new Invitation(SETTINGS, KeyFile.export(key));
    }

    private NewNode write(Path file, Map<String, String> settings) throws Exception {
        return NewNode.write(file, settings, KeyFile::read, made -> KeyFile.copy(made, invitation.key()));
    }

    private Map<String, String> settingsOfWitness() throws SetupException {
        Map<String, String> more = Map.of(
                "KEY_FILE", directory.resolve("mfsha.key").toString(),
                "DATA_PATH", directory.resolve("data").toString());
        return Joining.settings(Places.host("other", "10.77.0.50"), invitation, Optional.of("w1"), more);
    }

    @Test
    void anInvitationIsReadAsItWasWritten() throws Exception {
        assertThat(Invitation.parse(invitation.text())).isEqualTo(invitation);
        assertThat(invitation.toString())
                .doesNotContain(invitation.key().lines().toList().get(1));
    }

    @Test
    void aHostThatTheClusterDoesNotKnowYetIsInvitedAsOneNodeMore() throws Exception {
        var fresh = new Node("m3", Addresses.parse("10.77.0.13"), NodeKind.CANDIDATE);
        Invitation more = invitation.including(fresh).including(fresh);

        assertThat(Joining.settings(Places.host("other", "10.77.0.13"), more, Optional.empty(), Map.of()))
                .containsEntry("NODE_NAME", "m3")
                .containsEntry("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12, m3@10.77.0.13");
    }

    @Test
    void oneThatWasCutOffIsNone() {
        String text = invitation.text();
        for (String damaged : new String[] {"", "Permission denied", text.substring(0, text.indexOf("mfsha-key"))}) {
            assertThatThrownBy(() -> Invitation.parse(damaged)).isInstanceOf(SetupException.class);
        }
    }

    @Test
    void aHostIsTheNodeWhoseAddressItHas() throws Exception {
        assertThat(Joining.settings(Places.host("other", "10.77.0.12"), invitation, Optional.empty(), Map.of()))
                .containsEntry("NODE_NAME", "m2")
                .containsEntry("INTERFACE", "eth0")
                .containsEntry("LEASE_MILLIS", "400");
        assertThatThrownBy(
                        () -> Joining.settings(Places.host("m3", "10.77.0.13"), invitation, Optional.empty(), Map.of()))
                .hasMessageContaining("no address of the cluster's nodes")
                .hasMessageContaining("m2@10.77.0.12");
    }

    @Test
    void bothFilesAreWrittenAndTheConfigurationExplainsItself() throws Exception {
        Path file = directory.resolve("mfsha.cfg");
        NewNode node = write(file, settingsOfWitness());

        assertThat(node.config().cluster().self().name()).isEqualTo("w1");
        assertThat(node.fingerprint()).isEqualTo(KeyFile.read(key).fingerprint());
        Path copied = directory.resolve("mfsha.key");
        assertThat(Files.getPosixFilePermissions(copied)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.readString(file))
                .contains("\nNODE_NAME = w1\n", "\nLEASE_MILLIS = 400\n")
                .contains("# how often the leader asks the others to confirm it");
    }

    @Test
    void aTemplateThatNobodyFilledInIsFilledIn() throws Exception {
        Path file = Files.writeString(directory.resolve("mfsha.cfg"), "# mine\n# NODE_NAME = m1\n");
        write(file, settingsOfWitness());
        assertThat(Files.readString(file)).startsWith("# mine\nNODE_NAME = w1\n");
    }

    @Test
    void whatSomebodyWroteIsNeverReplaced() throws Exception {
        Path file = Files.writeString(directory.resolve("mfsha.cfg"), "NODE_NAME = m1\n");
        assertThatThrownBy(() -> write(file, settingsOfWitness())).hasMessageContaining("is not overwritten");
        assertThat(file).hasContent("NODE_NAME = m1\n");
        assertThat(directory.resolve("mfsha.key")).doesNotExist();
    }

    @Test
    void aConfigurationThatCannotWorkLeavesNothingBehind() throws Exception {
        Map<String, String> settings = settingsOfWitness();
        settings.put("LEASE_MILLIS", "soon");
        Path file = directory.resolve("mfsha.cfg");
        assertThatThrownBy(() -> write(file, settings))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("LEASE_MILLIS = soon");
        assertThat(directory).isDirectoryNotContaining("glob:**mfsha.*");
    }
}
