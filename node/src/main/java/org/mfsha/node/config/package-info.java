/**
 * Reads and validates the agent's configuration file, {@code mfsha.cfg}, before any other component starts.
 *
 * <p>The file has lines {@code KEY = VALUE} ({@link org.mfsha.node.config.Definition}) and can be identical
 * on all nodes except for {@code NODE_NAME}. {@link org.mfsha.node.config.ConfigParser} splits the lines into keys and
 * values, {@link org.mfsha.node.config.ValueType} validates each value, and
 * {@link org.mfsha.node.config.ConfigChecks} validates them against each other and against this host.
 *
 * <p>No step stops at the first problem. A {@link org.mfsha.node.config.ConfigException} lists all problems, each with
 * file, line, description and remedy. Unlike in MooseFS, an unknown or duplicate key is an error, because a misspelled
 * key would otherwise silently select the default and could make a takeover fail.
 *
 * <p>To add a setting:
 *
 * <ol>
 *   <li>Declare it in {@link org.mfsha.node.config.Key}. Validation, {@code mfsha reload}, {@code mfsha apply}, join
 *       tokens and the comparison between nodes follow from the declaration. If {@code ConfigChecks} compares it with a
 *       cluster-wide key, make it cluster-wide too, so that {@code mfsha apply} can change both together.
 *   <li>Describe it in {@code packaging/mfsha.cfg.dist}, which {@code KeyTest} checks and from which
 *       {@code ReferenceTest} generates the manual.
 *   <li>Read it with {@link org.mfsha.node.config.Config#value}. Do not keep a reloadable value: read it from the
 *       current configuration at each use.
 * </ol>
 */
package org.mfsha.node.config;
