package org.mfsha.linux.net;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Sets the condition under which mfsmaster's replies are released. A version stands for all changelog entries before
 * it. Times are nanoseconds on {@code CLOCK_BOOTTIME}. No method blocks.
 *
 * <p>The values that it returns come from mfsmaster's process, and may be any number. Only {@link #observe} may be
 * called concurrently with the other methods.
 */
public interface ReplyControl {
    /** The number of standbys from which acknowledgements can be received. Standbys are numbered from 0. */
    int MAX_STANDBYS = 16;

    /**
     * The values on which a change of the condition is based. No reply has been released, or is released before
     * {@link #unlock}, that the previous conditions would not release with these values.
     *
     * @param nextVersion the version of mfsmaster's next entry; 0 until it has written one
     * @param ackedVersions for each standby, the version that it has acknowledged; 0 if there is none
     */
    record Progress(long nextVersion, List<Long> ackedVersions) {}

    /**
     * The state of the replies, for monitoring.
     *
     * @param polledAtNanos the last time at which mfsmaster's main loop was running, and could read acknowledgements
     * @param heldSinceNanos the time since which the oldest held reply has waited; empty if none is held
     * @param waitedNanos the total time for which the released replies have waited
     * @param waits the number of those waits
     */
    record Observation(long polledAtNanos, Optional<Long> heldSinceNanos, long waitedNanos, long waits) {}

    /** Holds all replies that depend on further entries, until {@link #unlock}. Clients wait meanwhile. */
    Progress lock();

    /** Discards what a standby has acknowledged, and ignores it until the next {@link #subscribe}. Needs the lock. */
    void voidAcks(int standby);

    /**
     * Sets the condition and ends the lock. Until the first call, no reply is released that depends on a new entry.
     *
     * @param awaited the standbys that must have acknowledged all entries on which a reply may depend
     * @param versionLimit if no standby is awaited, the version up to which replies are released
     */
    void unlock(BitSet awaited, long versionLimit);

    /**
     * Starts to receive a standby's acknowledgements, in place of any earlier subscription. The version that it has
     * acknowledged so far remains valid.
     *
     * @param local the address on which this agent receives datagrams from other nodes
     * @param remote the address from which the standby sends its acknowledgements
     * @param key the key that authenticates the acknowledgements
     */
    void subscribe(int standby, InetSocketAddress local, InetSocketAddress remote, AckKey key) throws IOException;

    /** Returns the current state of the replies. */
    Observation observe();
}
