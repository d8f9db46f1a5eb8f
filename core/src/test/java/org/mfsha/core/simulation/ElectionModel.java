package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.ElectionStateMachine;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.replica.SynchronousStandbys;

/** Defines how the leader is elected in a simulation, and which invariants apply. */
interface ElectionModel {
    /**
     * The election mode of a run: the values of the {@code ELECTION} setting, and three variants of the internal
     * election.
     */
    enum Kind {
        /** The agents elect the leader. */
        INTERNAL,
        /** An external failover manager, such as ucarp or keepalived, elects the leader. */
        EXTERNAL,
        /** Like {@link #SYNCHRONOUS}, with nodes added and removed during the run. */
        CHANGING,
        /** Internal election with synchronous replication. */
        SYNCHRONOUS,
        /** Internal election with failback and a remote standby, followed by the loss of the primary site. */
        SECOND_SITE;

        /** Multiplier that decorrelates consecutive seeds, whose first random values would otherwise be similar. */
        private static final long SEED_MULTIPLIER = 0x9E37_79B9_7F4A_7C15L;

        SimSettings generateSettings(SeededRandom random, long seed) {
            return switch (this) {
                case INTERNAL ->
                    SimSettings.generate(random)
                            .withRandomPauses(new SeededRandom(~seed))
                            .withRandomOperatorCommands(new SeededRandom(seed * SEED_MULTIPLIER))
                            .withRandomPowerCuts(new SeededRandom(~(seed * SEED_MULTIPLIER)));
                case EXTERNAL -> SimSettings.generateForExternalElection(random);
                // INTERNAL and EXTERNAL have no wall clock faults, so that their regression seeds keep generating the
                // same faults.
                case SYNCHRONOUS ->
                    INTERNAL.generateSettings(random, seed)
                            .withRandomWallClockSteps(new SeededRandom(~seed * SEED_MULTIPLIER))
                            .withRandomDamagedFiles(new SeededRandom((seed + 1) * SEED_MULTIPLIER * SEED_MULTIPLIER));
                case SECOND_SITE -> SYNCHRONOUS.generateSettings(random, seed).withoutLostData();
                case CHANGING ->
                    SYNCHRONOUS
                            .generateSettings(random, seed)
                            .withRandomMembershipChanges(new SeededRandom(seed + SEED_MULTIPLIER));
            };
        }

        ElectionModel createModel(Simulation world) {
            return switch (this) {
                case INTERNAL -> new InternalElection(world, SynchronousStandbys.Mode.OFF);
                case EXTERNAL -> new ExternalElection(world);
                case SECOND_SITE -> new SecondSite(world);
                case SYNCHRONOUS, CHANGING -> new InternalElection(world, SynchronousStandbys.Mode.ON);
            };
        }
    }

    /** Creates the state machine for an agent that is starting. */
    ElectionStateMachine createStateMachine(Membership members, VoterState voterState, InSyncSet inSync, long now);

    /** Returns an independent copy of a node's state machine. */
    ElectionStateMachine fork(ElectionStateMachine node);

    /** Returns the invariants that must hold throughout the run. */
    List<Invariant> invariants();

    /** Registers the metadata that existed before mfsha was installed. */
    default void onInitialData(SimChangelog data) {}

    /**
     * Makes a serving master append an entry and acknowledge it to the client as soon as the replication mode allows.
     */
    void serveClientRequest(SimNode master);

    /** Requests a switchover from the component that controls the election. Returns false if there is no leader. */
    boolean switchover();

    /** Kills the failover manager on a host. Returns false if none is running. */
    default boolean crashFailoverManager(SimNode host) {
        return false;
    }

    /**
     * Temporarily drops all messages between the failover managers. Returns false if there are no failover managers.
     */
    default boolean partitionFailoverManagers() {
        return false;
    }

    /** Returns the synchronous replication mode. */
    default SynchronousStandbys.Mode synchronousMode() {
        return SynchronousStandbys.Mode.OFF;
    }

    /** Acknowledges to clients all entries of a serving master that no longer have to wait for a standby. */
    default void acknowledgePending(SimNode master) {}

    /** Returns whether the cluster can continue without this node's data. */
    boolean canLoseDataOf(SimNode node);

    /** Repairs all faults that this model has injected. */
    default void heal() {}

    /** Advances virtual time until the first leader should have been elected. */
    void awaitFirstLeader();

    /** Returns how long effects of earlier faults can still occur after all faults have been healed. */
    default long residualEffectNanos() {
        return 0; // Already included in the convergence bound.
    }

    /** Returns whether no change of leader is imminent. */
    default boolean isStable() {
        return true;
    }

    /** Returns the maximum time from the healing of all faults until a leader serves. */
    long convergenceBoundNanos();

    /** Called when a host is powered on, for the first time or after a power cut. */
    default void onPowerOn(SimNode host) {}

    /** Called when a host loses power. */
    default void onPowerOff(SimNode host) {}

    /** Called when a node's agent has started and begins to process events. */
    default void onAgentStarted(SimNode node) {}

    /** Returns the remote standbys to add to the cluster. */
    default List<NodeId> remotes() {
        return List.of();
    }

    /** Runs further steps at the end of a run in which the cluster has converged. */
    default void afterSteadyState() {}
}
