/**
 * Runs the leader's tasks. One {@link org.mfsha.agent.serving.tasks.Leadership} starts and ends them, and lists their
 * problems. Each is a {@link org.mfsha.agent.serving.tasks.LeaderTask}, and posts its events directly to the core's
 * queue. {@link org.mfsha.agent.serving.tasks.RetryUntilDone} repeats operations that must eventually succeed.
 */
package org.mfsha.agent.serving.tasks;
