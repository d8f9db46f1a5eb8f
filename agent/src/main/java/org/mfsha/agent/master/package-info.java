/**
 * Starts and controls mfsmaster through the guard, parses its output, and stores and validates its configuration.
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
 * <p><b>mfsmaster's copy of the exports has numeric IDs</b> ({@code ExportAccounts}), because a takeover needs reloads.
 * Only {@code mfsha apply} changes a known ID, because a faulty directory service can also return a wrong one. The IDs
 * have their own file, because {@code moosefs-config} does not exist before the first leader.
 *
 * <p><b>mfsmaster validates its own configuration</b> ({@code ConfigValidator}), because a second parser would differ
 * from MooseFS's.
 */
package org.mfsha.agent.master;
