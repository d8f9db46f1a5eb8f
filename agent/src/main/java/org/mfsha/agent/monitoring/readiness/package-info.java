/**
 * Continuously tests whether a takeover would work for clients.
 *
 * <p>{@link org.mfsha.agent.monitoring.readiness.ReadinessMonitor} collects the results into this node's health report.
 * {@link org.mfsha.agent.monitoring.readiness.ClientPathProbe} tests the standbys' client ports, and
 * {@link org.mfsha.agent.monitoring.readiness.LeaderProbe} the leader's.
 */
package org.mfsha.agent.monitoring.readiness;
