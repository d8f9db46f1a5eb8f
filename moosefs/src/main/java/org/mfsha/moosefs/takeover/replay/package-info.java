/**
 * Works around the defects of mfsmaster's replay (docs/reference/moosefs-defects.md). {@code ReplayFilter} masks
 * entries, and {@code CheckpointRepair} corrects a checkpoint.
 */
package org.mfsha.moosefs.takeover.replay;
