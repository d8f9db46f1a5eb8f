package org.mfsha.agent.config;

import java.nio.file.Path;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * MooseFS's master on this node, and how long to be patient with it. Not used on a witness.
 *
 * @param program the unmodified mfsmaster
 * @param cfg its configuration file, the template of the standby's
 * @param ports where every mfsmaster listens that the agent starts, as {@code cfg} said when the agent was started
 * @param dataPath MooseFS's own data directory, from where a first metadata set is taken
 * @param hangMillis how long a serving master that does nothing may leave questions unanswered before it counts as dead
 * @param startDeadlineMillis how long a promoted master may take until it listens on all its ports
 * @param chunkserverWaitMillis how long writes wait after a takeover for a chunkserver that does not reconnect
 * @param imageMaxAgeHours how old a standby's process may grow before it is started afresh
 * @param verifyHours how often a standby's image is compared with what the leader has, 0 = never by itself
 * @param replicationsDelaySeconds how long after a promotion no chunk is replicated while a chunkserver is not back
 * @param maxClockOffsetSeconds how far the clock may differ from the previous leader's for this node to take over
 * @param synchronous whether clients are told of a change only when the standbys have it
 */
public record MasterConfig(
        Path program,
        Path cfg,
        MasterPorts ports,
        Path dataPath,
        long hangMillis,
        long startDeadlineMillis,
        long chunkserverWaitMillis,
        long imageMaxAgeHours,
        long verifyHours,
        long replicationsDelaySeconds,
        long maxClockOffsetSeconds,
        SynchronousStandbys.Mode synchronous) {}
