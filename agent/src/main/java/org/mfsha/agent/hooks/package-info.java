/**
 * Runs hooks, which are programs supplied by the operator, in name order when the state of this node changes.
 *
 * <p>{@link org.mfsha.agent.hooks.HookType} lists the events and their directories, and
 * {@link org.mfsha.agent.hooks.HookVariable} lists the environment variables.
 * {@link org.mfsha.agent.hooks.HookEvents} determines the next event from the node's view of the cluster, without
 * I/O. Events describe states and are not queued: if the state changes several times while a hook is running, only the
 * latest state is delivered. {@link org.mfsha.agent.hooks.HookService} runs the hooks on a dedicated thread. Only
 * requests for a switchover or maintenance mode wait for that thread.
 *
 * <p>{@link org.mfsha.agent.hooks.HookFiles} finds the hook files and rejects unsafe ones.
 * {@link org.mfsha.agent.hooks.HookRun} runs one hook as an ordinary process, without the agent's process
 * protections. {@link org.mfsha.agent.hooks.HookRunner} tracks failed hooks and retries them.
 *
 * <p><b>Hooks receive the current state, not every event.</b> A queue of events would have to drop some when a hook is
 * slow, and a host that crashes never delivers its last event.
 *
 * <p><b>A hook can veto only a planned switchover or maintenance mode.</b> Delaying a takeover would cause outages.
 */
package org.mfsha.agent.hooks;
