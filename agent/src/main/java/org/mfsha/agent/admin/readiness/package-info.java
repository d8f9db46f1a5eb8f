/**
 * Continuously tests whether a takeover would work for clients, and keeps the MooseFS configuration identical on all
 * candidates.
 *
 * <p>{@link org.mfsha.agent.admin.readiness.ReadinessMonitor} collects the results into this node's health report.
 * {@link org.mfsha.agent.admin.readiness.ReadinessRules} evaluates them with pure functions.
 * {@link org.mfsha.agent.admin.readiness.ConfigSync} distributes the configuration as
 * {@link org.mfsha.agent.admin.readiness.ConfigRollout} decides.
 * {@link org.mfsha.agent.admin.readiness.ClientPathProbe} tests the standbys' client ports, and
 * {@link org.mfsha.agent.admin.readiness.LeaderProbe} the leader's.
 */
package org.mfsha.agent.admin.readiness;
