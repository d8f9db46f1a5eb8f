/**
 * Sets up hosts as cluster nodes, for the commands {@code mfsha init}, {@code invite} and {@code join}.
 *
 * <p>{@link org.mfsha.agent.cli.setup.ClusterInit} derives the first node's settings from the operator's
 * {@link org.mfsha.agent.cli.setup.InitOptions} and from the host's network configuration
 * ({@link org.mfsha.agent.cli.setup.HostNetwork}). A {@link org.mfsha.agent.cli.setup.JoinToken} carries these settings
 * and the cluster key to the other hosts, for example through an ssh pipe, and
 * {@link org.mfsha.agent.cli.setup.NodeJoin} adapts them to each node. {@link org.mfsha.agent.cli.setup.HostSetup}
 * plans and makes the changes to one host. {@link org.mfsha.agent.cli.setup.ClusterSetup} runs it on all hosts, through
 * one {@link org.mfsha.agent.cli.setup.SetupSession} over ssh for each.
 *
 * <p>{@link org.mfsha.agent.cli.setup.NodeLeave} undoes the setup for {@code mfsha leave}, as
 * {@link org.mfsha.agent.cli.setup.LeaveRules} decides.
 */
package org.mfsha.agent.cli.setup;
