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
import org.mfsha.core.election.Decider;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.Ballot;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Report;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.Settings.Fault;
import org.mfsha.core.simulation.Tally.Deed;

/**
 * One host: stable storage, a clock, and an agent that may crash, freeze, or do either between two actions. Like the
 * production agent it does nothing more while its ballot is being written, and ends itself when that fails.
 */
final class SimNode {
    private static final int IDLE_TICKS_ALLOWED = 3;

    private final Simulation world;
    private final NodeId id;
    private final VirtualTime time;
    private final Dice dice;
    private final Service service;
    private final Shell shell;
    private final Disk disk = new Disk();
    private Clock clock;

    /** What the configuration file says, and what the agent that runs has read of it. */
    private Membership configured;

    private Membership members;

    private Optional<Decider> decider = Optional.empty();
    private final Deque<Arrival> inbox = new ArrayDeque<>();
    private final Deque<Action> pending = new ArrayDeque<>();
    private int incarnation;
    private boolean frozen;
    private int freezes;
    private boolean writing;
    private long writeNanos;
    private Optional<Ballot> inFlight = Optional.empty();
    private InSync heardInSync = InSync.UNKNOWN;
    private int wakes;
    private OptionalLong wakeAt = OptionalLong.empty();
    private int idleTicks;
    private long pauseAskedAt;
    private boolean powered;
    private long worksSince;

    /** On disk, beside the ballot. */
    private boolean maintained;

    /** Something that happened, and who waits for an answer. */
    private record Arrival(Event event, Consumer<Action.AnswerOperator> asker) {}

    private Consumer<Action.AnswerOperator> asker = _ -> {};

    SimNode(Simulation world, Membership members, Clock clock) {
        this.world = world;
        this.id = members.self();
        this.configured = members;
        this.members = members;
        this.time = world.time();
        this.dice = world.dice();
        this.clock = clock;
        this.service = new Service(
                time, world.settings().guardLatenessNanos(), world.tampering().guardSleeps());
        this.shell = new Shell(world, this);
    }

    // ---------------------------------------------------------------- what others may ask

    NodeId id() {
        return id;
    }

    boolean isCandidate() {
        return members.isCandidate();
    }

    Service service() {
        return service;
    }

    Shell shell() {
        return shell;
    }

    Clock clock() {
        return clock;
    }

    Ballot ballot() {
        return disk.ballot();
    }

    /** The epoch of its own, with a log of its own, that this node has just written down. */
    Optional<EpochRecord> beginsLog() {
        return ballot().accepted()
                .last()
                .filter(last -> last.leader().equals(id())
                        && last.epoch() == ballot().promised()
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
        return maintained;
    }

    /** Whether maintenance or its wall clock keeps it from taking over. */
    boolean isExcluded() {
        return maintained || world.wallClocks().excludes(this);
    }

    /** Takes it into maintenance, or out of it; false when it never leads anyway. */
    boolean maintain(boolean now) {
        if (maintained != now && isCandidate()) {
            maintained = now;
            shell.tell();
            return true;
        }
        return false;
    }

    int incarnation() {
        return incarnation;
    }

    boolean isUp() {
        return decider.isPresent();
    }

    boolean isResponsive() {
        return isUp() && !frozen;
    }

    /** Whether its agent has done its work without a break for so long. */
    boolean hasWorkedFor(long nanos) {
        return isResponsive() && !writing && time.now() - worksSince >= nanos;
    }

    /** Whether the machine has power and does not stand still, whatever its agent does. */
    boolean isHostAwake() {
        return powered && !service.isPaused();
    }

    Optional<Coordinator.View> view() {
        return decider.map(node -> node.view(localNow()));
    }

    long electionTimeoutNanos() {
        return decider.orElse(null) instanceof Coordinator node
                ? node.electionTimeoutNanos()
                : world.settings().timing().bidNanos();
    }

    /** From now on every write of the voter state takes this long. */
    void slowDownDisk(long nanos) {
        writeNanos = nanos;
    }

    private long localNow() {
        return clock.at(time.now());
    }

    // ---------------------------------------------------------------- faults

    /** An agent looks at its data before it takes part; until then it is as good as down. */
    void start() {
        incarnation++;
        if (!powered) {
            powered = true;
            world.election().powerOn(this);
        }
        // A new agent finds what an earlier one left behind, and ends it before anything else.
        service.stop();
        if (world.occurs(Fault.SLOW_START)) {
            world.tally().count(Fault.SLOW_START);
            int started = incarnation;
            world.time().in(dice.millis(1, 2000), () -> {
                if (!isUp() && incarnation == started) {
                    takePart();
                }
            });
        } else {
            takePart();
        }
    }

    private void takePart() {
        Ballot found = disk.found(world.tampering());
        members = configured;
        heardInSync = world.tampering().found(disk.inSync());
        decider = Optional.of(world.election().decider(members, found, heardInSync, localNow()));
        worksSince = time.now();
        world.story().tell(id, "starts with " + found);
        shell.started();
        world.election().takesPart(this);
        process();
    }

    void crashAgent(boolean guardActsAtOnce) {
        if (isUp()) {
            world.story().tell(id, "agent crashes");
            forget();
            if (guardActsAtOnce) {
                service.stop();
            }
        }
    }

    void crashHost(Clock clockAfterwards) {
        if (isUp()) {
            world.story().tell(id, "host crashes");
            forget();
            service.stop();
            clock = clockAfterwards;
            shell.powerCut();
            powered = false;
            world.election().powerOff(this);
        }
    }

    /** Everything on its disk is gone. */
    void wipe() {
        incarnation++; // Whoever was about to start here finds nothing any more.
        forgetBallot();
        shell.replication().wipe();
    }

    void forgetBallot() {
        disk.wipe();
    }

    private void forget() {
        decider = Optional.empty();
        wakeAt = OptionalLong.empty();
        inbox.clear();
        pending.clear();
        frozen = false;
        writing = false;
        // A write that was cut short leaves the old ballot or the new one.
        inFlight.filter(_ -> dice.chance(0.5)).ifPresent(disk::write);
        inFlight = Optional.empty();
        service.pause(false);
        freezes++;
        incarnation++;
        shell.crashed();
        if (world.election().synchronous() != SynchronousStandbys.Mode.OFF) {
            world.nodes().stream()
                    .filter(other -> other != this)
                    .forEach(other -> world.network()
                            .carry(id, other.id(), () -> other.shell().leading().gone(id)));
        }
    }

    /** The whole machine stands still; its dead-man's switch acts before anything else when it goes on. */
    boolean freezeHost(long nanos) {
        boolean possible = freeze(nanos);
        if (possible) {
            service.pause(true);
            world.watch().serviceChanged(world.nodes());
        }
        return possible;
    }

    boolean freeze(long nanos) {
        if (!isResponsive()) {
            return false;
        }
        world.story().tell(id, "freezes for " + nanos / Dice.MILLI + " ms");
        world.troubles().strike(id);
        frozen = true;
        int current = ++freezes;
        time.in(nanos, () -> {
            if (freezes == current) {
                thaw();
            }
        });
        return true;
    }

    void thaw() {
        if (frozen) {
            world.story().tell(id, "goes on");
            world.troubles().strike(id);
            frozen = false;
            service.pause(false);
            freezes++;
            worksSince = time.now();
            process();
        }
    }

    // ---------------------------------------------------------------- the agent's one thread

    void deliver(Event event) {
        deliver(new Arrival(event, _ -> {}));
    }

    /** Asks the agent; one that has ended, or ends before it answers, says nothing. */
    void ask(Event.Command command, Consumer<Action.AnswerOperator> whoAsks) {
        deliver(new Arrival(command, whoAsks));
    }

    private void deliver(Arrival arrival) {
        if (isUp()) {
            inbox.add(arrival);
            process();
        }
    }

    private void process() {
        while (isResponsive() && !writing) {
            if (!pending.isEmpty()) {
                if (interrupted()) {
                    return;
                }
                execute(pending.remove());
            } else if (!inbox.isEmpty()) {
                Arrival next = inbox.remove();
                asker = next.asker();
                handle(next.event());
            } else {
                bookWake();
                return;
            }
        }
    }

    private boolean interrupted() {
        if (world.occurs(Fault.CRASH_BETWEEN_ACTIONS)
                && dice.chance(pending.peek() instanceof Action.Persist ? 0.02 : 0.0005)) {
            world.tally().count(Fault.CRASH_BETWEEN_ACTIONS);
            world.chaos().crashAndRestart(this);
            return true;
        }
        if (world.occurs(Fault.PAUSE_BETWEEN_ACTIONS) && dice.chance(0.001)) {
            world.tally().count(Fault.PAUSE_BETWEEN_ACTIONS);
            freeze(dice.millis(1, 1500));
            return true;
        }
        return false;
    }

    private void handle(Event event) {
        Decider node = decider.orElseThrow();
        long now = localNow();
        if (event instanceof Event.Received(NodeId from, Message message)) {
            world.read(this, from, message);
        }
        if (event instanceof Event.PauseRequested) {
            pauseAskedAt = now;
        }
        List<Action> actions = node.handle(event, now);
        if (world.story().isWanted() && !(event instanceof Event.Tick && actions.isEmpty())) {
            world.story().tell(id, event + " -> " + actions);
        }
        world.watch().handled(this, event, actions);
        pending.addAll(actions);
        if (event instanceof Event.Received(NodeId _, Message.Renew _)) {
            remember(node.view(now).inSync());
        }
        noBusyLoop(event, actions, node, now);
    }

    /** The end of a pause, if it is one, as it would be if it were counted from now and not from when it was asked for. */
    long countedFromNow(long until) {
        boolean pause = until - localNow() > world.settings().timing().leaseNanos();
        return pause ? until + localNow() - pauseAskedAt : until;
    }

    private void noBusyLoop(Event event, List<Action> actions, Decider node, long now) {
        boolean idle = event instanceof Event.Tick
                && actions.isEmpty()
                && node.nextDeadline(now).orElse(Long.MAX_VALUE) <= now;
        idleTicks = idle ? idleTicks + 1 : 0;
        if (idleTicks > IDLE_TICKS_ALLOWED) {
            throw new Violation(
                    "busy loop: " + id() + " asks to be woken again at once and does nothing: " + view().orElseThrow());
        }
    }

    private void bookWake() {
        Decider node = decider.orElseThrow();
        long now = localNow();
        OptionalLong next = node.nextDeadline(now);
        if (next.equals(wakeAt)) {
            return;
        }
        wakeAt = next;
        int current = ++wakes;
        if (next.isPresent()) {
            long due = next.getAsLong();
            if (due > now + 1 && dice.chance(0.05)) {
                nothingIsDueBefore(node, due);
            }
            time.at(clock.reaches(due) + dice.millis(0, 1), () -> {
                if (wakes == current) {
                    wakeAt = OptionalLong.empty();
                    deliver(new Event.Tick());
                }
            });
        }
    }

    private void nothingIsDueBefore(Decider node, long due) {
        List<Action> early = world.election().fork(node).handle(new Event.Tick(), due - 1);
        if (!early.isEmpty()) {
            throw new Violation("missed wake-up: " + id() + " had " + early + " to do before its deadline");
        }
    }

    private void execute(Action action) {
        switch (action) {
            case Action.Send(NodeId to, Message message)
            when message.saysThatItStopped() && !world.tampering().handsBackTooEarly() ->
                shell.leading().onceStopped(() -> world.send(id, to, message));
            case Action.Send(NodeId to, Message message) -> world.send(id, to, message);
            case Action.Persist(Ballot written) -> persist(written);
            case Action.AnswerOperator answer -> {
                world.tally().count(answer.accepted() ? Deed.COMMAND_ACCEPTED : Deed.COMMAND_REFUSED);
                asker.accept(answer);
            }
            case Action.Note _ -> {}
            default -> shell.execute(action);
        }
    }

    // ---------------------------------------------------------------- stable storage

    private void persist(Ballot ballot) {
        if (ballot.accepted().last().filter(last -> last.leader().equals(id)).isPresent()) {
            shell.image().ifPresent(Image::secure);
        }
        if (world.tampering().answersBeforeItsBallotIsOnDisk()) {
            write(ballot, 50 * Dice.MILLI, () -> {});
            strikeSoon(ballot, this::crashAndForgetWhatIsInFlight);
        } else if (world.occurs(Fault.FAILING_DISK) && dice.chance(0.01)) {
            failToWrite(ballot);
        } else if (writeNanos > 0 || (world.occurs(Fault.SLOW_DISK) && dice.chance(0.3))) {
            world.tally().count(Fault.SLOW_DISK);
            world.troubles().strike(id);
            writing = true;
            long nanos = writeNanos > 0 ? writeNanos : dice.chance(0.1) ? dice.millis(500, 2500) : dice.millis(1, 800);
            write(ballot, nanos, () -> {
                writing = false;
                worksSince = time.now();
                world.troubles().strike(id);
                process();
            });
        } else {
            written(ballot);
        }
    }

    private void write(Ballot ballot, long nanos, Runnable then) {
        int current = incarnation;
        inFlight = Optional.of(ballot);
        time.in(nanos, () -> {
            if (incarnation == current) {
                inFlight = Optional.empty();
                written(ballot);
                then.run();
            }
        });
    }

    private void remember(InSync word) {
        if (!word.equals(heardInSync)) {
            heardInSync = word;
            int current = incarnation;
            time.in(NobodyFarBehindLeads.WRITTEN_WITHIN / 2, () -> {
                if (incarnation == current) {
                    disk.remember(word);
                }
            });
        }
    }

    private void written(Ballot ballot) {
        if (ballot.accepted().last().filter(last -> last.leader().equals(id)).isPresent()
                && !ballot.roster().equals(disk.ballot().roster())) {
            world.tally().count(Deed.MEMBERS_CHANGED);
        }
        disk.write(ballot);
        world.watch().persisted(this);
        if (world.tampering().wipedDiskKeepsItsName()) {
            strikeSoon(ballot, () -> world.administrator().loseDisk(this));
        }
    }

    private void crashAndForgetWhatIsInFlight() {
        inFlight = Optional.empty();
        crashAgent(true);
        world.chaos().restart(this, dice.millis(1, 30));
    }

    /** A safeguard was taken away: let what it guards against happen when it hurts, just after a promise. */
    private void strikeSoon(Ballot promise, Runnable fault) {
        boolean promised = promise.promised() > promise.accepted().epoch();
        if (world.isFaulty() && promised && dice.chance(0.3)) {
            time.in(dice.millis(0.1, 40), fault);
        }
    }

    /** Nobody knows whether the new ballot is there; the agent must not say a word more, and ends. */
    private void failToWrite(Ballot ballot) {
        world.tally().count(Fault.FAILING_DISK);
        world.story().tell(id, "cannot write its ballot");
        inFlight = Optional.of(ballot);
        world.troubles().strike(id);
        crashAgent(dice.chance(0.5));
        world.chaos().restart(this, dice.millis(100, 4000));
    }

    Report report() {
        return shell.report();
    }
}
