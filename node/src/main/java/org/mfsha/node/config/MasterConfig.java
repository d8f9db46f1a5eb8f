package org.mfsha.node.config;

import java.nio.file.Path;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * The paths and ports with which the agent runs mfsmaster on this node. Unused on a witness.
 *
 * @param program the unmodified mfsmaster executable
 * @param cfg mfsmaster's configuration file, which is the template for the standby's configuration
 * @param ports the listen ports of every mfsmaster that the agent starts, as read from {@code cfg} at agent startup
 * @param dataPath MooseFS's own data directory, from which the initial metadata is taken
 */
public record MasterConfig(Path program, Path cfg, MasterPorts ports, Path dataPath) {}
