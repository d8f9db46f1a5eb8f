/**
 * Keeps the MooseFS configuration and the shared settings identical on all nodes, for {@code mfsha apply}.
 * {@link org.mfsha.agent.operations.settings.ConfigSync} distributes the configuration as
 * {@link org.mfsha.agent.operations.settings.ConfigRollout} decides, and
 * {@link org.mfsha.agent.operations.settings.SettingsSync} installs the settings.
 */
package org.mfsha.agent.operations.settings;
