package org.mfsha.agent.serving;

import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.cluster.status.TakeoverRecord;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.serving.proxy.Recovery;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * The parameters of a takeover, as determined by the election.
 *
 * @param lineage the lineage, whose last epoch is the one to serve in
 * @param leaseUntilNanos the expiry of the initial lease, on {@code CLOCK_BOOTTIME}
 * @param hasAllAcked whether this node is guaranteed to have every entry that was acknowledged to clients
 * @param startedAtMillis the start of the campaign, in Unix milliseconds
 * @param phases the timer, which already contains the phases of the election
 */
public record TakeoverRequest(
        Lineage lineage, long leaseUntilNanos, boolean hasAllAcked, long startedAtMillis, PhaseTimer phases) {
    /** The reason in the takeover history for an epoch that started with the adoption of an unmanaged mfsmaster. */
    private static final String ADOPTION = "adoption";

    /** Returns the epoch to serve in. */
    public long epoch() {
        return lineage.epoch();
    }

    /** Returns the name of the leader that wrote the previous log, or empty at the cluster's first start. */
    Optional<String> previousLeader() {
        return lineage.beforeLatestLog().last().map(epoch -> epoch.leader().name());
    }

    private EpochRecord.Reason reason() {
        return lineage.latestLogStart().orElseThrow().reason();
    }

    /** Returns the last known state of the previous leader, for the recovery. */
    Recovery.Predecessor predecessor(ClusterConfig cluster, KnownConnections known, MasterPorts ports) {
        boolean hostMayBeDown = reason() == EpochRecord.Reason.LEASE_LOST || reason() == EpochRecord.Reason.FORCED;
        String previous = previousLeader().orElse("");
        Set<String> lostHost = cluster.candidates().stream()
                .filter(node -> hostMayBeDown && node.name().equals(previous))
                .filter(node -> !node.equals(cluster.self()))
                .flatMap(node -> node.addresses().ipv4().stream())
                .map(InetAddress::getHostAddress)
                .collect(Collectors.toSet());
        return new Recovery.Predecessor(
                connectionsTo(known, ports.chunkservers()),
                connectionsTo(known, ports.clients()),
                lostHost,
                known.outage());
    }

    private static List<ClientConnection> connectionsTo(KnownConnections known, int port) {
        return known.all().stream()
                .filter(connection -> connection.port() == port)
                .toList();
    }

    /**
     * Returns the history record for this takeover after it has succeeded.
     *
     * @param adopted whether the takeover replaced an unmanaged mfsmaster
     */
    TakeoverRecord toRecord(boolean adopted, Instant listeningAt) {
        return new TakeoverRecord(
                epoch(),
                lineage.last().orElseThrow().leader().name(),
                previousLeader(),
                adopted ? ADOPTION : RecordJson.label(reason()),
                Instant.ofEpochMilli(startedAtMillis),
                Optional.of(listeningAt),
                phases.phases(),
                List.of(),
                0,
                adopted || hasAllAcked,
                Optional.empty());
    }
}
