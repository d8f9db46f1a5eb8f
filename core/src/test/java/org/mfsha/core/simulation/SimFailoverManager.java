package org.mfsha.core.simulation;

import java.util.function.BooleanSupplier;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Models the external failover manager of one host: keepalived (VRRP) or ucarp (CARP). It assigns the virtual IP to its
 * host when it receives no advertisement of higher priority. It uses no quorum and interacts with mfsha only through
 * hooks.
 */
final class SimFailoverManager {
    /** The states of a failover manager. */
    enum State {
        /** Not running. */
        OFF,
        BACKUP,
        MASTER,
        /** The host has failed its health check. */
        FAULT,
        /** Temporarily out of the election, so that another host can take the virtual IP. */
        HOLDING
    }

    private static final long RETRY_INTERVAL = 10 * SeededRandom.MILLI;

    private final Simulation world;
    private final SimNode host;
    private final FailoverManagerGroup managers;
    private final FailoverManagerProfile profile;
    private final int rank;
    private final FailoverManagerHooks hooks;
    private State state = State.OFF;
    private int incarnation;
    private int timerGeneration;
    private int checkGeneration;
    private int contraryResults;

    /**
     * Creates the failover manager of a host.
     *
     * @param rank the position in the priority order; 0 is the highest priority
     */
    SimFailoverManager(Simulation world, SimNode host, FailoverManagerGroup managers, int rank) {
        this.world = world;
        this.host = host;
        this.managers = managers;
        this.profile = managers.profile();
        this.rank = rank;
        this.hooks = new FailoverManagerHooks(world, host, profile.tracksHealth());
    }

    SimNode host() {
        return host;
    }

    int rank() {
        return rank;
    }

    State state() {
        return state;
    }

    // ---------------------------------------------------------------- start and stop

    void start() {
        incarnation++;
        contraryResults = 0;
        setVirtualIp(false); // At startup, both programs remove a virtual IP left by a previous process.
        becomeBackup();
        if (profile.tracksHealth()) {
            scheduleHealthCheck(incarnation, ++checkGeneration);
        }
    }

    /** Kills the failover manager, leaving the virtual IP in place. Returns false if it was not running. */
    boolean crash() {
        boolean wasRunning = state != State.OFF;
        enter(State.OFF);
        incarnation++;
        return wasRunning;
    }

    void powerOff() {
        crash();
        host.service().setVirtualIp(false);
    }

    // ---------------------------------------------------------------- election

    private void becomeBackup() {
        hooks.demote();
        if (profile.tracksHealth()) {
            enter(State.BACKUP);
            resetMasterDownTimer();
        } else {
            enter(State.HOLDING);
            awaitHealthy();
        }
    }

    /**
     * Waits until the health check passes. ucarp waits for its down script, which should block until the host is
     * healthy; the packaged script does not do so yet.
     */
    private void awaitHealthy() {
        int current = timerGeneration;
        hooks.check(healthy -> {
            if (timerGeneration == current && healthy) {
                enter(State.BACKUP);
                resetMasterDownTimer();
            } else if (timerGeneration == current) {
                setTimer(profile.checkNanos(), this::awaitHealthy);
            }
        });
    }

    private void resetMasterDownTimer() {
        setTimer(profile.masterDownNanos(rank), this::becomeMaster);
    }

    private void becomeMaster() {
        enter(State.MASTER);
        setVirtualIp(true);
        advertise();
        int current = ++checkGeneration;
        int startIncarnation = incarnation;
        hooks.promote(serves -> {
            if (!profile.tracksHealth() && isCurrent(startIncarnation, current) && state == State.MASTER) {
                if (serves) {
                    scheduleHealthCheck(startIncarnation, current);
                } else {
                    stepDown();
                }
            }
        });
        if (profile.tracksHealth()) {
            scheduleHealthCheck(startIncarnation, current);
        }
    }

    private void advertise() {
        managers.broadcast(this, false);
        setTimer(profile.advertNanos(), this::advertise);
    }

    /** Handles an advertisement or a resignation from another failover manager. */
    void onAdvertisement(int senderRank, boolean resigned) {
        if (!host.isHostRunning()) {
            return;
        }
        boolean higherPriority = senderRank < rank;
        if (state == State.MASTER && higherPriority && !resigned) {
            setVirtualIp(false);
            becomeBackup();
        } else if (state == State.BACKUP && resigned) {
            setTimer(profile.skewNanos(rank), this::becomeMaster);
        } else if (state == State.BACKUP && (higherPriority || !profile.preempts())) {
            resetMasterDownTimer();
        }
    }

    /**
     * Releases the virtual IP so that another host can take it. Returns false if this failover manager is not the
     * master.
     */
    boolean stepDown() {
        if (state != State.MASTER) {
            return false;
        }
        if (profile.tracksHealth()) {
            managers.broadcast(this, true);
        }
        setVirtualIp(false);
        enter(State.HOLDING);
        setTimer(profile.holdNanos(), this::becomeBackup);
        return true;
    }

    // ---------------------------------------------------------------- health checks

    private boolean isCurrent(int startIncarnation, int current) {
        return incarnation == startIncarnation && checkGeneration == current;
    }

    private void scheduleHealthCheck(int startIncarnation, int current) {
        scheduleIfValid(
                () -> isCurrent(startIncarnation, current),
                profile.checkNanos(),
                () -> hooks.check(healthy -> {
                    if (isCurrent(startIncarnation, current) && (profile.tracksHealth() || state == State.MASTER)) {
                        onHealthCheckResult(healthy);
                        scheduleHealthCheck(startIncarnation, current);
                    }
                }));
    }

    private void onHealthCheckResult(boolean healthy) {
        boolean consideredHealthy = state != State.FAULT;
        contraryResults = healthy == consideredHealthy ? 0 : contraryResults + 1;
        if (contraryResults >= (consideredHealthy ? FailoverManagerProfile.FALL : FailoverManagerProfile.RISE)) {
            contraryResults = 0;
            if (!consideredHealthy) {
                becomeBackup();
            } else if (profile.tracksHealth()) {
                enterFaultState();
            } else {
                stepDown();
            }
        }
    }

    private void enterFaultState() {
        world.stats().count(ClusterEvent.HOST_UNHEALTHY);
        if (state == State.MASTER) {
            managers.broadcast(this, true);
        }
        setVirtualIp(false);
        enter(State.FAULT);
        hooks.demote();
    }

    // ---------------------------------------------------------------- helpers

    private void enter(State next) {
        if (state != next) {
            world.trace().log(host.id(), "failover manager: " + state + " -> " + next);
        }
        state = next;
        timerGeneration++;
    }

    private void setVirtualIp(boolean assigned) {
        host.service().setVirtualIp(assigned);
        world.invariants().onServiceChanged(world.nodes());
    }

    /** Sets the failover manager's only timer, cancelling its previous task. */
    private void setTimer(long nanos, Runnable step) {
        int current = ++timerGeneration;
        scheduleIfValid(() -> timerGeneration == current, nanos, step);
    }

    private void scheduleIfValid(BooleanSupplier valid, long nanos, Runnable step) {
        world.time().schedule(nanos, () -> {
            if (!valid.getAsBoolean()) {
                return;
            }
            if (host.isHostRunning()) {
                step.run();
            } else {
                scheduleIfValid(valid, RETRY_INTERVAL, step); // The host is frozen.
            }
        });
    }
}
