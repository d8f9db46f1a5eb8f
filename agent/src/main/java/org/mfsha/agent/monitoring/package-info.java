/**
 * Watches this host, and builds the status and the metrics. {@link org.mfsha.agent.monitoring.StatusCollector} joins
 * this node's state with the reports of its peers.
 *
 * <p>The checks test whether this host provides what a takeover and the next start of the agent need. The
 * requirements are listed in {@code ARCHITECTURE.md}, under "Requirements on the host".
 *
 * <p>{@link org.mfsha.agent.takeover.TakeoverCheck} keeps a standby from being hot.
 * {@link org.mfsha.node.checks.StartCheck} makes {@code mfsha step-down} fail, and
 * {@link org.mfsha.agent.monitoring.StartMonitor} lists its results in the status. The checks perform the real
 * operations, because a comparison with limits would have to know every kind of limit.
 *
 * <p><b>mfsha reports a standby that has no free inodes, but does not reserve any.</b> Reserved files would let its
 * takeover succeed, but its mfsmaster could not create the next changelog file or checkpoint.
 *
 * <p><b>A condition that blocks only the next start leaves a standby hot.</b> Its takeover would work, and may be the
 * last possible one.
 */
package org.mfsha.agent.monitoring;
