/**
 * Releases the file locks of mounts that have ended without an unmount. mfsmaster keeps them for a day.
 *
 * <p>mfsmaster removes a disconnected session on request. That does not stop the programs on a mount that is only cut
 * off, and {@code EvictionFence} makes such a mount unusable. A session is therefore removed only on one of two kinds
 * of evidence, and never because it is absent:
 *
 * <ul>
 *   <li>Its host has rebooted. Each node records the sessions of its own mounts with the ID of the boot
 *       ({@link org.mfsha.agent.operations.mounts.LocalMounts}), and reports them to the leader after the next boot.
 *   <li>The operator states that the host is off ({@code EvictOperation}).
 * </ul>
 *
 * <p><b>The new leader asks mfsmaster to remove the sessions of unmounted mounts.</b> A takeover entry {@code SESDEL}
 * would act sooner, but mfsmaster logs the release of a session's file locks before that entry. The takeover would have
 * to imitate those entries too, and a mistake there would abort the replay.
 *
 * <p><b>A node finds its mounts through their sockets, and not through the file {@code .masterinfo}</b>
 * ({@code LocalMounts}). Reading that file blocks while there is no master. The kernel cannot kill a thread that waits
 * for a FUSE request, so the agent could not be restarted just when it is needed.
 *
 * <p><b>{@code mfsha evict} has no option that overrides a sign of life for a whole host.</b> {@code --session} names
 * single mounts instead, so the running mounts of a rebooted client are never included.
 *
 * <p><b>A returning mount is fenced by its session, and not by its address.</b> A rebooted host's new mounts then work
 * without a command, and so do other hosts behind the same address. Fencing every unknown session would need no list,
 * but each client would have to mount again after a network outage of more than a day.
 *
 * <p><b>An eviction does not ask for ARP replies.</b> Clouds and routers with proxy ARP answer for hosts that are off,
 * and the command would always refuse there.
 */
package org.mfsha.agent.operations.mounts;
