package org.mfsha.core.simulation;

import org.mfsha.core.history.Lineage;

/**
 * Models a host's serving mfsmaster and its guard. The guard fences mfsmaster at the last deadline it received,
 * independently of the agent. Both can run as long as the host has power.
 */
final class SimMasterService {
    private final VirtualTime time;
    private final long latenessNanos;
    private final boolean guardDisabled;
    private boolean running;
    private boolean listening;
    private boolean suspended;
    private boolean fenced;
    private boolean draining;
    private boolean hostFrozen;
    private boolean hung;
    private boolean virtualIpAssigned = true;
    private long deadline;
    private long epoch;
    private int serial;

    SimMasterService(VirtualTime time, long latenessNanos, boolean guardDisabled) {
        this.time = time;
        this.latenessNanos = latenessNanos;
        this.guardDisabled = guardDisabled;
    }

    /** Starts mfsmaster, which corresponds to opening the gate. Returns the serial number of this start. */
    int start(Lineage lineage, long leaseUntil, Clock clock) {
        running = true;
        listening = false;
        suspended = false;
        draining = false;
        fenced = true;
        hung = false;
        epoch = lineage.epoch();
        serial++;
        arm(leaseUntil, clock);
        return serial;
    }

    void listen() {
        listening = true;
    }

    /** Extends the deadline. Like the real guard, ignores a deadline that is earlier than the current one. */
    void extend(long leaseUntil, Clock clock) {
        if (leaseUntil >= deadline) {
            arm(leaseUntil, clock);
        }
    }

    /** Moves the deadline to an earlier time. */
    void shorten(long leaseUntil, Clock clock) {
        if (running && leaseUntil < deadline) {
            arm(leaseUntil, clock);
        }
    }

    private void arm(long leaseUntil, Clock clock) {
        deadline = leaseUntil;
        fenced = clock.at(time.now()) >= leaseUntil;
        int current = serial;
        time.scheduleAt(clock.toVirtualTime(leaseUntil) + latenessNanos, () -> {
            if (serial == current && deadline == leaseUntil && !guardDisabled) {
                fenced = true;
            }
        });
    }

    void suspend() {
        suspended = true;
    }

    void resume(long leaseUntil, Clock clock) {
        suspended = false;
        arm(leaseUntil, clock);
    }

    /** Freezes or unfreezes the whole host. */
    void setHostFrozen(boolean value) {
        hostFrozen = value;
    }

    boolean isHostFrozen() {
        return hostFrozen;
    }

    /**
     * Assigns or removes the virtual IP. Used only in external election; otherwise the guard manages the virtual IP.
     */
    void setVirtualIp(boolean assigned) {
        virtualIpAssigned = assigned;
    }

    boolean hasVirtualIp() {
        return virtualIpAssigned;
    }

    /** Starts or ends a hang, during which mfsmaster is running but does not reply. */
    void setHung(boolean value) {
        hung = value;
    }

    boolean isHung() {
        return running && hung;
    }

    void setDraining(boolean value) {
        draining = value;
    }

    void bumpEpoch(long newEpoch) {
        epoch = newEpoch;
    }

    void stop() {
        running = false;
        listening = false;
        draining = false;
        serial++;
    }

    /** Returns whether clients and metaloggers can reach mfsmaster at the virtual IP. */
    boolean isReachable() {
        return running && listening && virtualIpAssigned && !suspended && !fenced && !hostFrozen;
    }

    boolean acceptsRequests() {
        return isReachable() && !draining && !hung;
    }

    boolean isRunning() {
        return running;
    }

    boolean isListening() {
        return running && listening;
    }

    long epoch() {
        return epoch;
    }

    int serial() {
        return serial;
    }
}
