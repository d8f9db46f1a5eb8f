package org.mfsha.agent.config;

import java.nio.file.Path;
import java.util.List;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * The paths, ports and timeouts with which the agent runs mfsmaster on this node. Unused on a witness.
 *
 * @param program the unmodified mfsmaster executable
 * @param cfg mfsmaster's configuration file, which is the template for the standby's configuration
 * @param ports the listen ports of every mfsmaster that the agent starts, as read from {@code cfg} at agent startup
 * @param dataPath MooseFS's own data directory, from which the initial metadata is taken
 * @param hangMillis how long a serving mfsmaster may be both idle and unresponsive before it is considered failed
 * @param startTimeoutMillis how long a promoted mfsmaster may neither listen on all its ports nor use the CPU
 * @param chunkserverWaitMillis how long writes wait after a takeover for a chunkserver that has not reconnected
 * @param replicaMaxAgeHours the age at which a standby's mfsmaster process is replaced by a new one
 * @param verifyHours the interval at which a standby's replica is verified against the leader; 0 disables automatic
 *     verification
 * @param replicationsDelaySeconds how long chunk replication is delayed after a promotion while a chunkserver has not
 *     reconnected
 * @param maxClockOffsetSeconds the maximum offset from the previous leader's clock at which this node may still take
 *     over
 * @param synchronous whether a change is acknowledged to clients only after the standbys have received it
 * @param failbackSeconds how long a candidate with a higher priority must be a hot standby before the leader switches over to it; 0 disables failback
 * @param downloadBytesPerSecond the rate limit for downloading checkpoints from the leader; 0 for no limit
 * @param metaloggers the hosts outside the cluster that may connect to the metalogger port
 */
public record MasterConfig(
        Path program,
        Path cfg,
        MasterPorts ports,
        Path dataPath,
        long hangMillis,
        long startTimeoutMillis,
        long chunkserverWaitMillis,
        long replicaMaxAgeHours,
        long verifyHours,
        long replicationsDelaySeconds,
        long maxClockOffsetSeconds,
        SynchronousStandbys.Mode synchronous,
        long failbackSeconds,
        long downloadBytesPerSecond,
        List<Subnet> metaloggers) {}
