package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.HostProfile;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Commands;

/** Tests a switchover and a host loss under load on each {@link HostProfile}. */
@RequiresLab
final class HostProfileLabTest {
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");

    @Test
    void takeoversWorkOnABridgeWithBridgeNetfilter() throws Exception {
        takeoversWork(HostProfile.PROXMOX);
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"PLAIN", "PROXMOX"})
    void takeoversWork(HostProfile profile) throws Exception {
        try (Cluster cluster = Cluster.start(Cluster.spec().withHosts(2, 1, 3, 2), prepared -> {
                    profile.assign(prepared.lab());
                    prepared.setOnCandidates("CHUNKSERVER_WAIT_MILLIS", "60000");
                    for (Host host : prepared.lab().hosts(HostKind.CANDIDATE)) {
                        Files.writeString(
                                host.etc("mfsexports.cfg"), "10.77.0.71-10.77.0.72 / rw,alldirs,maproot=0:0\n");
                    }
                    // With its disk marked for removal, this chunkserver takes part in no write, but a recovery still
                    // waits for it.
                    Files.writeString(
                            prepared.lab().host("cs3").etc("mfshdd.cfg"),
                            "*" + prepared.lab().host("cs3").var("hdd") + "\n");
                });
                var workload = startWorkload(cluster)) {
            takeOver(cluster, workload, true);
            takeOver(cluster, workload, false);
        }
    }

    /** MooseFS does not replicate a chunk that is being written, so one that starts with one copy stays endangered. */
    private static ClientWorkload startWorkload(Cluster cluster) throws Exception {
        cluster.lab().awaitChunkserverDisks(3, Cluster.TIMEOUT);
        return new ClientWorkload(cluster);
    }

    private static void takeOver(Cluster cluster, ClientWorkload workload, boolean planned) throws Exception {
        Lab lab = cluster.lab();
        cluster.restoreSteadyState();
        AgentStatus before = cluster.awaitStatus(
                cluster.leader().node(),
                "a green status",
                status -> !status.recovering() && status.problems().isEmpty());
        String successor = cluster.otherCandidate(before.node());
        Path written = lab.mount("client1").resolve("written-" + planned);
        Path original = lab.mount("client2").resolve(written.getFileName());
        long start = System.nanoTime();
        try (FileChannel file = FileChannel.open(written, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            file.write(ByteBuffer.wrap(new byte[] {'1'}));
            file.force(true);
            snapshot(cluster, original, ".before");
            lab.freeze("cs3", CHUNKSERVER);
            if (planned) {
                lab.switchover(Optional.empty());
            } else {
                file.write(ByteBuffer.wrap(new byte[] {'2'}));
                lab.powerOff(before.node());
            }
            awaitProxiedClients(cluster, successor);

            HostProfile.reload(lab, successor);

            Files.createTempDirectory(original.getParent(), "reloaded");
            awaitProxiedClients(cluster, successor);
            lab.thaw("cs3", CHUNKSERVER);
            snapshot(cluster, original, ".during"); // The tool calls statfs, which waits for all chunkservers.
        }
        // This pauses the appenders. The recovery awaits a resent write, for which they could keep a lock for 80 s.
        workload.assertNothingLostSince(start);
        cluster.awaitStatus(successor, "the end of the recovery", status -> !status.recovering());
        workload.assertNothingLostSince(start);
        assertThat(Path.of(original + ".before")).hasContent("1");
        assertThat(Path.of(original + ".during")).content().startsWith("1");
        assertThat(written).hasContent(planned ? "1" : "12");
    }

    private static void snapshot(Cluster cluster, Path file, String suffix) throws Exception {
        assertThat(cluster.on("client2", "mfsmakesnapshot", file.toString(), file + suffix))
                .isEqualTo(new Commands.Result(0, ""));
    }

    private static void awaitProxiedClients(Cluster cluster, String leader) throws Exception {
        cluster.awaitStatus(
                leader,
                "both mounts on its proxy",
                status -> status.isLeader() && status.recovery().proxiedClients() == 2);
    }
}
