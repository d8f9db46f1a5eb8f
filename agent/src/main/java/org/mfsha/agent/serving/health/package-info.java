/**
 * Detects a serving mfsmaster that no longer replies. {@link org.mfsha.agent.serving.health.HealthCheck} sends the
 * probes, and {@link org.mfsha.agent.serving.health.HangDetector} distinguishes a hung mfsmaster from a busy one.
 * {@link org.mfsha.agent.serving.health.LostReplies} detects replies that mfsmaster could not send.
 */
package org.mfsha.agent.serving.health;
