/**
 * Works around the defects of mfsmaster's replay (docs/reference/moosefs-defects.md). {@code ReplayFilter} masks
 * entries, and {@code CheckpointRepair} corrects a checkpoint.
 *
 * <p><b>Invalid records of open files and locks are corrected in a copy of the checkpoint.</b> Even a read-only client
 * can cause such records in every checkpoint, so requesting another save does not help. mfsmaster's option {@code -i}
 * would skip these records, but it also ends the replay silently at the first rejected entry.
 *
 * <p><b>Not every entry that a writable client can make unreplayable is masked.</b> A standby does not mask the end of
 * a write to an arbitrary unknown chunk, because that would need a table of all chunks. A client that can send this
 * request can also overwrite any file, or crash mfsmaster.
 */
package org.mfsha.moosefs.takeover.replay;
