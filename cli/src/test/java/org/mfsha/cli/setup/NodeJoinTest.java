package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.key.KeyFile;

/** Tests how a joining node creates its configuration and key file from the join token of the first node. */
final class NodeJoinTest {
    private static final Map<String, String> SETTINGS =
            Map.of("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12", "WITNESSES", "w1@127.0.0.1", "LEASE_MILLIS", "400");

    @TempDir
    private Path directory;

    private Path key;
    private JoinToken token;

    @BeforeEach
    void createToken() throws Exception {
        key = directory.resolve("first.key");
        KeyFile.create(key, new SecureRandom());
        PosixFileAttributes owner = Files.readAttributes(directory, PosixFileAttributes.class);
        String masterCfg = "WORKING_USER = %s\nWORKING_GROUP = %s\nEXPORTS_FILENAME = %s\nTOPOLOGY_FILENAME = %s\n"
                .formatted(
                        owner.owner().getName(),
                        owner.group().getName(),
                        directory.resolve("new/exports"),
                        directory.resolve("topology"));
        token = new JoinToken(
                SETTINGS,
                Map.of(
                        SettingsFile.MASTER,
                        masterCfg,
                        SettingsFile.EXPORTS,
                        "* / rw,password=\u00e4\n",
                        SettingsFile.TOPOLOGY,
                        ""),
                KeyFile.export(key));
    }

    private NewNode write(Path file, Map<String, String> settings) throws Exception {
        NewNode node = NewNode.plan(file, settings, token.key(), Map.of());
        node.write();
        return node;
    }

    private Map<String, String> witnessSettings() throws SetupException {
        Map<String, String> overrides = Map.of(
                "KEY_FILE", directory.resolve("mfsha.key").toString(),
                "DATA_PATH", directory.resolve("data").toString());
        return NodeJoin.settings(FakeHostNetworks.host("other", "10.77.0.50"), token, Optional.of("w1"), overrides);
    }

    @Test
    void joinTokenRoundTripsAndToStringHidesKey() throws Exception {
        assertThat(JoinToken.parse(token.text())).isEqualTo(token);
        assertThat(token.toString()).doesNotContain(token.key().lines().toList().get(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 9})
    void rejectsWrappedTokenWithoutQuotingIt(int column) {
        String wrapped = token.text().replaceFirst("mfsexports.cfg .{" + column + "}", "$0\n");

        assertThatThrownBy(() -> JoinToken.parse(wrapped)).hasMessageMatching("the join token is damaged[a-z ,:]+");
    }

    @Test
    void candidateReceivesOnlyTheMooseFsFilesThatItLacks() throws Exception {
        Path own = Files.writeString(directory.resolve("topology"), "own");
        Map<String, String> settings = witnessSettings();
        settings.put("MASTER_CFG", directory.resolve("master").toString());
        assertThat(NodeJoin.missingFiles(token, settings)).isEmpty();

        settings.put("NODE_NAME", "m2");
        List<Path> created = new ArrayList<>();
        for (var file : NodeJoin.missingFiles(token, settings).entrySet()) {
            NodeJoin.createFile(file.getKey(), file.getValue(), directory.resolve("master"));
            created.add(file.getKey());
        }
        assertThat(created).containsExactly(directory.resolve("master"), directory.resolve("new/exports"));
        assertThat(Files.readString(created.getLast(), StandardCharsets.ISO_8859_1))
                .isEqualTo(token.files().get(SettingsFile.EXPORTS));
        assertThat(Files.getPosixFilePermissions(created.getLast())).doesNotContain(PosixFilePermission.OTHERS_READ);
        assertThat(own).hasContent("own");
    }

    @Test
    void checkRequestHasNoPasswordButYieldsTheSameFilesToCopy() throws Exception {
        Map<SettingsFile, String> files = new EnumMap<>(token.files());
        files.merge(SettingsFile.MASTER, "AUTH_CODE = secret\n# AUTH_CODE = older secret\n", String::concat);
        var full = new JoinToken(SETTINGS, files, token.key());
        Map<String, String> settings = witnessSettings();
        settings.putAll(Map.of(
                "NODE_NAME", "m2", "MASTER_CFG", directory.resolve("master").toString()));

        JoinToken sent = JoinToken.parse(SetupSession.Request.of(SetupHost.Stage.CHECK, directory, "m2", full)
                .token());

        assertThat(String.join("", sent.files().values())).doesNotContain("secret", "password=");
        assertThat(NodeJoin.missingFiles(sent, settings).keySet())
                .hasSize(3)
                .containsExactlyElementsOf(NodeJoin.missingFiles(full, settings).keySet());
        assertThat(JoinToken.parse(SetupSession.Request.of(SetupHost.Stage.PREPARE, directory, "m2", full)
                        .token()))
                .isEqualTo(full);
    }

    @Test
    void tokenForWitnessHasNoMooseFsFiles() throws Exception {
        Addresses addresses = Addresses.parse("10.77.0.13");

        assertThat(token.forNode(new Node("w1", addresses, NodeKind.WITNESS)).files())
                .isEmpty();
        assertThat(token.forNode(new Node("m3", addresses, NodeKind.CANDIDATE))).isEqualTo(token);
    }

    @Test
    void addsNewNodeToJoinTokenOnlyOnce() throws Exception {
        var newMember = new Node("m3", Addresses.parse("10.77.0.13"), NodeKind.CANDIDATE);
        JoinToken extended = token.including(newMember).including(newMember);

        assertThat(NodeJoin.settings(
                        FakeHostNetworks.host("other", "10.77.0.13"), extended, Optional.empty(), Map.of()))
                .containsEntry("NODE_NAME", "m3")
                .containsEntry("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12, m3@10.77.0.13");
    }

    @Test
    void rejectsEmptyInvalidOrTruncatedJoinToken() {
        String text = token.text();
        for (String invalid : new String[] {"", "Permission denied", text.substring(0, text.indexOf("mfsha-key"))}) {
            assertThatThrownBy(() -> JoinToken.parse(invalid)).isInstanceOf(SetupException.class);
        }
    }

    @Test
    void identifiesNodeByHostAddress() throws Exception {
        assertThat(NodeJoin.settings(FakeHostNetworks.host("other", "10.77.0.12"), token, Optional.empty(), Map.of()))
                .containsEntry("NODE_NAME", "m2")
                .containsEntry("INTERFACE", "eth0")
                .containsEntry("LEASE_MILLIS", "400");
        assertThatThrownBy(() ->
                        NodeJoin.settings(FakeHostNetworks.host("m3", "10.77.0.13"), token, Optional.empty(), Map.of()))
                .hasMessageContaining("match none of the cluster's nodes")
                .hasMessageContaining("m2@10.77.0.12");
    }

    @Test
    void writesPrivateKeyFileAndCommentedConfiguration() throws Exception {
        Path file = directory.resolve("mfsha.cfg");
        NewNode node = write(file, witnessSettings());

        assertThat(node.config().cluster().self().name()).isEqualTo("w1");
        assertThat(node.config().local().keyFile()).hasSameTextualContentAs(key);
        Path copied = directory.resolve("mfsha.key");
        assertThat(Files.getPosixFilePermissions(copied)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.readString(file))
                .contains("\nNODE_NAME = w1\n", "\nLEASE_MILLIS = 400\n")
                .contains("# Lease duration: the time for which");
    }

    @Test
    void fillsInExistingUnconfiguredTemplate() throws Exception {
        Path file = Files.writeString(directory.resolve("mfsha.cfg"), "# mine\n# NODE_NAME = m1\n");
        write(file, witnessSettings());
        assertThat(Files.readString(file)).startsWith("# mine\nNODE_NAME = w1\n");
    }

    @Test
    void doesNotOverwriteExistingConfiguration() throws Exception {
        Path file = Files.writeString(directory.resolve("mfsha.cfg"), "NODE_NAME = m1\n");
        assertThatThrownBy(() -> write(file, witnessSettings())).hasMessageContaining("will not be overwritten");
        assertThat(file).hasContent("NODE_NAME = m1\n");
        assertThat(directory.resolve("mfsha.key")).doesNotExist();
    }

    @Test
    void leavesNoFilesIfConfigurationIsInvalid() throws Exception {
        Map<String, String> settings = witnessSettings();
        settings.put("LEASE_MILLIS", "soon");
        Path file = directory.resolve("mfsha.cfg");
        assertThatThrownBy(() -> write(file, settings))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("LEASE_MILLIS = soon");
        assertThat(directory).isDirectoryNotContaining("glob:**mfsha.*");
    }

    @Test
    void acceptsExistingConfigurationOnlyWithSameKey() throws Exception {
        Path file = directory.resolve("mfsha.cfg");
        write(file, witnessSettings());

        assertThat(NewNode.plan(file, witnessSettings(), token.key(), Map.of()).unwritten())
                .isEmpty();
        assertThatThrownBy(() -> NewNode.plan(file, witnessSettings(), KeyFile.generate(new SecureRandom()), Map.of()))
                .hasMessageContaining("the key of another cluster");
    }
}
