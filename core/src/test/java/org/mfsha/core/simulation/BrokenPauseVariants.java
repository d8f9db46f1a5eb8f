package org.mfsha.core.simulation;

import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.simulation.SimSettings.Fault;

/** Creates variants of the protocol that each lack one safeguard of the operator pause. */
final class BrokenPauseVariants {
    private BrokenPauseVariants() {}

    /** A voter loses its persisted pause on restart. */
    static ProtocolMutation voterLosesPauseOnRestart() {
        return new FrequentPauseMutation(Fault.ISOLATION, Fault.HOST_CRASH) {
            @Override
            public VoterState loadVoterState(VoterState written, Optional<VoterState> writtenBefore) {
                return new VoterState(written.promised(), written.accepted());
            }
        };
    }

    /** Voters refuse to vote for only half of the pause duration that the leader relies on. */
    static ProtocolMutation votersEndPauseEarly() {
        return new FrequentPauseMutation(Fault.ISOLATION, Fault.AGENT_FREEZE) {
            @Override
            public Message outgoing(NodeId from, NodeId to, Message message) {
                return message
                                instanceof
                                Renew(long epoch, long round, boolean leased, var report, Pause pause, var inSync)
                        ? new Renew(epoch, round, leased, report, shorter(pause), inSync)
                        : message;
            }

            private static Pause shorter(Pause pause) {
                return new Pause(pause.serial(), pause.durationNanos() / 2, pause.note());
            }
        };
    }

    /** The leader counts a pause from the reply that completes the quorum instead of from its request. */
    static ProtocolMutation pauseCountsFromReply() {
        return new FrequentPauseMutation(Fault.ISOLATION, Fault.SLOW_DISK) {
            @Override
            public boolean pauseCountsFromReply() {
                return true;
            }
        };
    }

    /** The voters are released from a pause while the guard still uses the extended lease. */
    static ProtocolMutation guardKeepsExtendedLease() {
        return new FrequentPauseMutation(Fault.AGENT_FREEZE, Fault.OPERATOR_RESUME) {
            @Override
            public boolean guardKeepsExtendedLease() {
                return true;
            }
        };
    }

    /** Base class for variants that run with frequent operator pauses. */
    private abstract static class FrequentPauseMutation implements ProtocolMutation {
        private final Set<Fault> faults;

        FrequentPauseMutation(Fault... others) {
            this.faults = EnumSet.of(Fault.OPERATOR_PAUSE, others);
        }

        @Override
        public SimSettings settings(SimSettings generated) {
            return generated.withFaults(faults, 100);
        }
    }
}
