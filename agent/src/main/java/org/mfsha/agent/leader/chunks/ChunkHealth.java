package org.mfsha.agent.leader.chunks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.mfsha.moosefs.placement.ChunkCensus;
import org.mfsha.moosefs.placement.HostLoss;
import org.mfsha.moosefs.placement.HostLossJudge;
import org.mfsha.moosefs.placement.PlacementRules;
import org.mfsha.moosefs.placement.Replications;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.node.status.ChunkCounts;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.StorageHost;
import org.mfsha.node.status.UnavailablePeer;
import org.mfsha.node.status.UnavailablePeer.State;

/**
 * Turns successive samples of mfsmaster's state, and the answers of a {@link HostLossJudge}, into the counts and
 * problems of the status. Uses no clock and performs no I/O. Thread-safe.
 */
final class ChunkHealth {
    /** A chunkserver may restart within this time without a problem, unless chunks depend on it. */
    private static final long GRACE_NANOS = Duration.ofSeconds(15).toNanos();

    /** The description of one sample. Causes precede their consequences in the problems. */
    record Report(PeerCounts chunkservers, List<StorageHost> hosts, ChunkCounts chunks, List<Problem> problems) {}

    private record Absence(long sinceNanos, Instant since) {}

    private final UnaryOperator<String> hostName;

    @GuardedBy("this")
    private final HostLossJudge judge = new HostLossJudge();

    @GuardedBy("this")
    private Map<String, Absence> absences = Map.of();

    ChunkHealth(UnaryOperator<String> hostName) {
        this.hostName = hostName;
    }

    /** See {@link HostLossJudge#dueCensus}. */
    synchronized OptionalLong dueCensus(long nowNanos) {
        return judge.dueCensus(nowNanos);
    }

    /** See {@link HostLossJudge#onCensus}. */
    synchronized void onCensus(long number, ChunkCensus.Result result, long nowNanos) {
        judge.onCensus(number, result, nowNanos);
    }

    /** See {@link HostLossJudge#onCensusFailed}. */
    synchronized void onCensusFailed(long number, String cause, long nowNanos) {
        judge.onCensusFailed(number, cause, nowNanos);
    }

    /** Describes the next sample after the registration. The wall clock's time is only displayed. */
    synchronized Report update(Site sample, Replications replications, long nowNanos, Instant time) {
        List<Chunkserver> unusable = sample.list().unusable();
        Map<String, Absence> earlier = absences;
        absences = new HashMap<>();
        List<UnavailablePeer> peers = new ArrayList<>();
        boolean overdue = false;
        for (Chunkserver server : unusable) {
            Absence absence = earlier.getOrDefault(server.endpoint(), new Absence(nowNanos, time));
            absences.put(server.endpoint(), absence);
            State state = server.connected() ? State.NO_DISKS : server.maintenance() ? State.STOPPED : State.ABSENT;
            peers.add(new UnavailablePeer(
                    server.address(), server.address(), String.valueOf(server.port()), state, absence.since()));
            overdue |= state != State.STOPPED && nowNanos - absence.sinceNanos() >= GRACE_NANOS;
        }
        PeerCounts servers = PeerCounts.of(sample.list().servers().size() - peers.size(), peers, hostName);
        ChunkProgress chunks = sample.chunks();
        HostLossJudge.Judgement judgement = judge.judge(sample, replications, nowNanos);
        long endangered = judgement.endangered();

        List<Problem> problems = new ArrayList<>();
        List<String> hosts = servers.unavailable().stream()
                .map(UnavailablePeer::host)
                .distinct()
                .toList();
        if (overdue || (!hosts.isEmpty() && endangered + chunks.missingChunks() > 0)) {
            problems.add(disconnected(servers, hosts));
        }
        if (chunks.missingChunks() > 0) {
            problems.add(missing(chunks.missingChunks(), hosts));
        }
        if (endangered > 0) {
            problems.add(endangered(endangered, hosts));
        }
        judgement.hostLoss().obstacles().forEach(each -> misplaced(each).ifPresent(problems::add));
        overridden(new PlacementRules(sample).overriddenClasses()).ifPresent(problems::add);
        long byDesign = chunks.singleCopyChunks() + chunks.endangeredChunks() - endangered;
        var counts = new ChunkCounts(
                chunks.totalChunks(), chunks.missingChunks(), endangered, byDesign, Optional.of(judgement.hostLoss()));
        return new Report(servers, StorageHosts.of(sample.list(), hostName), counts, List.copyOf(problems));
    }

    private static Problem disconnected(PeerCounts servers, List<String> hosts) {
        List<UnavailablePeer> peers = servers.unavailable();
        String names = PeerCounts.firstOf(peers.stream().map(UnavailablePeer::name), servers.absent());
        boolean onlyDisks = peers.stream().allMatch(peer -> peer.state() == State.NO_DISKS);
        return ProblemId.CHUNKSERVERS_DISCONNECTED.problem(
                subject(hosts),
                (peers.size() == 1 ? "the chunkserver " + names + " is" : "the chunkservers " + names + " are")
                        + (onlyDisks ? " without a working disk" : " unavailable"),
                onlyDisks
                        ? "check the disks with `mfscli -SHD`; no action is needed while they are being scanned"
                        : "run `systemctl status 'moosefs-chunkserver*'` on " + named(hosts)
                                + ", and check the network."
                                + " If a chunkserver is retired, remove it with `mfscli -CRC/ADDRESS/PORT`");
    }

    private static Problem missing(long count, List<String> hosts) {
        if (hosts.isEmpty()) {
            return ProblemId.CHUNKS_MISSING.problem(
                    Problem.CLUSTER,
                    HostLoss.phrase(count, "has", "have") + " no valid copy, although all chunkservers are connected",
                    "list the files with `mfscli -SMF`. Restore them, or accept the loss with mfsfilerepair");
        }
        return ProblemId.CHUNKS_MISSING.problem(
                subject(hosts),
                HostLoss.phrase(count, "waits", "wait") + " for the chunkservers on " + named(hosts) + ", or "
                        + (count == 1 ? "is" : "are") + " lost",
                "restore them and their disks. If that is impossible, accept the loss with mfsfilerepair");
    }

    private static Problem endangered(long count, List<String> hosts) {
        return ProblemId.CHUNKS_ENDANGERED.problem(
                subject(hosts),
                HostLoss.phrase(count, "has", "have") + " at most one current copy",
                hosts.isEmpty()
                        ? "no action is needed while this number falls, but stop no chunkserver. If it stays for"
                                + " 15 minutes, check the disks and their free space with `mfscli -SHD`"
                        : "bring back the chunkservers on " + named(hosts)
                                + ", and stop no other one until this has ended");
    }

    /** Returns the problem for an obstacle that does not follow from the counts. */
    private Optional<Problem> misplaced(HostLoss.Obstacle obstacle) {
        ProblemId id = obstacle.kind() == HostLoss.Kind.NO_EVIDENCE
                ? ProblemId.PLACEMENT_UNKNOWN
                : ProblemId.CHUNKS_ENDANGERED;
        return obstacle.remedy()
                .map(remedy -> id.problem(
                        subject(obstacle.addresses().stream()
                                .map(hostName)
                                .distinct()
                                .toList()),
                        obstacle.reason(),
                        remedy));
    }

    private static Optional<Problem> overridden(List<String> classes) {
        return classes.isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemId.SEPARATION_OVERRIDDEN.problem(
                        Problem.CLUSTER,
                        "CHUNKS_UNIQUE_MODE cancels the separation of the storage class " + named(classes),
                        "append /[IP] or /[RACK] to the classes that have no separation. Then remove"
                                + " CHUNKS_UNIQUE_MODE from mfsmaster.cfg, and run `mfsha apply`"));
    }

    private static String subject(List<String> hosts) {
        return hosts.size() == 1 ? hosts.getFirst() : Problem.CLUSTER;
    }

    private static String named(List<String> names) {
        return PeerCounts.firstOf(names.stream(), names.size());
    }
}
