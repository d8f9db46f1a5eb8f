/**
 * Tests whether this host provides what a takeover and the next start of the agent need. The requirements are listed
 * in {@code ARCHITECTURE.md}, under "Requirements on the host".
 *
 * <p>{@link org.mfsha.agent.admin.requirements.TakeoverCheck} keeps a standby from being hot.
 * {@link org.mfsha.agent.admin.requirements.StartCheck} makes {@code mfsha step-down} fail, and
 * {@link org.mfsha.agent.admin.requirements.StartMonitor} lists its results in the status. The checks perform the real
 * operations, because a comparison with limits would have to know every kind of limit.
 */
package org.mfsha.agent.admin.requirements;
