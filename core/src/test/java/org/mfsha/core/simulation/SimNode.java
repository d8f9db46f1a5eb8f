package org.mfsha.core.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.SimSettings.Fault;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Models one host: stable storage, a clock, and an agent that can crash or freeze, even between two actions. Like the
 * real agent, the simulated one blocks while its voter state is being written, and exits if the write fails.
 */
final class SimNode {
    private static final int IDLE_TICKS_ALLOWED = 3;

    private final Simulation world;
    private final NodeId id;
    private final VirtualTime time;
    private final SeededRandom random;
    private final SimMasterService service;
    private final SimRuntime runtime;
    private final Disk disk = new Disk();
    private final SimStateWriter writer;
    private Clock clock;

    /** The membership in the configuration file. {@link #members} is the one that the running agent read at startup. */
    private Membership configured;

    private Membership members;

    private Optional<ElectionStateMachine> stateMachine = Optional.empty();
    private final Deque<InboxEntry> inbox = new ArrayDeque<>();
    private final Deque<Action> pending = new ArrayDeque<>();
    private int incarnation;
    private boolean frozen;
    private int freezeGeneration;
    private int wakeGeneration;
    private OptionalLong wakeAt = OptionalLong.empty();
    private int idleTicks;
    private long pauseRequestedAt;
    private boolean powered;
    private long responsiveSince;

    /** Whether maintenance mode is on. Survives a crash, like the voter state. */
    private boolean inMaintenance;

    /** An event and the callback that receives its reply. */
    private record InboxEntry(Event event, Consumer<Action.CommandResult> replyHandler) {}

    private Consumer<Action.CommandResult> replyHandler = _ -> {};

    SimNode(Simulation world, Membership members, Clock clock) {
        this.world = world;
        this.id = members.self();
        this.configured = members;
        this.members = members;
        this.time = world.time();
        this.random = world.random();
        this.clock = clock;
        this.service = new SimMasterService(
                time, world.settings().guardLatenessNanos(), world.mutation().guardIgnoresLeaseExpiry());
        this.writer = new SimStateWriter(world, this, disk);
        this.runtime = new SimRuntime(world, this);
    }

    // ---------------------------------------------------------------- queries

    NodeId id() {
        return id;
    }

    boolean isCandidate() {
        return members.isCandidate();
    }

    /** Returns whether the node is a candidate or a remote standby. */
    boolean hasReplica() {
        return isCandidate() || members.remotes().contains(id);
    }

    SimMasterService service() {
        return service;
    }

    SimRuntime runtime() {
        return runtime;
    }

    Clock clock() {
        return clock;
    }

    VoterState voterState() {
        return disk.voterState();
    }

    /**
     * Returns the last accepted epoch if this node is its leader, has promised no later epoch, and the epoch starts a
     * new log.
     */
    Optional<EpochRecord> ownNewLogEpoch() {
        return voterState()
                .accepted()
                .last()
                .filter(last -> last.leader().equals(id())
                        && last.epoch() == voterState().promised()
                        && last.firstVersion() != EpochRecord.SAME_LOG);
    }

    Membership members() {
        return members;
    }

    /** Writes the configuration file; the agent reads it when it starts. */
    void configure(Membership changed) {
        configured = changed;
    }

    boolean isInMaintenance() {
        return inMaintenance;
    }

    /** Returns whether maintenance mode or a wrong wall clock prevents this node from taking over. */
    boolean isExcluded() {
        return inMaintenance || world.wallClocks().excludes(this);
    }

    /** Turns maintenance mode on or off. Returns false if the mode is unchanged or the node is a witness. */
    boolean setMaintenance(boolean enabled) {
        if (inMaintenance != enabled && isCandidate()) {
            inMaintenance = enabled;
            runtime.reportStatus();
            return true;
        }
        return false;
    }

    int incarnation() {
        return incarnation;
    }

    boolean isUp() {
        return stateMachine.isPresent();
    }

    boolean isResponsive() {
        return isUp() && !frozen;
    }

    /** Returns whether the agent has been running without a freeze or a blocking write for the given duration. */
    boolean isResponsiveFor(long nanos) {
        return isResponsive() && !writer.isWriting() && time.now() - responsiveSince >= nanos;
    }

    /** Returns whether the host has power and is not frozen, regardless of the state of its agent. */
    boolean isHostRunning() {
        return powered && !service.isHostFrozen();
    }

    Optional<Coordinator.View> view() {
        return stateMachine.map(node -> node.view(localNow()));
    }

    long electionTimeoutNanos() {
        return stateMachine.orElse(null) instanceof Coordinator node
                ? node.electionTimeoutNanos()
                : world.settings().timing().electionTimeoutNanos();
    }

    /** Sets the duration of all later writes of the voter state. */
    void slowDownDisk(long nanos) {
        writer.slowDown(nanos);
    }

    private long localNow() {
        return clock.at(time.now());
    }

    // ---------------------------------------------------------------- faults

    /** Starts the agent. It inspects its data before it processes events, and counts as down until then. */
    void start() {
        incarnation++;
        if (!powered) {
            powered = true;
            world.election().onPowerOn(this);
        }
        // A new agent first stops any mfsmaster that its predecessor left running.
        service.stop();
        if (world.isEnabled(Fault.SLOW_START)) {
            world.stats().count(Fault.SLOW_START);
            int started = incarnation;
            world.time().schedule(random.millis(1, 2000), () -> {
                if (!isUp() && incarnation == started) {
                    finishStartup();
                }
            });
        } else {
            finishStartup();
        }
    }

    private void finishStartup() {
        VoterState loaded = disk.load(world.mutation());
        members = configured;
        InSyncSet inSync = writer.loadInSync();
        stateMachine = Optional.of(world.election().createStateMachine(members, loaded, inSync, localNow()));
        responsiveSince = time.now();
        world.trace().log(id, "starts with " + loaded);
        runtime.onAgentStarted();
        writer.storeInSync();
        world.election().onAgentStarted(this);
        process();
    }

    void crashAgent(boolean guardStopsMasterImmediately) {
        if (isUp()) {
            world.trace().log(id, "agent crashes");
            terminateAgent();
            if (guardStopsMasterImmediately) {
                service.stop();
            }
        }
    }

    void crashHost(Clock clockAfterReboot) {
        if (isUp()) {
            world.trace().log(id, "host crashes");
            terminateAgent();
            service.stop();
            clock = clockAfterReboot;
            runtime.onPowerCut();
            powered = false;
            world.election().onPowerOff(this);
        }
    }

    /** Erases all data on the host's disk. */
    void wipe() {
        incarnation++; // Cancels any pending start.
        wipeVoterState();
        runtime.replication().wipe();
    }

    void wipeVoterState() {
        disk.wipe();
    }

    private void terminateAgent() {
        stateMachine = Optional.empty();
        wakeAt = OptionalLong.empty();
        inbox.clear();
        pending.clear();
        frozen = false;
        writer.interrupt();
        service.setHostFrozen(false);
        freezeGeneration++;
        incarnation++;
        runtime.onAgentCrash();
        if (world.election().synchronousMode() != SynchronousStandbys.Mode.OFF) {
            world.nodes().stream()
                    .filter(other -> other != this)
                    .forEach(other -> world.network()
                            .transmit(
                                    id,
                                    other.id(),
                                    () -> other.runtime().leaderController().onStandbyDisconnected(id)));
        }
    }

    /** Freezes the whole host. When the host resumes, its guard acts before anything else runs. */
    boolean freezeHost(long nanos) {
        boolean applied = freeze(nanos);
        if (applied) {
            service.setHostFrozen(true);
            world.invariants().onServiceChanged(world.nodes());
        }
        return applied;
    }

    boolean freeze(long nanos) {
        if (!isResponsive()) {
            return false;
        }
        world.trace().log(id, "freezes for " + nanos / SeededRandom.MILLI + " ms");
        world.faultHistory().recordFault(id);
        frozen = true;
        int current = ++freezeGeneration;
        time.schedule(nanos, () -> {
            if (freezeGeneration == current) {
                thaw();
            }
        });
        return true;
    }

    void thaw() {
        if (frozen) {
            world.trace().log(id, "resumes after a freeze");
            world.faultHistory().recordFault(id);
            frozen = false;
            service.setHostFrozen(false);
            freezeGeneration++;
            responsiveSince = time.now();
            process();
        }
    }

    // ---------------------------------------------------------------- event loop

    void deliver(Event event) {
        deliver(new InboxEntry(event, _ -> {}));
    }

    /** Submits a command to the agent. The callback is not called if the agent is down or exits before it replies. */
    void submit(Event.Command command, Consumer<Action.CommandResult> onReply) {
        deliver(new InboxEntry(command, onReply));
    }

    private void deliver(InboxEntry queued) {
        if (isUp()) {
            inbox.add(queued);
            process();
        }
    }

    /** Resumes the event loop after a blocking write of the voter state. */
    void onWriteCompleted() {
        responsiveSince = time.now();
        world.faultHistory().recordFault(id);
        process();
    }

    private void process() {
        while (isResponsive() && !writer.isWriting()) {
            if (!pending.isEmpty()) {
                if (injectFaultBetweenActions()) {
                    return;
                }
                execute(pending.remove());
            } else if (!inbox.isEmpty()) {
                InboxEntry next = inbox.remove();
                replyHandler = next.replyHandler();
                handle(next.event());
            } else {
                scheduleWakeUp();
                return;
            }
        }
    }

    private boolean injectFaultBetweenActions() {
        if (world.isEnabled(Fault.CRASH_BETWEEN_ACTIONS)
                && random.chance(pending.peek() instanceof Action.Persist ? 0.02 : 0.0005)) {
            world.stats().count(Fault.CRASH_BETWEEN_ACTIONS);
            world.faultInjector().crashAndRestart(this);
            return true;
        }
        if (world.isEnabled(Fault.FREEZE_BETWEEN_ACTIONS) && random.chance(0.001)) {
            world.stats().count(Fault.FREEZE_BETWEEN_ACTIONS);
            freeze(random.millis(1, 1500));
            return true;
        }
        return false;
    }

    private void handle(Event event) {
        ElectionStateMachine node = stateMachine.orElseThrow();
        long now = localNow();
        if (event instanceof Event.Received(NodeId from, Message message)) {
            world.onMessageProcessed(this, from, message);
        }
        if (event instanceof Event.PauseRequested) {
            pauseRequestedAt = now;
        }
        List<Action> actions = node.handle(event, now);
        if (world.trace().isEnabled() && !(event instanceof Event.Tick && actions.isEmpty())) {
            world.trace().log(id, event + " -> " + actions);
        }
        world.invariants().onEventHandled(this, event, actions);
        pending.addAll(actions);
        writer.persistInSync(node.view(now).inSync());
        checkNoBusyLoop(event, actions, node, now);
    }

    /**
     * If the deadline belongs to a pause, returns it as if the pause counted from now instead of from its request.
     * Returns other deadlines unchanged.
     */
    long countedFromNow(long until) {
        boolean pause = until - localNow() > world.settings().timing().leaseNanos();
        return pause ? until + localNow() - pauseRequestedAt : until;
    }

    private void checkNoBusyLoop(Event event, List<Action> actions, ElectionStateMachine node, long now) {
        boolean idle = event instanceof Event.Tick
                && actions.isEmpty()
                && node.nextDeadline(now).orElse(Long.MAX_VALUE) <= now;
        idleTicks = idle ? idleTicks + 1 : 0;
        if (idleTicks > IDLE_TICKS_ALLOWED) {
            throw new Violation("busy loop: " + id() + " repeatedly requests an immediate wake-up but takes no action: "
                    + view().orElseThrow());
        }
    }

    private void scheduleWakeUp() {
        ElectionStateMachine node = stateMachine.orElseThrow();
        long now = localNow();
        OptionalLong next = node.nextDeadline(now);
        if (next.equals(wakeAt)) {
            return;
        }
        wakeAt = next;
        int current = ++wakeGeneration;
        if (next.isPresent()) {
            long due = next.getAsLong();
            if (due > now + 1 && random.chance(0.05)) {
                checkNothingIsDueBefore(node, due);
            }
            time.scheduleAt(clock.toVirtualTime(due) + random.millis(0, 1), () -> {
                if (wakeGeneration == current) {
                    wakeAt = OptionalLong.empty();
                    deliver(new Event.Tick());
                }
            });
        }
    }

    private void checkNothingIsDueBefore(ElectionStateMachine node, long due) {
        List<Action> early = world.election().fork(node).handle(new Event.Tick(), due - 1);
        if (!early.isEmpty()) {
            throw new Violation("missed wake-up: " + id() + " had the actions " + early + " due before its deadline");
        }
    }

    private void execute(Action action) {
        switch (action) {
            case Action.Send(NodeId to, Message message)
            when message.announcesResignation() && !world.mutation().resignsBeforeMasterStops() ->
                runtime.leaderController().onceStopped(() -> world.send(id, to, message));
            case Action.Send(NodeId to, Message message) -> world.send(id, to, message);
            case Action.Persist(VoterState written, boolean fsyncLogFirst) -> writer.persist(written, fsyncLogFirst);
            case Action.CommandResult reply -> {
                world.stats().count(reply.accepted() ? ClusterEvent.COMMAND_ACCEPTED : ClusterEvent.COMMAND_REJECTED);
                replyHandler.accept(reply);
            }
            case Action.FailBack(NodeId target) ->
                runtime.schedule(
                        random.millis(0, 1_000), () -> deliver(new Event.SwitchoverRequested(Optional.of(target))));
            case Action.LogMessage _ -> {}
            default -> runtime.execute(action);
        }
    }

    ReplicaStatus replicaStatus() {
        return runtime.replicaStatus();
    }
}
