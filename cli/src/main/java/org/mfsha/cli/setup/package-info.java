/**
 * Sets up hosts as cluster nodes, for the commands {@code mfsha init}, {@code invite} and {@code join}.
 *
 * <p>{@link org.mfsha.cli.setup.ClusterInit} derives the first node's settings from the operator's
 * {@link org.mfsha.cli.setup.InitOptions} and from the host's network configuration
 * ({@link org.mfsha.cli.setup.HostNetwork}). A {@link org.mfsha.cli.setup.JoinToken} carries these settings
 * and the cluster key to the other hosts, for example through an ssh pipe, and
 * {@link org.mfsha.cli.setup.NodeJoin} adapts them to each node. {@link org.mfsha.cli.setup.HostSetup}
 * plans and makes the changes to one host. {@link org.mfsha.cli.setup.ClusterSetup} runs it on all hosts, through
 * one {@link org.mfsha.cli.setup.SetupSession} over ssh for each.
 *
 * <p>{@link org.mfsha.cli.setup.NodeLeave} undoes the setup for {@code mfsha leave}, as
 * {@link org.mfsha.cli.setup.LeaveRules} decides.
 *
 * <p><b>{@code mfsha init} keeps one ssh connection to each host, and continues instead of rolling back.</b> ssh then
 * asks only once for a password. A rollback could not reach the host whose failure has caused it. Each run therefore
 * derives the missing changes from the hosts. It does not log in to chunkservers that are not nodes, because they have
 * no mfsha that could undo a change. It prints their addresses and the command.
 *
 * <p><b>The plain mfsmaster stays in charge until {@code mfsha adopt}, even when it stops.</b> An automatic takeover
 * would bypass the check of the boot configuration. The import permit cannot record this state, because it also covers
 * a stopped installation, which systemd must not start.
 *
 * <p><b>After the first leader, {@code mfsha leave} undoes only the reconnection delay, and only if the cluster
 * ends.</b> The master may have moved, so the addresses, the copied MooseFS files and the disabled service must stay as
 * they are.
 *
 * <p><b>The join token carries MooseFS's configuration files.</b> A new candidate needs them before its agent can
 * start. The token already contains the cluster key, so their passwords need no further protection. {@code mfsha init}
 * nevertheless sends the files only to candidates, and only after the operator's confirmation.
 *
 * <p><b>An import of existing metadata needs a permit.</b> An empty {@code DATA_PATH} does not show whether the
 * metadata in {@code MASTER_DATA_PATH} is outdated: the node may be new, or may have lost its disk. Only
 * {@code mfsha init} therefore permits an import.
 */
package org.mfsha.cli.setup;
