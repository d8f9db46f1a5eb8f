package org.mfsha.agent.leader.chunks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.leader.health.ProtectionWatch;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.leader.tasks.RetryUntilDone;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.placement.Replications;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.recovery.placeholders.PlaceholderPolicy;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.KnownChunkservers;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Polls mfsmaster for its chunkservers and its counts of copies, from the takeover until this node stops serving.
 * Passes each sample to the {@link Placeholders}. After the registration, it also enables the chunk jobs, and lets
 * {@link ChunkHealth} describe the sample. Thread-safe.
 */
final class ChunkMonitor implements LeaderTask {
    /** The time that mfsmaster has for each reply. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    private static final Logger LOG = System.getLogger(ChunkMonitor.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final MasterEndpoint endpoint;
    private final KnownChunkservers known;
    private final Placeholders placeholders;
    private final UnverifiedChunks unverified;
    private final MovingChunkservers moving;
    private final SiteReader sites;
    private final Interposer interposer;

    @GuardedBy("this")
    private boolean registered;

    @GuardedBy("this")
    private final ChunkJobStarter jobs;

    private final ChunkHealth health;

    /** Whether a poll has ever left all required placeholders registered. */
    private volatile boolean admitsClients;

    /** Whether placeholders were missing after the latest poll to which mfsmaster has replied. */
    private volatile boolean lacksPlaceholders;

    private volatile Optional<ChunkHealth.Report> report = Optional.empty();
    private volatile List<Problem> problems = List.of();

    /**
     * @param enableJobs writes the configuration in which the chunk jobs run, and makes mfsmaster reload it
     */
    ChunkMonitor(
            MasterEndpoint endpoint,
            KnownChunkservers known,
            Placeholders placeholders,
            UnverifiedChunks unverified,
            MovingChunkservers moving,
            SiteReader sites,
            Interposer interposer,
            ChunkHealth health,
            RetryUntilDone.Attempt enableJobs) {
        this.endpoint = endpoint;
        this.known = known;
        this.placeholders = placeholders;
        this.unverified = unverified;
        this.moving = moving;
        this.sites = sites;
        this.interposer = interposer;
        this.health = health;
        this.jobs = new ChunkJobStarter(enableJobs);
    }

    @Override
    public Duration begin() {
        return INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        Workers.runOptional(this::poll);
        return Optional.of(INTERVAL); // With a backoff, the placeholders could miss their keep-alives.
    }

    /**
     * Polls once, and returns whether clients may be admitted. The placeholders must precede them, because the end of a
     * write makes mfsmaster run the job for that chunk (chunks.c, chunk_unlock; 4.59.2).
     */
    boolean prepareForClients() {
        Workers.runOptional(this::poll);
        return admitsClients;
    }

    /** Returns a failure while placeholders are missing although mfsmaster replies. Does not block. */
    Optional<ProtectionWatch.Failure> failure() {
        return lacksPlaceholders
                ? Optional.of(new ProtectionWatch.Failure(
                        "the agent could not register the placeholder chunkservers", !admitsClients))
                : Optional.empty();
    }

    /** Records that nothing else delays the chunk jobs, and polls at once. */
    synchronized void onRegistered() {
        registered = true;
        poll();
    }

    private synchronized void poll() {
        placeholders.keepAlive();
        List<Problem> found = new ArrayList<>();
        try (MasterProbe master = endpoint.probeMaster(REQUEST_TIMEOUT)) {
            examine(master, found);
        } catch (ProtocolException e) {
            report = Optional.empty();
            found.add(unprotected(
                    "could not decode mfsmaster's counts of chunk copies: " + e.getMessage(),
                    "upgrade mfsha to a release that supports this MooseFS"));
        } catch (IOException e) {
            // The health check reports an mfsmaster that does not reply.
            LOG.log(Level.DEBUG, () -> "could not ask mfsmaster about its chunks: " + e.getMessage());
            report = Optional.empty();
            return;
        }
        lacksPlaceholders = !placeholders.isComplete();
        if (!lacksPlaceholders) {
            admitsClients = true;
        }
        if (registered && !lacksPlaceholders) {
            jobs.ensureStarted().ifPresent(found::add);
        }
        found.stream()
                .filter(problem -> problems.stream().noneMatch(old -> old.id() == problem.id()))
                .forEach(problem -> LOG.log(Level.WARNING, problem.message()));
        problems = List.copyOf(found);
    }

    @GuardedBy("this")
    private void examine(MasterProbe master, List<Problem> found) throws IOException {
        long endedReplications = interposer.endedReplications();
        // During the registration, a disconnected chunkserver is not known to be absent.
        ChunkserverList list = registered ? known.update(master) : master.chunkservers();
        Site site = sites.read(master, list, registered);
        var sample = new PlaceholderPolicy.Sample(site, registered);
        try {
            placeholders.update(master, sample).map(ChunkMonitor::interference).ifPresent(found::add);
        } catch (IOException e) {
            found.add(unprotected(
                    "could not update the placeholder chunkservers: " + Failures.message(e),
                    e instanceof ProtocolException // mfsmaster has replied, so the firewall is not the cause.
                            ? "correct that, or upgrade mfsha"
                            : "let the firewall accept all traffic on the loopback interface"));
        }
        moving.problem(list, BootClock.nanos()).ifPresent(found::add);
        if (registered) {
            ChunkHealth.Report latest = health.update(
                    site,
                    new Replications(endedReplications, interposer.replications()),
                    BootClock.nanos(),
                    Instant.now().truncatedTo(ChronoUnit.SECONDS));
            report = Optional.of(latest);
            found.addAll(latest.problems());
            if (moving.explainsAbsences(list, BootClock.nanos())) {
                found.removeIf(problem -> problem.id() == ProblemId.CHUNKSERVERS_DISCONNECTED);
            }
            unverified.problem(site.chunks().missingChunks()).ifPresent(explained -> {
                if (list.unusable().isEmpty()) {
                    found.removeIf(problem -> problem.id() == ProblemId.CHUNKS_MISSING);
                }
                found.add(explained);
            });
        }
    }

    private static Problem interference(PlaceholderPolicy.Interference kind) {
        return switch (kind) {
            case MARKED_DISK ->
                ProblemId.PLACEHOLDERS_INTERFERE.problem(
                        Problem.CLUSTER,
                        "MooseFS may not empty a marked disk until all chunkservers are connected and all"
                                + " chunks have their copies",
                        "start any absent chunkserver, or remove it from MooseFS's list");
            case UNREACHABLE_GOAL ->
                ProblemId.PLACEHOLDERS_INTERFERE.problem(
                        Problem.CLUSTER,
                        "a goal exceeds the number of chunkservers, which can stop repairs and delay shared writes",
                        "start any absent chunkserver, or lower that goal");
        };
    }

    private static Problem unprotected(String cause, String remedy) {
        return ProblemId.PLACEHOLDERS_MISSING.local(
                "mfsmaster may accept outdated copies while a chunkserver is absent",
                "the agent " + cause,
                remedy + "; until then, stop no chunkserver");
    }

    /** Returns the description of the chunks; empty during the registration, and if the latest poll has failed. */
    Optional<ChunkHealth.Report> report() {
        return report;
    }

    /** Returns the problems that the latest poll has found. */
    @Override
    public List<Problem> problems() {
        return problems;
    }
}
