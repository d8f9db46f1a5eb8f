package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

/**
 * The cluster of one run. Extreme combinations find more than average ones. Times are upper bounds in nanoseconds.
 *
 * @param major the MooseFS version, 3 or 4
 * @param synchronous whether replies wait until the standby has stored the changelog
 * @param goal the number of copies of each chunk
 * @param chunkserverFaults the probability of each kind of chunkserver failure, in percent
 * @param absentMounts the probability that a mount cannot reach a new master at first, in percent
 * @param lag the time until the standby has stored an entry
 * @param latency the transmission of one message
 * @param loopTime how long a request waits for mfsmaster while chunkservers register
 * @param oversleep how much later than intended a mount's thread wakes up
 * @param reconnectionDelay MASTER_RECONNECTION_DELAY
 * @param registrationTime how long a chunkserver takes to register its chunks
 */
record Settings(
        int major,
        boolean synchronous,
        int mounts,
        int chunkservers,
        int goal,
        int cellsPerChunk,
        int chunkserverFaults,
        int absentMounts,
        long lag,
        long latency,
        long loopTime,
        long oversleep,
        long reconnectionDelay,
        long registrationTime) {
    static Settings random(Events events) {
        return new Settings(
                events.percent(30) ? 3 : 4,
                events.percent(75),
                (int) events.between(2, 4),
                (int) events.between(2, 3),
                events.percent(20) ? 1 : 2,
                (int) events.oneOf(4, 16, 1_024),
                (int) events.oneOf(0, 0, 30, 90),
                (int) events.oneOf(0, 10, 40),
                events.oneOf(MILLI, 5 * MILLI, 50 * MILLI),
                events.oneOf(MILLI / 4, 2 * MILLI),
                events.oneOf(MILLI, 10 * MILLI, 50 * MILLI),
                events.oneOf(MILLI, MILLI, 80 * MILLI),
                events.oneOf(SECOND, SECOND, SECOND, 5 * SECOND),
                events.oneOf(10 * MILLI, 500 * MILLI, 4 * SECOND));
    }

    long cellBytes() {
        return Wire.CHUNK_BYTES / cellsPerChunk;
    }
}
