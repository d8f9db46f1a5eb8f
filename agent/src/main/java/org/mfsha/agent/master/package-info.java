/**
 * Starts and controls mfsmaster through the guard, parses its output, and stores and validates its configuration.
 *
 * <p>A standby or serving mfsmaster never runs as a direct child of this JVM. The guard ({@code mfsha-guard}) starts
 * and monitors it. When the lease expires or the agent dies, the guard stops mfsmaster and removes the virtual IP. Only
 * the guard adds the virtual IP to an interface or removes it, so the address is never assigned without a deadline.
 *
 * <p>The subpackage {@link org.mfsha.agent.master.standby} combines an mfsmaster with a replica and the gate to form a
 * hot standby.
 */
package org.mfsha.agent.master;
