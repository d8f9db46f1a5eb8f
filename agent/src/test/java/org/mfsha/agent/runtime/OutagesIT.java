package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.agent.runtime.LoopbackCluster.await;
import static org.mfsha.agent.runtime.LoopbackCluster.nodeIn;
import static org.mfsha.agent.runtime.LoopbackCluster.other;

import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.leader.RawMount;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.transport.DatagramTransport;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.control.Api;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.FailoverPreview;
import org.mfsha.node.status.NoLeaderId;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.storage.FinalDrainFile;
import org.mfsha.node.storage.IncarnationNumber;

/** Tests whole agents through the stop of a site, and through the states in which it has no leader. */
final class OutagesIT {
    @Test
    void shutdownStopsTheCandidatesAndTheNextStartNeedsToWaitForNoAppend() throws Exception {
        try (var cluster = LoopbackCluster.withWitness()) {
            String leader = cluster.awaitSteady();
            RawMount mount = cluster.mount();
            int inode = mount.create("kept");
            Api.SiteStop preview = cluster.request("w1", Api.SHUTDOWN, new Api.Shutdown(true));
            assertThat(preview.mounts()).extracting(Api.Mount::session).containsExactly(mount.session());

            Api.SiteStop stop = cluster.request("w1", Api.SHUTDOWN, new Api.Shutdown(false));

            assertThat(stop.stopping()).containsExactly(leader, other(leader));
            await("the exits", () -> assertThat(stop.stopping()).noneMatch(cluster::isRunning));
            mount.disconnect();
            for (String node : stop.stopping()) {
                assertThat(new FinalDrainFile(cluster.file(node, "data"))
                                .latest()
                                .orElseThrow()
                                .settledSessions())
                        .contains(mount.session());
            }
            cluster.awaitStatus("w1", status -> assertThat(status.noLeaderId()).contains(NoLeaderId.NO_QUORUM));
            assertThatThrownBy(() -> cluster.request("w1", Api.SHUTDOWN, new Api.Shutdown(false)))
                    .hasMessageContaining("nothing to stop");

            TakeoverRecord start =
                    cluster.status(cluster.awaitSteady()).lastTakeover().orElseThrow();
            assertThat(start.reason()).isEqualTo("planned-stop");
            assertThat(start.hasAllAcked()).isTrue();
            assertThat(cluster.pathOf(inode)).isEqualTo("/kept");
        }
    }

    @Test
    void sessionWithAnUnfinishedAppendDoesNotCountAsSettledWhenAllAgentsStop() throws Exception {
        try (var cluster = LoopbackCluster.withWitness()) {
            String standby = other(cluster.awaitSteady());
            RawMount mount = cluster.mount();
            mount.reserve(mount.create("log"), 100);

            cluster.stopTogether("m1", "m2", "w1");

            mount.disconnect();
            assertThat(new FinalDrainFile(cluster.file(standby, "data"))
                            .latest()
                            .orElseThrow()
                            .settledSessions())
                    .isEmpty();
        }
    }

    @Test
    void standbyThatLacksChangesServesOnlyAfterTheOperatorHasAcceptedTheLoss() throws Exception {
        try (var cluster = LoopbackCluster.withWitness()) {
            String leader = cluster.awaitSteady();
            String standby = other(leader);
            int kept = cluster.create("kept");
            cluster.stop(standby);
            cluster.create("lost");
            cluster.stopTogether(leader, "w1");
            cluster.start(standby, "w1");
            cluster.awaitStatus(
                    standby,
                    status -> assertThat(
                                    nodeIn(status, standby).notReadyReason().orElse(""))
                            .contains("mfsha failover"));

            FailoverPreview preview = cluster.request(standby, Api.FAILOVER_PREVIEW, Api.EMPTY);
            assertThatThrownBy(() -> cluster.request(standby, Api.FAILOVER, new Api.Failover("another loss")))
                    .hasMessageContaining("failover refused");
            cluster.request(standby, Api.FAILOVER, new Api.Failover(preview.reason()));

            assertThat(cluster.pathOf(kept)).isEqualTo("/kept");
            cluster.start(leader);
            long epoch = cluster.status(standby).lastTakeover().orElseThrow().epoch();
            await(
                    "the list of lost changes",
                    () -> assertThat(cluster.request(leader, Api.HISTORY, Api.EMPTY))
                            .anyMatch(takeover -> takeover.epoch() == epoch && takeover.lostCount() > 0));
            assertThat(cluster.request(leader, Api.LOST, new Api.LostChanges(epoch, 0))
                            .toString())
                    .contains("lost");
            assertThat(cluster.status(leader).hasProblem(ProblemId.CHANGES_LOST, Problem.CLUSTER))
                    .isTrue();
            assertThat(cluster.request(leader, Api.ACKNOWLEDGE_LOSSES, Api.EMPTY)
                            .message())
                    .contains("lost in the takeover of epoch " + epoch)
                    .doesNotContain("--acknowledge");
        }
    }

    @Test
    void rollbackRemovesTheLaterFilesAndKeepsTheEarlierOnes() throws Exception {
        try (var cluster = LoopbackCluster.withWitness()) {
            String leader = cluster.awaitSteady();
            int kept = cluster.create("kept");
            long version;
            try (MasterProbe master = cluster.probe()) {
                version = master.info().metaVersion();
            }
            int undone = cluster.create("undone");
            assertThatThrownBy(() -> cluster.request(other(leader), Api.ROLLBACK_PREVIEW, Api.EMPTY))
                    .hasMessageContaining("not serving");
            cluster.awaitStatus(
                    leader,
                    status -> assertThat(nodeIn(status, leader)
                                    .position()
                                    .orElseThrow()
                                    .version())
                            .isGreaterThan(version));

            cluster.request(
                    leader,
                    Api.ROLLBACK,
                    new Api.Rollback(cluster.status(leader).epoch(), version, List.of()));

            await(
                    "the rollback",
                    () -> assertThat(cluster.request(leader, Api.ROLLBACK_STATE, Api.EMPTY)
                                    .running())
                            .isFalse());
            Api.RollbackState state = cluster.request(leader, Api.ROLLBACK_STATE, Api.EMPTY);
            assertThat(state.succeeded()).as(state.message()).isTrue();
            assertThat(cluster.pathOf(kept)).isEqualTo("/kept");
            assertThat(cluster.pathOf(undone)).isNotEqualTo("/undone");
        }
    }

    @Test
    void candidateIsBlockedByAnIncompatibleReleaseUntilEitherAdviceIsFollowed() throws Exception {
        try (var cluster = LoopbackCluster.withExternalElection()) {
            cluster.start("m1", "m2");
            cluster.awaitStatus(
                    "m1", status -> assertThat(nodeIn(status, "m1").hot()).isTrue());
            cluster.stop("m2");
            awaitIncompatibleRelease(cluster);

            cluster.stop("m1");
            cluster.start("m1");
            assertThat(cluster.status("m1").hasProblem(ProblemId.RELEASE_INCOMPATIBLE, "m2"))
                    .isFalse();

            awaitIncompatibleRelease(cluster);
            cluster.start("m2");
            cluster.awaitStatus("m1", status -> {
                assertThat(status.hasProblem(ProblemId.RELEASE_INCOMPATIBLE, "m2"))
                        .isFalse();
                assertThat(nodeIn(status, "m1").hot()).as("%s", status).isTrue();
            });
        }
    }

    /** Sends m1 a message with another version of the protocol in the name of m2, and checks m1's advice. */
    private static void awaitIncompatibleRelease(LoopbackCluster cluster) throws Exception {
        byte[] message =
                PeerCodec.encode(new PeerMessage.Connections(1, 1, 0, 1, List.of(), Duration.ZERO, Optional.empty()));
        message[0]++;
        var keys = new KeyRing(KeyFile.read(cluster.file("m2", "key")));
        try (var other = new DatagramTransport(
                List.of(new InetSocketAddress(cluster.address("m2"), cluster.agentPort)),
                Map.of("m1", List.of(new InetSocketAddress(cluster.address("m1"), cluster.agentPort))),
                new DatagramSecurity(
                        keys, "m2", IncarnationNumber.next(cluster.file("m2", "data")), new SecureRandom()),
                _ -> {})) {
            cluster.awaitStatus("m1", status -> {
                other.send("m1", message);
                assertThat(nodeIn(status, "m1").isBlockedBy(Reason.RELEASE_INCOMPATIBLE))
                        .as("%s", status)
                        .isTrue();
            });
        }
        Status status = cluster.status("m1");
        assertThat(status.hasProblem(ProblemId.RELEASE_INCOMPATIBLE, "m2")).isTrue();
        assertThat(nodeIn(status, "m1").notReadyReason().orElseThrow())
                .contains("upgrade and start its agent, or restart this agent if m2 is permanently lost");
    }
}
