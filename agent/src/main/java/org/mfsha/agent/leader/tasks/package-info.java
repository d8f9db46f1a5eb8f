/**
 * Runs the leader's tasks. One {@link org.mfsha.agent.leader.tasks.Leadership} starts and ends them, and lists their
 * problems. Each is a {@link org.mfsha.agent.leader.tasks.LeaderTask}, and posts its events directly to the core's
 * queue. {@link org.mfsha.agent.leader.tasks.RetryUntilDone} repeats operations that must eventually succeed.
 *
 * <p><b>The leader's monitors do not share one sample of mfsmaster's state.</b> Outside a recovery, only the health
 * check and the chunk monitor poll regularly, and they ask for different things. The others need fresher data than
 * these two have.
 */
package org.mfsha.agent.leader.tasks;
