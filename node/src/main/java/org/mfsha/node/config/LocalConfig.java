package org.mfsha.node.config;

import java.nio.file.Path;

/**
 * The paths of mfsha's own files on this node.
 *
 * @param keyFile the file that holds the cluster key
 * @param dataPath the directory for all data that mfsha writes
 * @param controlSocket the Unix domain socket for CLI commands; the path has at most 107 bytes (unix(7))
 * @param guardProgram the executable of the guard, which stops mfsmaster when the lease expires
 */
public record LocalConfig(Path keyFile, Path dataPath, Path controlSocket, Path guardProgram) {}
