package org.mfsha.core.simulation;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.simulation.SimSettings.Fault;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Models how the agent of a {@link SimNode} writes its voter state and in-sync set to the {@link Disk}, including slow,
 * failed and interrupted writes.
 */
final class SimStateWriter {
    private final Simulation world;
    private final SimNode node;
    private final NodeId id;
    private final VirtualTime time;
    private final SeededRandom random;
    private final Disk disk;
    private boolean writing;
    private boolean storingInSync;
    private long writeNanos;
    private Optional<VoterState> inFlight = Optional.empty();
    private InSyncSet receivedInSync = InSyncSet.UNKNOWN;

    SimStateWriter(Simulation world, SimNode node, Disk disk) {
        this.world = world;
        this.node = node;
        this.id = node.id();
        this.time = world.time();
        this.random = world.random();
        this.disk = disk;
    }

    /** Returns whether the agent is blocked in a write of its voter state. */
    boolean isWriting() {
        return writing;
    }

    /** Sets the duration of all later writes of the voter state. */
    void slowDown(long nanos) {
        writeNanos = nanos;
    }

    /** Reads the in-sync set when the agent starts. */
    InSyncSet loadInSync() {
        if (world.isEnabled(Fault.LOST_IN_SYNC_SET) && random.chance(0.5)) {
            world.stats().count(Fault.LOST_IN_SYNC_SET);
            disk.writeInSync(InSyncSet.UNKNOWN);
            world.network().dropPacketsTo(id); // The transport rejects datagrams for an earlier incarnation.
        }
        receivedInSync = world.mutation().loadInSync(disk.inSync());
        return receivedInSync;
    }

    /** Interrupts the write in progress, if any, when the agent exits. */
    void interrupt() {
        writing = false;
        storingInSync = false;
        // An interrupted write leaves either the old or the new voter state.
        if (inFlight.isPresent() && random.chance(0.5)) {
            disk.write(inFlight.get());
        }
        inFlight = Optional.empty();
    }

    /** Writes the voter state. The agent must not continue while {@link #isWriting} is true. */
    void persist(VoterState voterState, boolean fsyncLogFirst) {
        if (fsyncLogFirst) {
            node.runtime().replica().ifPresent(SimReplica::fsync);
        }
        if (world.mutation().repliesBeforePersisting()) {
            write(voterState, 50 * SeededRandom.MILLI, () -> {});
            injectFaultAfterPromise(voterState, this::crashAndLosePendingWrite);
        } else if (world.isEnabled(Fault.FAILING_DISK) && random.chance(0.01)) {
            failToWrite(voterState);
        } else if (writeNanos > 0 || (world.isEnabled(Fault.SLOW_DISK) && random.chance(0.3))) {
            world.stats().count(Fault.SLOW_DISK);
            world.faultHistory().recordFault(id);
            writing = true;
            long nanos =
                    writeNanos > 0 ? writeNanos : random.chance(0.1) ? random.millis(500, 2500) : random.millis(1, 800);
            write(voterState, nanos, () -> {
                writing = false;
                node.onWriteCompleted();
            });
        } else {
            completeWrite(voterState);
        }
    }

    private void write(VoterState voterState, long nanos, Runnable then) {
        int current = node.incarnation();
        inFlight = Optional.of(voterState);
        time.schedule(nanos, () -> {
            if (node.incarnation() == current) {
                inFlight = Optional.empty();
                completeWrite(voterState);
                then.run();
            }
        });
    }

    /** Writes the in-sync set in the background if it has changed. */
    void persistInSync(InSyncSet inSync) {
        if (!inSync.equals(receivedInSync)) {
            boolean isLeaderAlone = receivedInSync.hasSynchronousStandby() && !inSync.hasSynchronousStandby();
            if (isLeaderAlone && world.mutation().crashesAfterLeaderIsAlone() && !node.isCandidate()) {
                time.schedule(random.millis(100, 400), this::crashWithLeader);
            }
            receivedInSync = inSync;
            storeInSync();
        }
    }

    /** Writes the latest in-sync set in the background, and reports it to the core. One write runs at a time. */
    void storeInSync() {
        InSyncSet inSync = receivedInSync;
        if (world.mutation().confirmsInSyncSetBeforeStoring()) {
            node.runtime().schedule(0, () -> node.deliver(new Event.InSyncStored(inSync)));
        }
        if (storingInSync) {
            return;
        }
        storingInSync = true;
        // An asynchronous set is on the disk within the time that NoStaleLeader allows.
        boolean slow = inSync.synchronous() && world.isEnabled(Fault.SLOW_DISK) && random.chance(0.3);
        node.runtime().schedule(slow ? random.millis(1, 5_000) : NoStaleLeader.MAX_PERSIST_DELAY / 2, () -> {
            storingInSync = false;
            disk.writeInSync(inSync);
            if (!inSync.equals(receivedInSync)) {
                storeInSync();
            }
            node.deliver(new Event.InSyncStored(inSync));
        });
    }

    private void completeWrite(VoterState voterState) {
        if (voterState
                        .accepted()
                        .last()
                        .filter(last -> last.leader().equals(id))
                        .isPresent()
                && !voterState.memberSet().equals(disk.voterState().memberSet())) {
            world.stats().count(ClusterEvent.MEMBERSHIP_CHANGED);
        }
        disk.write(voterState);
        world.invariants().onVoterStatePersisted(node);
        if (world.mutation().wipedNodeKeepsName()) {
            injectFaultAfterPromise(voterState, () -> world.operator().loseDisk(node));
        }
    }

    private void crashWithLeader() {
        if (!world.isInFaultPhase()) {
            return;
        }
        world.leader().ifPresent(leader -> {
            world.faultInjector().crashHost(leader);
            world.faultInjector().restart(leader, random.millis(4_000, 8_000));
            world.faultInjector().crashAndRestart(node);
        });
    }

    private void crashAndLosePendingWrite() {
        inFlight = Optional.empty();
        node.crashAgent(true);
        world.faultInjector().restart(node, random.millis(1, 30));
    }

    /**
     * Randomly injects a fault shortly after a promise, when the safeguard that a mutation has removed is needed most.
     */
    private void injectFaultAfterPromise(VoterState promise, Runnable fault) {
        boolean promised = promise.promised() > promise.accepted().epoch();
        if (world.isInFaultPhase() && promised && random.chance(0.3)) {
            time.schedule(random.millis(0.1, 40), fault);
        }
    }

    /**
     * Simulates a failed write of the voter state. Either state may now be on disk, so the agent exits without sending
     * any further message.
     */
    private void failToWrite(VoterState voterState) {
        world.stats().count(Fault.FAILING_DISK);
        world.trace().log(id, "could not write its voter state");
        inFlight = Optional.of(voterState);
        world.faultHistory().recordFault(id);
        node.crashAgent(random.chance(0.5));
        world.faultInjector().restart(node, random.millis(100, 4000));
    }
}
