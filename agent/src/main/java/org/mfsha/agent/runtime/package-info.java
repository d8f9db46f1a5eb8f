/**
 * The agent process: creates and connects all components, and executes the core's decisions.
 *
 * <p>{@link org.mfsha.agent.runtime.Agent} only connects the components and starts and stops them. Everything that
 * differs between a candidate and a witness is behind {@link org.mfsha.agent.runtime.LocalNode}.
 *
 * <p>A single thread ({@link org.mfsha.agent.runtime.CoreLoop}) takes events from a queue, passes them to the core, and
 * executes the resulting actions. It blocks only to fsync the voter state, and to fsync the standby's changelog when
 * this node becomes the leader. All slow work runs in other threads, which report their results as events.
 */
package org.mfsha.agent.runtime;
