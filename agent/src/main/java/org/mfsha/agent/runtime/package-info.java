/**
 * The agent process: creates and connects all components, and executes the core's decisions.
 *
 * <p>{@link org.mfsha.agent.runtime.Agent} connects the components that every node has, and
 * {@link org.mfsha.agent.runtime.Candidate} those that a witness lacks. {@link org.mfsha.agent.runtime.AgentTasks}
 * lists all tasks in their order of start and stop. {@link org.mfsha.agent.runtime.AgentOperations} and
 * {@link org.mfsha.agent.runtime.CandidateOperations} list the operations.
 *
 * <p>A single thread ({@link org.mfsha.agent.runtime.CoreLoop}) takes events from a queue, passes them to the core, and
 * executes the resulting actions. It blocks only to fsync the voter state, and to fsync the standby's changelog when
 * this node becomes the leader. All slow work runs in other threads, which report their results as events.
 */
package org.mfsha.agent.runtime;
