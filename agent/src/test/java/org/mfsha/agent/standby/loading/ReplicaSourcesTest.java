package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.MasterLauncher.Kernel;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.stream.LogFetchClient;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.core.replica.Step;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.moosefs.wire.DownloadLimit;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.TestOwnership;

final class ReplicaSourcesTest {
    private static final NodeId SELF = new NodeId("m1");
    private static final NodeId LEADER = new NodeId("m2");
    private static final Lineage LOCAL_LINEAGE = new Lineage(List.of(new EpochRecord(7, SELF, 1, Reason.FIRST_START)));
    private static final Lineage LEADER_LINEAGE =
            LOCAL_LINEAGE.followedBy(new EpochRecord(8, LEADER, 11, Reason.LEASE_LOST));

    private final List<LostChange> lost = new ArrayList<>();

    @TempDir
    private Path directory;

    @Test
    void reportsLostChangesWhenRebuildingFromLeaderDespiteCorruptChangelog() throws Exception {
        Files.writeString(directory.resolve("changelog.0.mfs"), """
                10: 5|UNLINK(1,a):3
                11: 5|CREATE(1,b12: 5|UNLINK(1,c):4
                13: 5|UNLINK(1,d):5
                14: 6|SESDISCONNECTED(1)
                """);
        var data = new DiskData(
                directory, List.of(), LOCAL_LINEAGE, OptionalLong.empty(), 77, 15, List.of(), Optional.empty());
        var following = new FollowedLeader(
                new KnownLeader(LEADER, LEADER_LINEAGE), Route.to(new InetSocketAddress("10.0.0.2", 9419)), false);
        var step = new Step.BuildReplica(Step.Source.LEADER, Optional.of(new Step.Lost(11, 8)));

        ReplicaSources.BuildRequest request = sources().buildRequest(step, Optional.of(data), Optional.of(following));

        assertThatThrownBy(request.build()::run).hasMessage("request to the leader");
        assertThat(lost)
                .extracting(LostChange::format)
                .satisfiesExactly(
                        torn -> assertThat(torn).startsWith("entry 11: unknown operation"),
                        next -> assertThat(next).isEqualTo("entry 12: removed \"/c\", inode 4"),
                        last -> assertThat(last).isEqualTo("entry 13: removed \"/d\", inode 5"));
    }

    private ReplicaSources sources() throws IOException {
        Config config = TestConfig.ofCandidate(SELF.name(), "10.0.0.1")
                .virtualIp(new VirtualIpConfig((Inet4Address) InetAddress.getByName("10.0.0.100"), 24, "eth0"))
                .set("MASTER_PROGRAM", directory)
                .set("MASTER_CFG", directory)
                .set("MASTER_DATA_PATH", directory)
                .set("DATA_PATH", directory)
                .build();
        var builder = new ReplicaBuilder(
                new ReplicaDirStore(directory.resolve("data"), TestOwnership.of(directory)),
                new MasterLauncher(config, directory, () -> false, Kernel.ofThisHost()),
                new LogFetchClient(
                        (_, _, _) -> {
                            throw new IOException("request to the leader");
                        },
                        new ReplyRecords()),
                DownloadLimit.none());
        return new ReplicaSources(new UnmanagedMaster(config), builder, (epoch, changes) -> {
            assertThat(epoch).isEqualTo(8);
            lost.addAll(changes);
        });
    }
}
