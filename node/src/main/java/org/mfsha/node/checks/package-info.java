/**
 * The checks of a host that both the doctor and the daemon run. {@code cli.doctor} describes how to add one.
 *
 * <p><b>The doctor names the edit for a mount at boot, and mfsha does not make it.</b> A systemd generator could make
 * all mounts wait for a leader. But without {@code nofail}, a waiting mount blocks the logins of ordinary users during
 * an outage. With {@code nofail}, services start before the mount at every boot, and write to the local disk. Only the
 * operator knows all of these services.
 */
package org.mfsha.node.checks;
