/**
 * Releases the file locks of mounts that have ended without an unmount. mfsmaster keeps them for a day.
 *
 * <p>mfsmaster removes a disconnected session on request. That does not stop the programs on a mount that is only cut
 * off, and {@code EvictionFence} makes such a mount unusable. A session is therefore removed only on one of two kinds
 * of evidence, and never because it is absent:
 *
 * <ul>
 *   <li>Its host has rebooted. Each node records the sessions of its own mounts with the ID of the boot
 *       ({@link org.mfsha.agent.admin.mounts.LocalMounts}), and reports them to the leader after the next boot.
 *   <li>The operator states that the host is off ({@code EvictOperation}).
 * </ul>
 */
package org.mfsha.agent.admin.mounts;
