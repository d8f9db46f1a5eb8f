package org.mfsha.core.simulation;

import java.util.Optional;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.InSyncSet;

/**
 * Stores a node's voter state and in-sync set. Like the agent's {@code DurableFile}, it holds either the old or the new
 * value, never a partial write.
 */
final class Disk {
    private VoterState voterState = VoterState.INITIAL;
    private Optional<VoterState> previous = Optional.empty();
    private InSyncSet inSync = InSyncSet.UNKNOWN;

    void write(VoterState written) {
        previous = Optional.of(voterState);
        voterState = written;
    }

    void wipe() {
        voterState = VoterState.INITIAL;
        previous = Optional.empty();
        inSync = InSyncSet.UNKNOWN;
    }

    /** Stores the in-sync set. The agent writes it in the background, without waiting for the write. */
    void writeInSync(InSyncSet written) {
        inSync = written;
    }

    InSyncSet inSync() {
        return inSync;
    }

    VoterState voterState() {
        return voterState;
    }

    VoterState load(ProtocolMutation mutation) {
        return mutation.loadVoterState(voterState, previous);
    }
}
