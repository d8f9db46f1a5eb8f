package org.mfsha.agent.config;

/**
 * The retention settings of the archive of checkpoints and changelog entries.
 *
 * @param keepDays how far back metadata can be restored, and how long quarantined files are kept
 * @param maxBytes the archive size above which the oldest files are deleted before {@code keepDays} have passed
 * @param checkpointHours the interval at which a checkpoint is archived
 * @param segmentMinutes the maximum delay before changelog entries are archived
 */
public record ArchiveConfig(long keepDays, long maxBytes, long checkpointHours, long segmentMinutes) {}
