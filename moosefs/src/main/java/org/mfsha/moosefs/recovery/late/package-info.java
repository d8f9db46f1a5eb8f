/**
 * Tracks which mounts have been recovered, so that the proxy keeps the others after the handover; see "Late mounts" in
 * docs/internals/recovery.md.
 *
 * <p>The policy calls {@code LateMounts}. Each protection has its own rules for a late mount, and queries
 * {@code LateMountView}.
 */
package org.mfsha.moosefs.recovery.late;
