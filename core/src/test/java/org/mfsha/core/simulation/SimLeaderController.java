package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.StepDownPolicy;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.SimSettings.Fault;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/** Models the leader's side of an agent: starts mfsmaster, lets it serve, stops it, and salvages its log. */
final class SimLeaderController {
    private static final int MAX_TAKEOVER_ENTRIES = 3;
    private static final long HANG_TIMEOUT = 300 * SeededRandom.MILLI;

    /** The longest time that a simulated mfsmaster needs to download and load a replica. */
    private static final long LOAD_TIME = 600 * SeededRandom.MILLI;

    private final StepDownPolicy stepDown = new StepDownPolicy(new StepDownPolicy.Limits(HANG_TIMEOUT, HANG_TIMEOUT));
    private final Simulation world;
    private final SimNode node;
    private final SimRuntime runtime;
    private final SeededRandom random;
    private final SimMasterService service;

    /** The lineage that a starting mfsmaster will serve. */
    private Optional<Lineage> starting = Optional.empty();

    /** The lineage of an epoch bump, which is applied as soon as mfsmaster is listening. */
    private Optional<Lineage> pendingEpochBump = Optional.empty();

    /** The synchronous standbys of the serving mfsmaster. */
    private Optional<SynchronousStandbys> standbys = Optional.empty();

    private long servingSince;

    /** Tasks to run when mfsmaster has exited; empty unless it is stopping. */
    private Optional<List<Runnable>> afterStop = Optional.empty();

    SimLeaderController(Simulation world, SimNode node, SimRuntime runtime) {
        this.world = world;
        this.node = node;
        this.runtime = runtime;
        this.random = world.random();
        this.service = node.service();
    }

    /**
     * Handles a crash of the agent. Data written by an unfinished takeover stays, because the knowledge that it was
     * never served is lost.
     */
    void onAgentCrash() {
        starting = Optional.empty();
        if (afterStop.isPresent()) {
            afterStop = Optional.empty();
            service.stop();
        }
    }

    /**
     * Runs a task once mfsmaster is no longer stopping. The real agent likewise delays a message which announces that
     * it has stopped serving until that is true.
     */
    void onceStopped(Runnable work) {
        afterStop.ifPresentOrElse(waiting -> waiting.add(work), work);
    }

    /** Makes mfsmaster crash while its agent keeps running. */
    void crashMaster() {
        if (service.isListening()) {
            long epoch = service.epoch();
            service.stop();
            node.deliver(new Event.MasterLost(epoch, "injected fault"));
        }
    }

    /** Makes mfsmaster hang for the given duration, or until it is killed. */
    void hangMaster(long nanos) {
        if (service.isListening() && !service.isHung()) {
            int serial = service.serial();
            service.setHung(true);
            scheduleHangReport(serial, world.time().now());
            world.time().schedule(nanos, () -> {
                if (service.serial() == serial) {
                    endHang();
                }
            });
        }
    }

    private void scheduleHangReport(int serial, long since) {
        runtime.schedule(HANG_TIMEOUT, () -> {
            if (service.serial() == serial && service.isHung()) {
                reportHang(world.time().now() - since);
                scheduleHangReport(serial, since);
            }
        });
    }

    private void reportHang(long lasted) {
        boolean hasSuccessor = world.allNodes().stream()
                .anyMatch(other -> other != node
                        && other.isCandidate()
                        && other.isResponsive()
                        && other.runtime().isHot()
                        && world.network().isConnected(node.id(), other.id()));
        if (stepDown.onHang(lasted, LOAD_TIME, new StepDownPolicy.Successors(hasSuccessor, true, false), true)
                instanceof StepDownPolicy.Decision.Kill) {
            if (!hasSuccessor && lasted < LOAD_TIME) {
                throw new Violation(
                        node.id() + " gives up its master, although a reload takes longer than the hang so far");
            }
            node.deliver(new Event.MasterHangs(service.epoch(), "injected fault"));
        }
    }

    void endHang() {
        if (service.isHung()) {
            service.setHung(false);
            node.deliver(new Event.MasterResponsive(service.epoch()));
        }
    }

    void execute(Action action) {
        switch (action) {
            case Action.StartServing(Lineage lineage, long until, boolean _) -> start(lineage, until);
            case Action.ExtendLease(long until) -> {
                service.extend(
                        world.mutation().pauseCountsFromReply() ? node.countedFromNow(until) : until, node.clock());
                world.invariants().onServiceChanged(world.nodes());
            }
            case Action.ShortenLease(long epoch, long serial, long until) ->
                runtime.schedule(random.millis(0.1, 20), () -> {
                    if (!world.mutation().guardKeepsExtendedLease()) {
                        service.shorten(until, node.clock());
                    }
                    node.deliver(new Event.LeaseShortened(epoch, serial));
                });
            case Action.KillMaster(long epoch, String reason) -> kill(epoch, reason);
            case Action.Suspend _ -> {
                world.stats().count(ClusterEvent.SUSPENSION);
                service.suspend();
                runtime.reportStatus();
            }
            case Action.Resume(long until) -> {
                world.stats().count(ClusterEvent.RESUMPTION);
                service.resume(until, node.clock());
                world.invariants().onServiceChanged(world.nodes());
            }
            case Action.BumpEpoch(Lineage lineage) -> {
                world.stats().count(ClusterEvent.EPOCH_BUMP);
                pendingEpochBump = Optional.of(lineage);
                bumpEpochIfServing();
            }
            case Action.Drain(long epoch, var _) -> drain(epoch);
            case Action.FinalDrain(long epoch) -> drain(epoch);
            case Action.Undrain _ -> service.setDraining(false);
            case Action.AwaitAcks(long _, var request) -> {
                standbys.ifPresent(syncStandbys -> syncStandbys.onAgreed(request));
                acknowledgePending();
            }
            case Action.Salvage(long epoch) ->
                runtime.schedule(
                        random.millis(1, 30),
                        () -> node.deliver(new Event.Salvaged(
                                epoch,
                                runtime.replica().map(SimReplica::position).orElse(Position.NONE))));
            case Action.StopServing _ -> stop();
            default ->
                throw new IllegalArgumentException("action is not supported by the simulated runtime: " + action);
        }
    }

    private void kill(long epoch, String reason) {
        service.stop();
        Event exitEvent =
                starting.isPresent() ? new Event.MasterFailed(epoch, reason) : new Event.MasterLost(epoch, reason);
        starting.ifPresent(this::rollBack);
        runtime.schedule(random.millis(0.1, 20), () -> node.deliver(exitEvent));
    }

    // ---------------------------------------------------------------- synchronous replication

    /** Returns the first version that must not be acknowledged to clients yet. */
    long acknowledgeLimit() {
        return standbys.map(SynchronousStandbys::releaseLimit).orElse(Long.MAX_VALUE);
    }

    /** Returns whether there are synchronous standbys that a quorum has been informed of. */
    boolean isSynchronous() {
        return standbys.filter(syncStandbys -> !syncStandbys.synchronous().isEmpty())
                .isPresent();
    }

    /** Handles a standby's acknowledgement of all entries before a version. */
    void onStandbyAck(NodeId standby, int serial, long version) {
        if (node.isResponsive() && service.isListening() && service.serial() == serial) {
            standbys.ifPresent(syncStandbys -> syncStandbys.onAck(standby, version, servingTime()));
            acknowledgePending();
        }
    }

    /** Handles the exit of a standby's agent. */
    void onStandbyDisconnected(NodeId standby) {
        if (node.isResponsive() && service.isListening()) {
            standbys.ifPresent(syncStandbys -> syncStandbys.onDisconnected(standby));
        }
    }

    /** Like the agent, leaves the standbys alone while mfsmaster is stopped or hangs. */
    void checkStandbys() {
        if (!service.isReachable() || service.isHung() || standbys.isEmpty()) {
            return;
        }
        SynchronousStandbys current = standbys.get();
        Set<NodeId> responsive =
                select(other -> other.isResponsive() && world.network().isConnected(other.id(), node.id()));
        Set<NodeId> hot = select(
                other -> responsive.contains(other.id()) && other.runtime().isHot());
        current.setPeers(new SynchronousStandbys.Peers(responsive, hot, hot));
        long end = runtime.replica().orElseThrow().log().nextVersion();
        current.update(end, servingTime(), otherCandidates()).ifPresent(request -> {
            node.deliver(new Event.SyncStandbysChanged(service.epoch(), request));
            if (world.mutation().dropsSyncStandbyBeforeQuorum()) {
                current.onAgreed(request);
            }
        });
    }

    private long servingTime() {
        return world.time().now() - servingSince;
    }

    private Set<NodeId> select(Predicate<SimNode> condition) {
        return world.nodes().stream()
                .filter(other -> other != node && condition.test(other))
                .map(SimNode::id)
                .collect(Collectors.toSet());
    }

    private Set<NodeId> otherCandidates() {
        return node.members().candidates().stream()
                .filter(candidate -> !candidate.equals(node.id()))
                .collect(Collectors.toSet());
    }

    private void acknowledgePending() {
        if (service.acceptsRequests()) {
            world.election().acknowledgePending(node);
        }
    }

    // ---------------------------------------------------------------- takeover

    /** Returns the lineage that a starting mfsmaster will serve; empty if no takeover is in progress. */
    Optional<Lineage> starting() {
        return starting;
    }

    private void start(Lineage lineage, long until) {
        finishStop();
        // Since the election, the standby may have stopped being hot, or its replica may have been replaced.
        Optional<SimReplica> usableReplica =
                runtime.isHot() && runtime.hasDataFor(lineage) ? runtime.replica() : Optional.empty();
        boolean succeeds =
                usableReplica.isPresent() && !(world.isEnabled(Fault.MASTER_FAILS_TO_START) && random.chance(0.3));
        runtime.replication().stopFollowing();
        runtime.cancelFetch();
        pendingEpochBump = Optional.empty();
        usableReplica.ifPresent(data -> enterEpoch(data, lineage));
        world.invariants().onEpochStarted(lineage.epoch());
        int serial = service.start(lineage, until, node.clock());
        runtime.schedule(random.millis(5, 60), () -> {
            if (service.serial() != serial) {
                return;
            }
            if (succeeds) {
                serve(lineage);
            } else {
                failToServe(lineage, usableReplica.isPresent());
            }
        });
    }

    /** Persists the epoch and then the takeover entries. */
    private void enterEpoch(SimReplica data, Lineage lineage) {
        starting = Optional.of(lineage);
        data.setLineage(lineage);
        IntStream.range(0, random.between(0, MAX_TAKEOVER_ENTRIES))
                .forEach(_ -> data.log().append(world.newEntryId()));
        if (!world.mutation().leavesTakeoverEntriesUnsynced()) {
            data.fsync();
        }
        data.startLeaderLog(world.time().now());
    }

    private void serve(Lineage lineage) {
        starting = Optional.empty();
        service.listen();
        long timeout = world.settings().timing().detectionNanos();
        servingSince = world.time().now();
        standbys = Optional.of(new SynchronousStandbys(
                world.election().synchronousMode(),
                timeout,
                2 * timeout,
                runtime.replica().orElseThrow().log().nextVersion()));
        world.stats().count(ClusterEvent.TAKEOVER);
        lineage.last()
                .filter(record -> record.reason() == Reason.SWITCHOVER)
                .ifPresent(_ -> world.stats().count(ClusterEvent.SWITCHOVER));
        world.invariants().onServiceChanged(world.nodes());
        world.invariants().onServiceStarted(node);
        node.deliver(new Event.MasterListening(lineage.epoch()));
        world.wallClocks().onServiceStarted(node);
        bumpEpochIfServing();
    }

    private void failToServe(Lineage lineage, boolean hadUsableReplica) {
        world.stats().count(ClusterEvent.FAILED_START);
        if (hadUsableReplica) {
            world.stats().count(Fault.MASTER_FAILS_TO_START);
        }
        service.stop();
        rollBack(lineage);
        node.deliver(new Event.MasterFailed(lineage.epoch(), "injected fault"));
    }

    /** Removes the epoch and the takeover entries of a takeover that served no clients. */
    private void rollBack(Lineage lineage) {
        world.invariants().onEpochFailed(lineage.epoch());
        if (starting.isPresent()) {
            runtime.replica().ifPresent(data -> {
                data.log().truncate((int) lineage.firstVersionOf(lineage.epoch()) - 1);
                data.setLineage(lineage.beforeLatestLog());
            });
        }
        starting = Optional.empty();
    }

    // ---------------------------------------------------------------- serving and stopping

    /**
     * Applies a pending epoch bump if mfsmaster is listening. The real agent works sequentially: it finishes a takeover
     * first, and does not bump the epoch of an mfsmaster that is not serving.
     */
    private void bumpEpochIfServing() {
        if (!service.isListening()) {
            return;
        }
        pendingEpochBump.ifPresent(lineage -> {
            pendingEpochBump = Optional.empty();
            service.bumpEpoch(lineage.epoch());
            runtime.replica().ifPresent(data -> data.setLineage(lineage));
            runtime.reportStatus();
        });
    }

    private void drain(long epoch) {
        service.setDraining(true);
        int serial = service.serial();
        runtime.schedule(
                random.millis(1, 20),
                () -> node.deliver(
                        service.serial() == serial && service.isListening()
                                ? new Event.Drained(
                                        epoch, runtime.replica().orElseThrow().position())
                                : new Event.DrainFailed(epoch, "mfsmaster is no longer running")));
    }

    /** Stops mfsmaster, which takes a short random time. */
    private void stop() {
        if (afterStop.isEmpty()) {
            afterStop = Optional.of(new ArrayList<>());
            runtime.schedule(service.isRunning() ? random.millis(0, 30) : 0, this::finishStop);
        }
    }

    private void finishStop() {
        if (afterStop.isEmpty()) {
            return; // No stop is pending; a new takeover may have completed it early.
        }
        List<Runnable> waiting = afterStop.get();
        afterStop = Optional.empty();
        service.stop();
        starting.ifPresent(this::rollBack);
        runtime.replication().stopStandby(); // A deposed leader already follows its successor.
        runtime.reportStatus();
        waiting.forEach(Runnable::run);
    }
}
