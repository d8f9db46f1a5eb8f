package org.mfsha.agent.runtime;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.RecoveryTracker;
import org.mfsha.agent.cluster.VoterTable;
import org.mfsha.agent.monitoring.ReportedState;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.messages.PauseNotice;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SharedSettings;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Role;

/** Publishes this node's report, sends its heartbeats, and records the takeovers of all nodes. Not thread-safe. */
final class HeartbeatSender {
    private static final Logger LOG = System.getLogger(HeartbeatSender.class.getName());

    private final ClusterState cluster;
    private final Network network;
    private final LocalNode node;
    private final PauseTracker pauses;
    private final RecoveryTracker recoveries = new RecoveryTracker();
    private final VoterTable voters;

    HeartbeatSender(ClusterState cluster, Network network, LocalNode node, PauseTracker pauses, VoterTable voters) {
        this.cluster = cluster;
        this.network = network;
        this.node = node;
        this.pauses = pauses;
        this.voters = voters;
    }

    /** Sends one round of messages. A failure is only logged, so that the next round still runs. */
    void send() {
        try {
            PeerMessage.VoterReport voter = voters.localReport(
                    cluster.members().cluster(), cluster.view().get().voterState());
            network.broadcast(_ -> voter);
            if (voter.lost()) {
                return; // Commands such as step-down would count a node that sends heartbeats towards the quorum.
            }
            ReportedState state = node.state();
            PeerStatus now = state.status();
            if (now.role() == Role.LEADER) {
                cluster.peers().recordLeaderClock(now.epoch(), now.wallMillis());
            }
            ReadinessMonitor.Results checks = node.checks();
            Optional<PauseNotice> pause = pauses.localNotice();
            NodeReport report = buildReport(state, checks, pause);
            long version = cluster.health().reports().publish(self().name(), report, BootClock.nanos());
            HealthReport health = checks.health().announcing(version);
            cluster.health().accept(self().name(), health);
            network.broadcastHeartbeat(now, health);
            pause.map(PauseNotice::withoutDetails)
                    .ifPresent(notice -> network.broadcast(hash -> new PeerMessage.PauseUpdate(hash, notice)));
            recordTakeovers();
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "could not send heartbeats", e);
        }
    }

    private NodeReport buildReport(ReportedState state, ReadinessMonitor.Results checks, Optional<PauseNotice> pause) {
        return new NodeReport(
                checks.problems(),
                NodeReport.NotReady.of(state.status().notReadyId(), state.notReadyReason()),
                checks.silentEndpoints(),
                NodeReport.Setting.listOf(
                        SharedSettings.of(cluster.members().config()).summary(self().kind())),
                pause.map(PauseNotice::problem).filter(problem -> !problem.isEmpty()),
                cluster.history().reportedBy(self().name()),
                node.candidate().flatMap(Candidate::serving),
                node.candidate().map(candidate -> candidate.metaloggers.known()),
                node.candidate().flatMap(candidate -> candidate.archiveService.lastBackup()));
    }

    /** This is not done on receipt, because it writes to the disk, which must not delay messages or reports. */
    private void recordTakeovers() {
        for (Node member : cluster.members().cluster().nodes()) {
            cluster.health().reports().latest(member.name()).ifPresent(report -> {
                report.takeover().ifPresent(cluster.history()::add);
                report.serving().ifPresent(serving -> recoveries.accept(serving.epoch(), serving.recovery()));
            });
        }
        recoveries.recordIn(cluster.history());
    }

    private Node self() {
        return cluster.members().cluster().self();
    }
}
