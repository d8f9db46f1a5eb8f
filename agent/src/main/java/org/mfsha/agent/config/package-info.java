/**
 * Reads and validates the agent's configuration file, {@code mfsha.cfg}, before any other component starts.
 *
 * <p>The file uses MooseFS's configuration syntax ({@code KEY = VALUE}, mfscommon/cfg.c 3.0.117) and can be identical
 * on all nodes except for {@code NODE_NAME}. It is read in three steps: {@link org.mfsha.agent.config.ConfigParser}
 * splits the lines into keys and values, {@link org.mfsha.agent.config.Settings} converts the values to their types,
 * and {@link org.mfsha.agent.config.ConfigChecks} validates them against each other and against this host.
 *
 * <p>No step stops at the first problem. A {@link org.mfsha.agent.config.ConfigException} lists all problems, each with
 * file, line, description and remedy. Unlike in MooseFS, an unknown or duplicate key is an error, because a misspelled
 * key would otherwise silently select the default and could make a takeover fail.
 */
package org.mfsha.agent.config;
