/**
 * Tests continuously whether a takeover would work for clients, and keeps the MooseFS configuration the same on all candidates.
 *
 * <p>{@link org.mfsha.agent.readiness.ReadinessMonitor} collects the results into this node's health report. {@link
 * org.mfsha.agent.readiness.ReadinessRules} judges them and is pure. {@link org.mfsha.agent.readiness.ConfigSync} distributes the
 * configuration, and {@link org.mfsha.agent.readiness.ClientPathProbe} tests the standbys' client ports.
 */
package org.mfsha.agent.readiness;
