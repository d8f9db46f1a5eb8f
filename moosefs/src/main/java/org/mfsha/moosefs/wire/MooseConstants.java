package org.mfsha.moosefs.wire;

import java.time.Duration;

/**
 * The values in MooseFS's source on which takeovers and recoveries depend, and which no peer can query. They hold for
 * 3.0.117 to 4.59.2. Compare them with each new release, as CONTRIBUTING.md describes.
 */
public final class MooseConstants {
    /** The size of a chunk in bytes (MFSCommunication.h, MFSCHUNKSIZE). */
    public static final long CHUNK_BYTES = 1L << 26;

    /** mfsmaster expires a chunk lock after this time (chunks.c, LOCKTIMEOUT). */
    public static final Duration CHUNK_LOCK_TIMEOUT = Duration.ofMinutes(2);

    /** One pass over all chunks with the default CHUNKS_LOOP_MIN_TIME (chunks.c). */
    public static final Duration CHUNK_LOOP_TIME = Duration.ofMinutes(5);

    /** How often mfsmaster adds up the chunkservers' space (matocsserv.c, matocsserv_calculate_space). */
    public static final Duration SPACE_INTERVAL = Duration.ofSeconds(1);

    /** A mount drops a connection on which it receives nothing for this time (mastercomm.c, sock_timeout). */
    public static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(10);

    /**
     * The time within which a running mount reconnects after a takeover. It covers a mount that has missed the new
     * leader's TCP reset, and whose first attempt to reconnect fails.
     */
    public static final Duration RECONNECT_TIMEOUT = SILENCE_TIMEOUT.plusSeconds(5);

    /** A mount's sleep after a failed reconnection (mastercomm.c, fs_receive_thread). */
    public static final Duration RECONNECT_INTERVAL = Duration.ofSeconds(2);

    /**
     * The amount by which a mount's sleep grows with each failure of a request or a write. After the n-th failure, the
     * mount sleeps for 1 ms plus n - 1 of these steps (mastercomm.c, fs_sendandreceive; writedata.c, write_worker).
     */
    public static final Duration RETRY_STEP = Duration.ofMillis(300);

    /** The longest sleep of a mount between two attempts; see {@link #RETRY_STEP}. */
    public static final Duration MAX_RETRY_SLEEP = Duration.ofSeconds(10);

    /** A write fails if its first chunkserver is silent for this time (writedata.c, CHUNKSERVER_ACTIVITY_TIMEOUT). */
    public static final Duration CHUNKSERVER_TIMEOUT = Duration.ofSeconds(5);

    /**
     * How long a mount with many write workers holds a chunk lock at most (writedata.c, WORKER_BUSY_LAST_SEND_TIMEOUT
     * and WORKER_BUSY_WAIT_FOR_STATUS).
     */
    public static final Duration LOADED_WRITE_TIME = Duration.ofSeconds(20);

    /** How long any mount holds a chunk lock at most (writedata.c, WORKER_BUSY_NOJOBS_INCREASE_TIMEOUT). */
    public static final Duration MAX_WRITE_TIME = LOADED_WRITE_TIME.plusSeconds(60);

    /**
     * From this number of busy write workers, out of 250, a mount counts as heavily loaded (writedata.c,
     * HEAVYLOAD_WORKERS).
     */
    public static final int MANY_WRITE_WORKERS = 150;

    /** The flag of a session whose export is read-only (MFSCommunication.h, SESFLAG_READONLY). */
    public static final int READ_ONLY_SESSION = 1;

    private MooseConstants() {}
}
