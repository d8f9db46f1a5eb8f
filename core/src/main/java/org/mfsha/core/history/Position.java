package org.mfsha.core.history;

/**
 * A node's log position: the epoch that it last followed and the version of the first changelog entry that it does not
 * have.
 *
 * <p>Positions are ordered by epoch first. A node that has followed a later leader is ahead, no matter how many entries
 * a deposed leader has written on its own.
 *
 * @param epoch the epoch of the last leader followed; 0 for metadata that no leader of this cluster has ever served
 * @param version the next metadata version; the header of a checkpoint with version V also contains V (MooseFS 3.0.117,
 *     metadata.c)
 */
public record Position(long epoch, long version) implements Comparable<Position> {
    /** The position of a node that has no metadata, such as a witness. */
    public static final Position NONE = new Position(0, 0);

    public Position {
        if (epoch < 0 || version < 0) {
            throw new IllegalArgumentException("a log position must not be negative: " + epoch + ":" + version);
        }
    }

    public boolean isBehind(Position other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Position other) {
        return epoch != other.epoch ? Long.compare(epoch, other.epoch) : Long.compare(version, other.version);
    }

    @Override
    public String toString() {
        return epoch + ":" + version;
    }
}
