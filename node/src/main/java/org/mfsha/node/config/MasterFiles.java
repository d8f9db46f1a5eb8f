package org.mfsha.node.config;

import java.nio.file.Path;

/**
 * The paths needed for a manual metadata restore. They are read separately because the rest of the configuration may be
 * invalid or missing at that time.
 *
 * @param dataPath the directory for all data that mfsha writes
 * @param program the unmodified mfsmaster executable
 * @param cfg mfsmaster's configuration file; it need not exist
 */
public record MasterFiles(Path dataPath, Path program, Path cfg) {}
