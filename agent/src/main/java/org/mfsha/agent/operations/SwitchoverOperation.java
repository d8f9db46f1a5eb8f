package org.mfsha.agent.operations;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.agent.hooks.HookService;
import org.mfsha.agent.hooks.HookType;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.Event;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Risk;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Implements {@code mfsha switchover}, a planned change of leader. It is executed on the leader; other nodes forward
 * the request.
 *
 * <p>A switchover starts shortly before a whole second of the wall clock. Chunkservers reconnect exactly on whole
 * seconds (MASTER_RECONNECTION_DELAY = 1; main.c and masterconn.c, 3.0.117), so clients with data in flight wait for a
 * fraction of a second instead of up to one second.
 *
 * <p>The operator's hooks run first and can veto the switchover, except during an agent shutdown.
 */
public final class SwitchoverOperation implements RoutedOperation<Api.Switchover, Outcome> {
    private static final Logger LOG = System.getLogger(SwitchoverOperation.class.getName());
    private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(3);
    private static final long SECOND_MILLIS = 1_000;
    /** The time from the start of a switchover until the new mfsmaster listens on fast hosts, plus a margin. */
    private static final long MIN_LEAD_MILLIS = 350;

    /** The part of that time which precedes the campaign, and which the history therefore lacks, plus a margin. */
    private static final long DRAIN_MILLIS = 200;

    private static final int RECENT_TAKEOVERS = 3;

    private static final Duration OUTCOME_TIMEOUT = Duration.ofSeconds(10);
    /** Long enough for a successor with a slow disk to take over and report that in its next heartbeat. */
    private static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(20);

    /**
     * After a reload of changed exports, every mount registers again, and mfsmaster then refuses further reconnections
     * from its address for 1 s (iptosesid.c, 3.0.117 and 4.59.2). The append reservations could not be read meanwhile.
     */
    private static final Duration RELOAD_SETTLE_TIME = Duration.ofSeconds(2);

    private static final Duration RENEWAL_TIMEOUT = Duration.ofMillis(500);
    /** The leader serves meanwhile. Short enough for the timeouts of the command and of the systemd unit. */
    private static final Duration REPLAY_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);

    private final NodeId self;
    private final CoreClient core;
    private final Optional<HookService> hooks;
    private final TakeoverHistory history;
    private final Replay replay;
    private final AtomicBoolean failingBack = new AtomicBoolean();
    private final HealthTable health;
    private final Protection protection;

    /**
     * @param hooks the operator's hooks, which can veto a switchover; empty on a witness
     */
    public SwitchoverOperation(
            NodeId self,
            CoreClient core,
            Optional<HookService> hooks,
            TakeoverHistory history,
            Replay replay,
            HealthTable health,
            Protection protection) {
        this.self = self;
        this.core = core;
        this.hooks = hooks;
        this.history = history;
        this.replay = replay;
        this.health = health;
        this.protection = protection;
    }

    @Override
    public NodeId targetNode(Api.Switchover request) throws OperationException {
        target(request);
        return core.view().leader().orElse(self);
    }

    @Override
    public Outcome onUnreachable(NodeId node, String reason) throws OperationException {
        throw new OperationException(
                node + " did not respond (" + reason + "): check `mfsha status` for the current leader");
    }

    /** Performs the switchover. A dry run only reports what would happen. */
    @Override
    public Outcome run(Api.Switchover request, Caller caller) throws OperationException, InterruptedException {
        Optional<NodeId> target = target(request);
        if (request.dryRun()) {
            return Outcome.of(dryRun(target, request.force()));
        }
        Completed outcome = switchOver(target, request.force(), caller::progress);
        TakeoverRecord takeover = outcome.takeover();
        long millis = Duration.between(
                        takeover.startedAt(), takeover.listeningAt().orElseThrow())
                .toMillis();
        return Outcome.of(describe(takeover)
                + (caller.wantsProgress()
                        ? "; its mfsmaster was serving " + millis + " ms after the takeover started"
                        : "")
                + (outcome.lost().isEmpty() ? "" : "\nWARNING: " + Risk.describe(outcome.lost())));
    }

    /** A completed switchover, and the risks that it has caused, such as that no node can take over any more. */
    private record Completed(TakeoverRecord takeover, List<Risk> lost) {}

    private static String describe(TakeoverRecord takeover) {
        return takeover.leader() + " is the leader in epoch " + takeover.epoch();
    }

    private void refuseIfDegraded(String successor) throws OperationException {
        List<Problem> found = health.disadvantagesOf(successor, self.name());
        if (!found.isEmpty()) {
            throw new OperationException("switchover refused: " + successor + " is degraded: "
                    + found.getFirst().text() + ". `mfsha switchover --force` proceeds anyway");
        }
    }

    /** Attempts a switchover before this agent exits. Returns whether another node has become the leader. */
    public boolean switchOverBeforeShutdown() throws InterruptedException {
        try {
            awaitReplay(Optional.empty(), message -> LOG.log(Level.INFO, message));
        } catch (OperationException e) {
            LOG.log(Level.INFO, "shutting down without waiting for a successor''s replay: {0}", e.getMessage());
        }
        try {
            awaitSettledReload();
            long epoch = core.view().leaderEpoch();
            boolean elected = core.submit(new Event.SwitchoverRequested(Optional.empty()))
                            .accepted()
                    && core.await(
                            view -> view.leading().isEmpty() && view.leader().isPresent(), OUTCOME_TIMEOUT);
            if (elected) { // The successor fetches the append reservations from this agent before it serves.
                var _ = history.awaitServiceAfter(epoch, FETCH_TIMEOUT);
            }
            return elected;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (OperationException e) {
            return false;
        }
    }

    /**
     * Starts a switchover to a candidate with a higher priority in the background, unless the previous one is still
     * running. The outcome is logged. The switchover is refused if the target is degraded, or if no node could take
     * over from the target afterwards. Only the operator may accept that.
     *
     * @param precondition checked first, in the background
     * @param permit checked last, when nothing else can refuse the switchover
     */
    public void failBack(NodeId target, Precondition precondition, Precondition permit) {
        if (failingBack.compareAndSet(false, true)) {
            Workers.startVirtual("failback", () -> {
                try {
                    precondition.check();
                    refuseIfProtectionIsLost(target);
                    LOG.log(Level.INFO, "failback: switching over to {0}, which has a higher priority", target);
                    switchOver(Optional.of(target), false, _ -> {}, permit);
                } catch (OperationException e) {
                    LOG.log(Level.WARNING, "failback to {0} did not succeed: {1}", target, Failures.message(e));
                } finally {
                    failingBack.set(false);
                }
            });
        }
    }

    private void refuseIfProtectionIsLost(NodeId target) throws OperationException {
        List<Risk> lost = protection.lostBySwitchover(target.name());
        if (!lost.isEmpty()) {
            throw new OperationException("after a switchover to " + target + ", " + Risk.describe(lost)
                    + "; to switch over anyway, run `mfsha switchover`");
        }
    }

    /** Switches over to the best available standby, so that this node can enter maintenance mode. */
    String switchToAnyStandby(Consumer<String> progress) throws OperationException, InterruptedException {
        return describe(switchOver(Optional.empty(), false, progress).takeover());
    }

    /**
     * Returns the node to which the core would switch over. The core learns that a standby is ready only with its next
     * grants, so a refusal is final only after two further lease renewals.
     */
    private String successor(Optional<NodeId> target, String errorPrefix) throws OperationException {
        var dryRun = new Event.SwitchoverDryRun(target);
        for (int renewals = 0; renewals < 2 && !core.submit(dryRun).accepted(); renewals++) {
            Optional<Long> lease = core.view().leaseUntil();
            core.await(view -> lease.isEmpty() || !view.leaseUntil().equals(lease), RENEWAL_TIMEOUT);
        }
        return core.submitOrThrow(dryRun, errorPrefix);
    }

    private String dryRun(Optional<NodeId> target, boolean force) throws OperationException, InterruptedException {
        String successor = successor(target, "a switchover would be refused: ");
        if (!force) {
            refuseIfDegraded(successor);
        }
        runVetoHooks(target);
        return self + " would switch over to " + successor + " now" + protection.forecast(successor);
    }

    private Completed switchOver(Optional<NodeId> target, boolean force, Consumer<String> progress)
            throws OperationException, InterruptedException {
        return switchOver(target, force, progress, () -> {});
    }

    private Completed switchOver(Optional<NodeId> target, boolean force, Consumer<String> progress, Precondition permit)
            throws OperationException, InterruptedException {
        if (!force && target.isPresent()) {
            refuseIfDegraded(target.get().name());
        } else if (!force) {
            refuseIfDegraded(successor(target, "switchover refused: "));
        }
        runVetoHooks(target);
        String successor = awaitReplay(target, progress).name();
        awaitSettledReload();
        permit.check();
        List<Risk> lost = protection.lostBySwitchover(successor);
        boolean wasProtected = protection.isActive();
        progress.accept("starting within one second, timed to the chunkservers' reconnect interval");
        awaitStartTime(history.all());
        long epoch = core.view().leaderEpoch();
        String plan = core.submitOrThrow(new Event.SwitchoverRequested(target, true), "switchover refused: ");
        progress.accept(plan + ": clients wait while it receives the last changelog entries");
        awaitElection(epoch, plan, progress);
        long electedAt = System.nanoTime();
        TakeoverRecord takeover = awaitService(epoch, target);
        if (wasProtected) {
            protection.await(takeover, electedAt, progress);
        }
        return new Completed(takeover, lost);
    }

    /** Waits, while clients are still served, until the successor has replayed the current entries, and returns it. */
    private NodeId awaitReplay(Optional<NodeId> target, Consumer<String> progress)
            throws OperationException, InterruptedException {
        var successor = new NodeId(successor(target, "switchover refused: "));
        awaitReplay(successor, REPLAY_TIMEOUT, progress);
        return successor;
    }

    void awaitReplay(NodeId successor, Duration timeout, Consumer<String> progress)
            throws OperationException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            boolean reported = false;
            while (!replay.await(successor, core.view().localStatus().position().version(), REPLY_TIMEOUT)) {
                if (System.nanoTime() - deadline >= 0) {
                    throw new OperationException("switchover refused: " + successor
                            + " is still replaying the changelog. Try again when `mfsha status` shows no lag");
                }
                if (!reported) {
                    progress.accept("waiting for " + successor + " to replay the changelog; clients are still served");
                    reported = true;
                }
            }
        } catch (IOException e) {
            throw new OperationException("switchover refused: " + Failures.message(e));
        }
    }

    /**
     * Waits until the successor is serving. Its election is not enough: its mfsmaster can still fail to start, and
     * another node can win instead.
     */
    TakeoverRecord awaitService(long previousEpoch, Optional<NodeId> target)
            throws OperationException, InterruptedException {
        TakeoverRecord takeover = history.awaitServiceAfter(previousEpoch, SERVICE_TIMEOUT)
                .orElseThrow(() -> new OperationException("the switchover failed: " + self
                        + " has stopped serving, and no mfsmaster is serving " + SERVICE_TIMEOUT.toSeconds()
                        + " s later. See `mfsha status`"));
        if (takeover.leader().equals(self.name())
                || target.filter(wanted -> !wanted.name().equals(takeover.leader()))
                        .isPresent()) {
            throw new OperationException("the switchover failed: the successor did not take over, and "
                    + describe(takeover) + " instead. See the successor's log for the reason");
        }
        return takeover;
    }

    /**
     * Runs the hooks only if this node is serving and not paused. Otherwise they are skipped, and the core decides
     * whether a switchover is possible.
     */
    private void runVetoHooks(Optional<NodeId> target) throws OperationException, InterruptedException {
        Coordinator.View view = core.view();
        if (CoreClient.isServing(view) && view.pause().isEmpty()) {
            String name = target.map(NodeId::name).orElse("");
            runVetoHooks(hooks, HookType.BEFORE_SWITCHOVER, view.leaderEpoch(), name, "switchover refused: ");
        }
    }

    /**
     * Runs the operator's hooks, if any, and throws if one of them vetoes the operation.
     *
     * @param errorPrefix the prefix of the error message
     */
    static void runVetoHooks(Optional<HookService> hooks, HookType type, long epoch, String target, String errorPrefix)
            throws OperationException, InterruptedException {
        Optional<String> veto = hooks.isPresent() ? hooks.get().veto(type, epoch, target) : Optional.empty();
        if (veto.isPresent()) {
            throw new OperationException(errorPrefix + veto.get());
        }
    }

    /** Waits until a later epoch has a leader, or the switchover is aborted and this node is serving again. */
    private void awaitElection(long epoch, String plan, Consumer<String> progress) throws OperationException {
        core.await(view -> view.leading().isEmpty() || CoreClient.isServing(view), OUTCOME_TIMEOUT);
        if (core.view().leading().isEmpty()) {
            progress.accept(self + " has stopped serving; its successor is taking over");
        }
        boolean finished = core.await(
                view -> (view.leaderEpoch() > epoch && view.leader().isPresent()) || CoreClient.isServing(view),
                OUTCOME_TIMEOUT);
        Coordinator.View view = core.view();
        if (!finished) {
            throw new OperationException(plan + ", but there is no leader yet: check `mfsha status`");
        }
        if (view.leaderEpoch() == epoch) {
            throw new OperationException(
                    "the switchover was aborted, and " + self + " is still the leader: see its log for the reason");
        }
    }

    private void awaitSettledReload() throws OperationException, InterruptedException {
        Thread.sleep(RELOAD_SETTLE_TIME.minus(health.timeSinceReload()));
    }

    /** Sleeps until {@link #leadMillis} before the next whole second, which takes less than one second. */
    static void awaitStartTime(List<TakeoverRecord> takeovers) throws InterruptedException {
        Thread.sleep(Math.floorMod(-leadMillis(takeovers) - System.currentTimeMillis(), SECOND_MILLIS));
    }

    /**
     * Estimates how long a switchover needs until the new mfsmaster listens. An estimate that is too short costs the
     * clients a further second, so it follows the slowest recent takeover. One that took much longer had another cause.
     *
     * @param takeovers the history, oldest first
     */
    static long leadMillis(List<TakeoverRecord> takeovers) {
        return takeovers.reversed().stream()
                .limit(RECENT_TAKEOVERS)
                .flatMap(each -> each.listeningAt().map(at -> Duration.between(each.startedAt(), at)).stream())
                .mapToLong(duration -> DRAIN_MILLIS + duration.toMillis())
                .filter(millis -> millis < SECOND_MILLIS)
                .reduce(MIN_LEAD_MILLIS, Math::max);
    }

    private static Optional<NodeId> target(Api.Switchover request) throws OperationException {
        try {
            return request.target().filter(name -> !name.isEmpty()).map(NodeId::new);
        } catch (IllegalArgumentException e) {
            throw new OperationException(Failures.message(e));
        }
    }

    /** Queries a standby's replay. */
    public interface Replay {
        /** See {@link org.mfsha.agent.leader.ReplayBarrier#await}. */
        boolean await(NodeId standby, long version, Duration timeout) throws IOException, InterruptedException;
    }

    /** A further condition for a failback. */
    public interface Precondition {
        /** Fails with the reason why the failback must not start. */
        void check() throws OperationException, InterruptedException;
    }
}
