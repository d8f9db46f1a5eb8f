package org.mfsha.agent.serving.proxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.mfsha.agent.cluster.KnownChunkservers;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Workers;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.recovery.ChunkJobPolicy;
import org.mfsha.moosefs.recovery.ChunkJobPolicy.Decision;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Polls mfsmaster for its chunkservers and its counts of copies, from the end of registration until this node stops
 * serving. Resumes the chunk jobs when {@link ChunkJobPolicy} allows that, and reports missing and endangered chunks.
 * The jobs are paused at the takeover, and by the interposer whenever a chunkserver disconnects. Thread-safe.
 */
final class ChunkMonitor {
    private static final Logger LOG = System.getLogger(ChunkMonitor.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_NAMED = 2;

    private final VirtualIp virtualIp;
    private final Interposer interposer;
    private final KnownChunkservers known;
    private final ChunkJobPolicy policy;
    private final UnverifiedChunks unverified;
    private final Recovery.Reconfiguration enableJobs;

    /** The value of {@link Interposer#disconnections} with which the jobs were last resumed. */
    @GuardedBy("this")
    private OptionalLong reviewed = OptionalLong.empty();

    /** Stays in force while the replies cannot be decoded. */
    @GuardedBy("this")
    private Decision decision = Decision.RUN;

    private volatile List<Problem> problems = List.of();

    /** @param enableJobs writes the configuration in which the chunk jobs run, and makes mfsmaster reload it */
    ChunkMonitor(
            VirtualIp virtualIp,
            Interposer interposer,
            KnownChunkservers known,
            ChunkJobPolicy policy,
            UnverifiedChunks unverified,
            Recovery.Reconfiguration enableJobs) {
        this.virtualIp = virtualIp;
        this.interposer = interposer;
        this.known = known;
        this.policy = policy;
        this.unverified = unverified;
        this.enableJobs = enableJobs;
    }

    /** Polls once, and then periodically until the latch is released. */
    void start(CountDownLatch closed) {
        poll();
        Workers.startPeriodic("chunk-monitor", INTERVAL, closed, () -> {
            poll();
            return true; // A backoff would prolong the pause after a suspension of mfsmaster.
        });
    }

    private synchronized void poll() {
        long disconnections = interposer.disconnections(); // First, so that the sample covers all of them.
        boolean paused = !reviewed.equals(OptionalLong.of(disconnections));
        boolean mustPause = false;
        List<Problem> found = new ArrayList<>();
        try (MasterProbe master = virtualIp.probeMaster(REQUEST_TIMEOUT)) {
            ChunkserverList list = known.update(master);
            ChunkProgress chunks = master.chunkProgress();
            decision = policy.decide(list, chunks, BootClock.nanos());
            mustPause = decision != Decision.RUN && chunks.highestMissingGoal() > 1;
            endangered(list, chunks).ifPresent(found::add);
            waiting(list, chunks, paused ? decision : Decision.RUN).ifPresent(found::add);
            unverified.problem(chunks.missingChunks()).ifPresent(found::add);
        } catch (ProtocolException e) {
            found.add(ProblemId.TASK_FAILED.problem(
                    "could not decode mfsmaster's counts of chunk copies, so it may accept outdated ones: "
                            + e.getMessage()));
        } catch (IOException e) {
            // The health check reports an mfsmaster that does not reply.
            LOG.log(Level.DEBUG, () -> "could not ask mfsmaster about its chunks: " + e.getMessage());
            return;
        }
        try {
            if (paused && decision == Decision.RUN) {
                interposer.resumeChunkJobs(disconnections);
                enableJobs.apply();
                reviewed = OptionalLong.of(disconnections);
                LOG.log(Level.INFO, "chunk replication is enabled");
            } else if (!paused && mustPause && interposer.problem().isEmpty()) {
                interposer.resumeChunkJobs(-1); // A disk was lost without a disconnection. No count has this value.
                enableJobs.apply();
                reviewed = OptionalLong.empty();
            }
        } catch (IOException e) {
            found.add(ProblemId.TASK_FAILED.problem("could not enable chunk replication, retrying: " + e.getMessage()));
        }
        found.stream()
                .filter(problem -> problems.stream().noneMatch(old -> old.id() == problem.id()))
                .forEach(problem -> LOG.log(Level.WARNING, problem.message()));
        problems = List.copyOf(found);
    }

    private Optional<Problem> endangered(ChunkserverList list, ChunkProgress chunks) {
        List<String> addresses = list.servers().stream()
                .filter(ChunkserverList.Chunkserver::connected)
                .map(ChunkserverList.Chunkserver::address)
                .toList();
        int hosts = Set.copyOf(addresses).size();
        if (hosts > 1 && hosts < addresses.size() && !known.keepsCopiesApart()) {
            return Optional.of(ProblemId.CHUNKS_ENDANGERED.problem("a host with several chunkservers can have all"
                    + " copies of a chunk: set CHUNKS_UNIQUE_MODE = 1 in mfsmaster.cfg, and run `mfsha apply`"));
        }
        boolean someWait = chunks.highestMissingGoal() > 1 && !list.unusable().isEmpty();
        long count = chunks.endangeredChunks() + (someWait ? chunks.missingChunks() : 0);
        // A site with a single chunkserver has chosen to keep one copy, whatever its goals are.
        if (count == 0 || list.servers().size() < 2) {
            return Optional.empty();
        }
        return Optional.of(ProblemId.CHUNKS_ENDANGERED.problem(count
                + " chunks have at most one current copy: start any absent chunkserver, and stop no other one until"
                + " MooseFS has replicated them"));
    }

    private static Optional<Problem> waiting(ChunkserverList list, ChunkProgress chunks, Decision decision) {
        List<String> hosts = list.unusable().stream()
                .map(ChunkserverList.Chunkserver::address)
                .distinct()
                .toList();
        if (chunks.missingChunks() == 0 || hosts.isEmpty()) {
            return Optional.empty();
        }
        String named = hosts.size() > MAX_NAMED ? hosts.size() + " hosts" : String.join(" and ", hosts);
        String pause = switch (decision) {
            case RUN -> "";
            case PAUSE -> " Replication and deletion are paused for some minutes.";
            case PAUSE_WITHOUT_LIMIT -> " Replication and deletion are paused until then.";
        };
        return Optional.of(ProblemId.CHUNKS_MISSING.problem(chunks.missingChunks()
                + " chunks wait for the chunkservers on " + named + ": restore them and their disks." + pause
                + " If that is impossible, accept the loss with mfsfilerepair"));
    }

    /** Returns the problems that the latest poll has found. */
    List<Problem> problems() {
        return problems;
    }
}
