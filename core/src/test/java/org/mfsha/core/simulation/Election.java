package org.mfsha.core.simulation;

import java.util.List;
import org.mfsha.core.Membership;
import org.mfsha.core.election.Decider;
import org.mfsha.core.protocol.Action.Ballot;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.replica.SynchronousStandbys;

/** Who says which node leads, and what is promised then. */
interface Election {
    /** As {@code ELECTION} in the configuration. */
    enum Kind {
        /** The agents elect. */
        INTERNAL,
        /** ucarp, keepalived or the like do. */
        EXTERNAL,
        /** The agents elect, and nodes are added and removed meanwhile. */
        CHANGING,
        /** The agents elect, and clients are told nothing that the standbys lack. */
        SYNCHRONOUS;

        /** Neighbouring seeds draw alike at first. */
        private static final long SCATTERING = 0x9E37_79B9_7F4A_7C15L;

        Settings draw(Dice dice, long seed) {
            return switch (this) {
                case INTERNAL ->
                    Settings.drawnFrom(dice)
                            .withPausesDrawnFrom(new Dice(~seed))
                            .withSteeringDrawnFrom(new Dice(seed * SCATTERING))
                            .withPowerCutsDrawnFrom(new Dice(~(seed * SCATTERING)));
                case EXTERNAL -> Settings.withElectorsDrawnFrom(dice);
                // The seeds that once failed are of the other two kinds, and must keep their faults.
                case SYNCHRONOUS -> INTERNAL.draw(dice, seed).withWallClocksDrawnFrom(new Dice(~seed * SCATTERING));
                case CHANGING -> SYNCHRONOUS.draw(dice, seed).withChangingMembersDrawnFrom(new Dice(seed + SCATTERING));
            };
        }

        Election in(Simulation world) {
            return switch (this) {
                case INTERNAL, CHANGING -> new InternalElection(world, SynchronousStandbys.Mode.OFF);
                case EXTERNAL -> new ExternalElection(world);
                case SYNCHRONOUS -> new InternalElection(world, SynchronousStandbys.Mode.ON);
            };
        }
    }

    /** What a node that starts decides with. */
    Decider decider(Membership members, Ballot found, InSync inSync, long now);

    /** The same node, which goes its own way from here. */
    Decider fork(Decider node);

    /** What must hold all the while. */
    List<Invariant> promises();

    /** Metadata that was there before mfsha. */
    default void founded(Log data) {}

    /** A serving master makes a change and tells its client. */
    void acknowledge(SimNode master);

    /** Somebody wants another leader, and asks whoever can do that. */
    boolean switchover();

    /** The elector on a host is killed; false when there is none. */
    default boolean crashElector(SimNode host) {
        return false;
    }

    /** The electors do not hear each other for a while; false when there are none. */
    default boolean deafenElectors() {
        return false;
    }

    /** Whose confirmations a leader awaits. */
    default SynchronousStandbys.Mode synchronous() {
        return SynchronousStandbys.Mode.OFF;
    }

    /** A serving master's clients are told of all that they may be told of by now. */
    default void tell(SimNode master) {}

    /** Whether the cluster can go on without a node's data. */
    boolean canSpare(SimNode node);

    /** Everything that was broken is mended. */
    default void heal() {}

    /** Lets time pass until there should be a first leader. */
    void awaitFirstLeader();

    /** How long something that was begun among faults may still surprise when everything is healed. */
    default long echoNanos() {
        return 0; // The bound has it.
    }

    /** Whether nobody is about to choose another leader. */
    default boolean isStable() {
        return true;
    }

    /** How long it may take until somebody serves when everything is healed. */
    long settlingNanos();

    /** A host has power again, or for the first time. */
    default void powerOn(SimNode host) {}

    /** A host loses its power. */
    default void powerOff(SimNode host) {}

    /** A node's agent begins to take part. */
    default void takesPart(SimNode node) {}
}
