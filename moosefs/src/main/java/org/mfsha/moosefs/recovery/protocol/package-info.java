/**
 * Frames, decodes and builds the messages between a client and mfsmaster. It has no rule of the recovery.
 */
package org.mfsha.moosefs.recovery.protocol;
