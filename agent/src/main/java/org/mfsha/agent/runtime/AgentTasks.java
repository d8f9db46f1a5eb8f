package org.mfsha.agent.runtime;

import static org.mfsha.node.workers.Workers.Priority.INHERITED;
import static org.mfsha.node.workers.Workers.Priority.NORMAL;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import org.mfsha.agent.cluster.LastServedFile;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.role.ReplicaController;
import org.mfsha.agent.standby.upkeep.HotStandbyTask;
import org.mfsha.agent.takeover.AbsentMountsTransfer;
import org.mfsha.node.workers.Workers;

/**
 * Lists all tasks of the daemon. <b>They start from top to bottom, and stop from bottom to top.</b> A new task is one
 * row here; {@link TaskTable} describes the kinds of rows. The tasks that run only while this node serves are in
 * {@code ActiveMaster.tasks}.
 */
final class AgentTasks {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);
    private static final Duration PING_INTERVAL = Duration.ofMillis(250);
    private static final Duration VIRTUAL_IP_POLL_INTERVAL = Duration.ofMillis(200);

    private AgentTasks() {}

    /** Returns the tasks of an agent, without starting them. */
    static TaskTable of(Agent agent) {
        Cluster cluster = agent.cluster;
        CountDownLatch failed = cluster.failed();
        ReadinessMonitor readiness = agent.readiness;
        ScheduledExecutorService timer = agent.timer;
        var table = new TaskTable(failed);

        table.atStop("instance-lock", agent.lock::close);
        table.atStop("network", cluster.network()::close);

        // The metadata. A vote without its log position could elect a leader that lacks this node's entries.
        agent.node.candidate().ifPresent(candidate -> {
            table.atStop("stop-hooks", candidate.hooks::close); // They run when the virtual IP is gone.
            table.atStop("virtual-ip", candidate.virtualIp::close);
            table.atStart("load-last-served", candidate.lastServed::load);
            table.periodic("last-served", LastServedFile.INTERVAL, candidate.lastServed::save);
            table.atStart("clean-verifications", candidate.verifier::deleteStaleWorkDirs);
            table.atStart("first-charts", candidate.charts::update); // The first standby may take over at once.
            table.service("outdated-files", candidate.outdatedFiles::start, candidate.outdatedFiles::close);
            addReplica(table, candidate.replica);
            table.service("verify", candidate.verifyService::start, candidate.verifyService::close);
            table.service("archive", candidate.archiveService::start, candidate.archiveService::close);
        });

        // The election.
        table.service("requests", agent.requests::start, agent.requests::close);
        table.service("in-sync-writer", agent::startInSyncWriter, agent.inSyncWriter::stop);
        table.service("core", agent.core::start, agent.core::stop);
        table.atStart("join-election", agent::joinElection);

        // The checks and the upkeep.
        table.thread("config-version", INHERITED, readiness::persistConfigVersion);
        table.thread("leader-probe", INHERITED, readiness::probeLeader);
        agent.node
                .candidate()
                .ifPresentOrElse(
                        candidate -> {
                            table.atStart("hooks", candidate.hooks::start);
                            table.atStart("suspect-copies", () -> candidate.copies.start(failed));
                            table.thread("takeover-check", INHERITED, candidate::checkTakeover);
                            table.thread("charts", NORMAL, () -> candidate.charts.run(failed));
                            table.thread("metaloggers", NORMAL, () -> candidate.metaloggers.run(failed));
                            table.thread("config-fetch", INHERITED, () -> readiness.fetchConfig(candidate.configSync));
                            table.thread("config-check", INHERITED, () -> readiness.checkConfig(candidate.configSync));
                            table.thread("chunkserver-probe", INHERITED, readiness::probeChunkservers);
                            table.thread("path-probe", INHERITED, readiness::probeClientPaths);
                            table.thread("virtual-ip-monitor", INHERITED, candidate::monitorVirtualIp);
                        },
                        () -> table.thread("config-fetch", INHERITED, readiness::fetchSettings));
        table.thread("start-check", NORMAL, () -> agent.nextStart.run(failed));
        table.thread("lost-host-reset", INHERITED, agent::resetLostHosts);
        table.thread("local-mounts", NORMAL, () -> agent.localMounts.run(failed));
        table.thread("share-problems", INHERITED, readiness::shareProblems);

        // The timer.
        table.atStop("timer", timer::shutdownNow);
        table.timed("heartbeats", timer, HEARTBEAT_INTERVAL, agent.heartbeats::send);
        table.timed("trim-heap", timer, SECOND, () -> Workers.runOptional(agent.heapTrimmer::collectIfNeeded));
        if (cluster.network().listenAddresses().size() > 1) {
            table.timed("ping-links", timer, PING_INTERVAL, cluster.network()::ping);
        }
        if (cluster.members().cluster().isExternal()) {
            agent.node
                    .candidate()
                    .ifPresent(candidate ->
                            table.timed("poll-virtual-ip", timer, VIRTUAL_IP_POLL_INTERVAL, candidate::pollVirtualIp));
        }

        // The operator and systemd.
        table.service("control-socket", agent::openControlSocket, agent::closeControlSocket);
        table.service("http", agent.web::start, agent.web::close);
        table.atStop("leadership", agent::endLeadership); // The rows above still run meanwhile.
        table.atStop("readiness-checks", readiness::close);
        table.service("systemd", agent.systemd::markStarted, agent.systemd::notifyStopping);
        table.thread(
                "watchdog",
                INHERITED,
                () -> agent.systemd.keepAliveWhileDiskIsBlocked(
                        cluster.stepDown().disk(), failed));
        table.atStart("sighup", () -> SighupHandler.install(agent.operations::reloadOnSignal));
        return table;
    }

    /** Adds the rows of a replica. The first one returns when the local log position is known. */
    static void addReplica(TaskTable table, ReplicaController replica) {
        table.service("replica", replica::start, replica::close);
        table.periodic("metadata-format", SECOND, replica.formatCheck());
        table.periodic("self-test", SECOND, replica.selfTest());
        table.periodic("absent-mounts", AbsentMountsTransfer.INTERVAL, replica.absentMountsCopy());
        table.periodic("session-list", HotStandbyTask.INTERVAL, replica.sessionListPoll());
        table.periodic("real-sizes", HotStandbyTask.INTERVAL, replica.realSizeRefresh());
    }
}
