package org.mfsha.core.search;

import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Models a candidate's metadata.
 *
 * @param epoch the epoch of the last leader that the candidate followed
 * @param log the changelog, with one digit per entry: the epoch in which the entry was written
 */
record ModelReplica(long epoch, String log) {
    static final long FIRST_VERSION = 101;
    private static final long METADATA_ID = 42;

    static final ModelReplica INITIAL = new ModelReplica(0, "");

    Position position() {
        return new Position(epoch, FIRST_VERSION + log.length());
    }

    ReplicaStatus status(boolean hot) {
        return new ReplicaStatus(position(), METADATA_ID, hot);
    }

    ModelReplica withEntry(long entryEpoch) {
        return new ModelReplica(epoch, log + entryEpoch);
    }

    ModelReplica withoutEntriesOfItsEpoch() {
        return new ModelReplica(epoch, log.replace(Long.toString(epoch), ""));
    }

    ModelReplica inEpoch(long newEpoch) {
        return new ModelReplica(newEpoch, log);
    }

    boolean isPrefixOf(ModelReplica other) {
        return other.log.startsWith(log);
    }

    boolean reaches(Position upTo) {
        return position().version() >= upTo.version();
    }

    /**
     * Returns this replica extended with the entries of another log up to the given position, without checking for
     * divergence.
     */
    ModelReplica extendedTo(Position end, ModelReplica other) {
        int length = (int) (end.version() - FIRST_VERSION);
        String longer = log.length() >= length ? log : log + other.log.substring(log.length(), length);
        return new ModelReplica(Math.max(epoch, end.epoch()), longer);
    }
}
