package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/** Tests a rejected changelog entry with MooseFS 3, whose standby has to wait for the next hourly save. */
@Tag("long")
@RequiresLab
@Timeout(300)
class RejectedEntryLabTest {
    private static final Pattern REJECTED = Pattern.compile("cannot replay changelog entry ([0-9]+)");

    /** MFSCommunication.h, FUSE_REGISTER_BLOB_ACL. */
    private static final String BLOB = "DjI1GAQDULI5d2YjA26ypc3ovkhjvhciTQVx3CS4nYgtBoUcsljiVpsErJENHaw0";

    @Test
    void changesAfterAnOverlongEntryHaveASecondCopyAndSurviveTheLossOfTheLeader() throws Exception {
        MooseFs mooseFs = MooseFs.version("3");
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1), prepared -> {
            for (Host host : prepared.lab().hosts()) {
                prepared.lab().install(host.name(), mooseFs);
            }
        })) {
            cluster.expectIncident("mfsmaster exited (code");
            cluster.expectIncident("cannot replay");
            AgentStatus before = cluster.leader();
            String standby = cluster.otherCandidate(before.node());
            Path mount = cluster.lab().mount("client1");
            cluster.setSynchronousMode("strict", cluster.candidates());

            registerWithOverlongMountPoint(cluster);
            cluster.awaitLog(standby, "could not build a replica");
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            Files.createFile(mount.resolve("later"));
            cluster.setSynchronousMode("on", cluster.candidates());
            cluster.lab().powerOff(before.node());

            // If the hour has just ended, the standby has been rebuilt and takes over by itself.
            AgentStatus status = cluster.awaitStatus(
                    standby,
                    "a takeover or a request to skip the entry",
                    own -> own.isLeader()
                            || (own.leader().isEmpty() && rejection(own).find()));
            Matcher rejection = rejection(status);
            if (rejection.find()) {
                assertThat(cluster.mfsha(standby, "skip-entry", rejection.group(1))
                                .exit())
                        .isZero();
            }
            assertThat(cluster.awaitLeaderAbove(before.epoch()).node()).isEqualTo(standby);
            assertThat(mount.toFile().list()).containsExactly("later");
        }
    }

    private static Matcher rejection(AgentStatus status) {
        return REJECTED.matcher(status.node(status.node()).orElseThrow().notReadyReason());
    }

    /** mfsmaster cuts the entry SESADD short, so that it cannot be parsed (changelog.c, 3.0.117). */
    private static void registerWithOverlongMountPoint(Cluster cluster) throws Exception {
        byte[] mountPoint = "a".repeat(300_000).getBytes(StandardCharsets.US_ASCII);
        // blob code:8 version:32 mount point, path, session:32
        byte[] request = ByteBuffer.allocate(81 + mountPoint.length)
                .put(BLOB.getBytes(StandardCharsets.US_ASCII))
                .put((byte) 2)
                .putInt(0x0300ea)
                .putInt(mountPoint.length)
                .put(mountPoint)
                .array();
        var master =
                new InetSocketAddress(Cluster.VIRTUAL_IP, Cluster.spec().ports().clients());
        try (PacketChannel channel = cluster.lab()
                .host("client1")
                .namespace()
                .call(() -> PacketChannel.connect(master, Cluster.TIMEOUT, 1 << 10))) {
            channel.send(new Packet(400, request));
            assertThat(channel.expect(401, Cluster.TIMEOUT).payload()).hasSizeGreaterThan(1);
        }
    }
}
