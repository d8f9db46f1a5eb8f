/**
 * Decides when the recovery stops waiting for mounts, and when each connection goes back to mfsmaster; see "Phases" and
 * "Handover" in docs/internals/recovery.md.
 */
package org.mfsha.moosefs.recovery.handover;
