package org.mfsha.agent.runtime;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.RecoveryTracker;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.agent.cluster.codec.PauseNotice;
import org.mfsha.agent.cluster.codec.PeerMessage;
import org.mfsha.agent.cluster.codec.PeerStatus;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.SharedSettings;

/** Sends this node's periodic messages to its peers, and records the takeovers that they report. Not thread-safe. */
final class HeartbeatSender {
    private static final Logger LOG = System.getLogger(HeartbeatSender.class.getName());

    private final Cluster cluster;
    private final LocalNode node;
    private final PauseTracker pauses;
    private final RecoveryTracker recoveries;
    private final VoterTable voters;

    HeartbeatSender(
            Cluster cluster, LocalNode node, PauseTracker pauses, RecoveryTracker recoveries, VoterTable voters) {
        this.cluster = cluster;
        this.node = node;
        this.pauses = pauses;
        this.recoveries = recoveries;
        this.voters = voters;
    }

    /** Sends one round of messages. A failure is only logged, so that the next round still runs. */
    void send() {
        try {
            PeerMessage.VoterReport voter = voters.localReport(
                    cluster.members().cluster(), cluster.view().get().voterState());
            cluster.network().broadcast(_ -> voter);
            if (voter.lost()) {
                return; // Commands such as step-down would count a node that sends heartbeats towards the quorum.
            }
            PeerStatus now = node.heartbeat();
            if (now.role() == Role.LEADER) {
                cluster.peers().recordLeaderClock(now.epoch(), now.wallMillis());
            }
            PeerMessage health = node.healthReport();
            Config config = cluster.members().config();
            var settings = new PeerMessage.SettingsReport(
                    SharedSettings.of(config).summary(config.cluster().self().kind()));
            cluster.network().broadcast(_ -> settings);
            cluster.network().broadcast(_ -> health);
            Optional<PauseNotice> pause = pauses.localNotice();
            cluster.network().broadcastHeartbeat(now);
            pause.ifPresent(notice ->
                    cluster.network().broadcast(settingsHash -> new PeerMessage.PauseUpdate(settingsHash, notice)));
            node.recovery().ifPresent(report -> {
                recoveries.accept(report);
                cluster.network().broadcast(_ -> report);
            });
            // Not done on receipt: it writes to disk, which would block the thread that receives election messages.
            cluster.history()
                    .addSerialized(cluster.peers().reachable().stream()
                            .flatMap(peer -> peer.takeover().stream())
                            .toList());
            recoveries.recordIn(cluster.history());
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "could not send heartbeats", e);
        }
    }
}
