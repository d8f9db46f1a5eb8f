package org.mfsha.agent.operations.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.Mount;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.Wire;
import org.mfsha.node.status.RecordJson;

final class MountLedgerTest {
    private final MountLedger running =
            MountLedger.empty("first", node("m1", "10.0.0.2")).withCurrent(List.of(mount(1), mount(2)));

    private static Mount mount(long session) {
        return new Mount(-7, session, "10.0.0.1", "/mnt/mfs");
    }

    private static Node node(String name, String address) {
        return new Node(name, new Addresses(List.of(InetAddress.ofLiteral(address))), NodeKind.CANDIDATE);
    }

    @Test
    void rebootEndsAMountThatUsesAnotherAddressThanItsNode() {
        assertThat(running.onNode(node("m1", "10.0.0.2")).inBoot("second").former())
                .containsExactly(mount(1), mount(2));
    }

    @Test
    void bootOfACloneEndsNoMountOfTheOriginalEvenLater() {
        Node clone = node("m3", "10.0.0.3");

        for (MountLedger copy : List.of(running, running.inBoot("second"))) {
            assertThat(copy.onNode(clone).inBoot("third")).isEqualTo(MountLedger.empty("third", clone));
        }
        assertThat(running.onNode(clone).inBoot("first")).isEqualTo(MountLedger.empty("first", clone));
    }

    @Test
    void rebootEndsAMountAtEachAddressThatItHasUsed() {
        var moved = new Mount(-7, 1, "10.0.0.9", "/mnt/mfs");

        assertThat(running.withCurrent(List.of(moved)).inBoot("second").former())
                .containsExactly(moved, mount(1));
    }

    @Test
    void restartOfTheAgentEndsNoMount() {
        assertThat(running.inBoot("first").former()).isEmpty();
    }

    @Test
    void rebootEndsAllMounts() {
        assertThat(running.inBoot("second"))
                .isEqualTo(new MountLedger("second", List.of(), List.of(mount(1), mount(2)), Optional.of("m1")));
    }

    /** A host is often rebooted directly after an upgrade. */
    @Test
    void rebootEndsTheMountsThatThePreviousReleaseHasRecorded() throws IOException {
        Path file = Path.of(
                System.getProperty("mfsha.root"), "node/src/test/resources/stored-data/0.7.0/standby/local-mounts");
        MountLedger stored = RecordJson.parse(
                MountLedger.class, String.join("", DurableFile.read(file).orElseThrow()));

        assertThat(stored.onNode(node("m2", "10.77.0.12")).inBoot("second").former())
                .extracting(Mount::address)
                .containsExactly("10.77.0.12");
        assertThat(stored.onNode(node("m3", "10.77.0.13")).inBoot("second").former())
                .as("the mounts that a clone ends")
                .isEmpty();
    }

    @Test
    void secondRebootKeepsTheMountsThatTheLeaderHasNotRemovedYet() {
        MountLedger second =
                running.inBoot("second").retainFormer(List.of(mount(2))).withCurrent(List.of(mount(3)));

        assertThat(second.inBoot("third").former()).containsExactlyInAnyOrder(mount(2), mount(3));
    }

    @Test
    void runningMountThatGetsTheSessionOfAFormerOneHasNotEnded() {
        assertThat(running.inBoot("second").withCurrent(List.of(mount(1))).former())
                .containsExactly(mount(2));
    }

    @Test
    void storedFormIsReadBackUnchanged() {
        MountLedger ledger = running.inBoot("second").withCurrent(List.of(mount(3)));

        assertThat(RecordJson.parse(MountLedger.class, RecordJson.toLine(ledger)))
                .isEqualTo(ledger);
    }

    @Test
    void requestWithTheLongestLedgerFitsIntoTheLimit() {
        List<Mount> mounts = LongStream.range(0, 1_000)
                .mapToObj(id -> new Mount(Long.MIN_VALUE, Integer.MAX_VALUE - id, "255.255.255.255", "\"".repeat(80)))
                .toList();
        var request =
                new Api.Mounts(running.withCurrent(mounts).inBoot("second").former());

        assertThat(Wire.request(Api.REMOVE_MOUNTS, request, Caller.LOCAL))
                .hasSizeLessThan(ControlServer.MAX_REQUEST_BYTES / 2);
    }
}
