/**
 * Decides when the recovery stops waiting for mounts, and when each connection goes back to mfsmaster; see "Phases" in
 * docs/internals/recovery.md.
 */
package org.mfsha.moosefs.recovery.handover;
