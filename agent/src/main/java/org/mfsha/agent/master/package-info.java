/**
 * Starts and controls mfsmaster through the guard.
 *
 * <p>A standby or serving mfsmaster never runs as a direct child of this JVM. The guard ({@code mfsha-guard}) starts
 * and monitors it. When the lease expires or the agent dies, the guard stops mfsmaster and removes the virtual IP. Only
 * the guard adds the virtual IP to an interface or removes it, so the address is never assigned without a deadline.
 *
 * <p>The subpackage {@link org.mfsha.agent.master.standby} combines an mfsmaster with a replica and the gate to form a
 * hot standby.
 *
 * <p><b>With several virtual IPs, the client port is bound to all addresses.</b> Translating the other virtual IPs to
 * the first would need connection tracking. The chunkserver port stays on the first virtual IP, so an mfsmaster without
 * the lease still fails to start.
 *
 * <p><b>A reload is a safe way to change one setting of mfsmaster</b>, because its other work depends only on files
 * that the agent has written. This was checked for each function that 3.0.117 and 4.59.2 pass to
 * {@code main_reload_register}:
 *
 * <ul>
 *   <li>It reads the exports, and disconnects the clients if their checksum has changed: The copy has only numbers, and
 *       changes only with the configuration or when an account gets its first ID.
 *   <li>It resolves a listen address that has changed: The agent sets all hosts and ports to numbers or {@code *}.
 *   <li>It reads the topology and the IP map: They are copies in {@code DATA_PATH/run}, and mfsmaster looks up no name
 *       in them.
 *   <li>It reads all other settings again: An unchanged value has no effect. mfsmaster reopens no log, and does not
 *       restart its background writer.
 * </ul>
 *
 * <p>A reload can still fail to open a file (docs/internals/rare-cases.md).
 */
package org.mfsha.agent.master;
