package org.mfsha.agent.network.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;

final class KeyRotationTest {
    private final SecureRandom random = new SecureRandom();

    @TempDir
    private Path directory;

    private ClusterKey oldKey;
    private ClusterKey newKey;

    private final class Node {
        final String name;
        final KeyRing ring;
        final DatagramSecurity security;

        Node(String name, long incarnation, List<ClusterKey> keys) {
            this.name = name;
            this.ring = new KeyRing(keys);
            this.security = new DatagramSecurity(ring, name, incarnation, random);
        }

        DecryptResult receive(byte[] datagram) {
            return security.decrypt(datagram, datagram.length, Optional.empty(), System.nanoTime());
        }

        /** Sends this node's newest fingerprint, as with each heartbeat, and returns whether it was authenticated. */
        boolean reaches(Node other) {
            boolean accepted =
                    !(other.receive(security.encrypt(other.name, new byte[2])) instanceof DecryptResult.Rejected);
            if (accepted) {
                other.ring.setNewestOf(name, ring.all().getFirst().fingerprint());
            }
            return accepted;
        }
    }

    @BeforeEach
    void createKeys() throws KeyException {
        oldKey = KeyFile.create(directory.resolve("old"), random);
        newKey = KeyFile.create(directory.resolve("new"), random);
    }

    @Test
    void losesNoDatagramDuringRotationAndRejectsOldKeyAfterwards() {
        var a = new Node("a", 1, List.of(oldKey));
        var b = new Node("b", 1, List.of(oldKey));
        List<Runnable> steps = List.of(
                () -> {},
                () -> a.ring.replace(List.of(newKey, oldKey)),
                () -> b.ring.replace(List.of(newKey, oldKey)),
                () -> b.ring.replace(List.of(newKey)),
                () -> a.ring.replace(List.of(newKey)));

        for (Runnable step : steps) {
            step.run();
            assertThat(a.reaches(b) && b.reaches(a)).isTrue();
        }

        assertThat(new Node("a", 2, List.of(oldKey)).reaches(b)).isFalse();
    }

    @Test
    void restartedNodeSwitchesToNewKeyWhenPeerUsesIt() {
        var restarted = new Node("a", 2, List.of(newKey, oldKey));
        var finished = new Node("b", 1, List.of(newKey));

        restarted.receive(finished.security.encrypt("a", new byte[2]));

        assertThat(restarted.reaches(finished)).isTrue();
    }

    @Test
    void usesOldKeyAgainForPeerThatRestartedWithoutNewKey() {
        var a = new Node("a", 1, List.of(newKey, oldKey));
        assertThat(new Node("b", 1, List.of(newKey, oldKey)).reaches(a)).isTrue();
        var restored = new Node("b", 2, List.of(oldKey));

        a.receive(restored.security.encrypt("a", new byte[2]));

        assertThat(a.reaches(restored)).isTrue();
    }

    @Test
    void nodesWithDifferentNewKeysKeepCommunicatingWhileOneIsCorrected() throws KeyException {
        var a = new Node("a", 1, List.of(newKey, oldKey));
        var b = new Node("b", 1, List.of(KeyFile.create(directory.resolve("wrong"), random), oldKey));
        assertThat(a.reaches(b) && b.reaches(a)).isTrue();

        b.ring.replace(List.of(newKey, oldKey));
        assertThat(a.reaches(b) && b.reaches(a)).isTrue();
        a.ring.replace(List.of(newKey));

        assertThat(a.reaches(b) && b.reaches(a)).isTrue();
    }

    @Test
    void rejectsReplayOfDatagramFromBeforeRotation() {
        var a = new Node("a", 1, List.of(oldKey));
        var b = new Node("b", 1, List.of(oldKey));
        byte[] datagram = a.security.encrypt("b", new byte[2]);
        b.receive(datagram);

        b.ring.replace(List.of(newKey, oldKey));

        assertThat(b.receive(datagram)).isEqualTo(new DecryptResult.Rejected(DropReason.REPEATED));
    }

    @Test
    void keyFileHoldsAtMostTwoKeysAndStaysPrivate() throws Exception {
        Path file = directory.resolve("old");
        String added = Files.readString(directory.resolve("new"));
        KeyFile.create(directory.resolve("third"), random);

        KeyFile.addNewKey(file, added);
        KeyFile.addNewKey(file, added);

        assertThat(KeyFile.read(file))
                .map(ClusterKey::fingerprint)
                .containsExactly(newKey.fingerprint(), oldKey.fingerprint());
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThatThrownBy(() -> KeyFile.addNewKey(file, Files.readString(directory.resolve("third"))))
                .hasMessageContaining("rotation is in progress");
        assertThatThrownBy(() -> KeyFile.export(file)).hasMessageContaining("rotation is in progress");
        KeyFile.dropOldKey(file);
        assertThat(file).hasSameTextualContentAs(directory.resolve("new"));
    }
}
