/**
 * Detects a serving mfsmaster that no longer replies. {@link org.mfsha.agent.leader.health.HealthCheck} sends the
 * probes, and {@link org.mfsha.agent.leader.health.HangDetector} distinguishes a hung mfsmaster from a busy one.
 * {@link org.mfsha.agent.leader.health.LostReplies} detects replies that mfsmaster could not send.
 *
 * <p><b>Lost replies cause a switchover, and not a restart of mfsmaster.</b> Without a standby, a restart would block
 * all clients for a whole load of the metadata, whereas the lost replies block only a few writes.
 */
package org.mfsha.agent.leader.health;
