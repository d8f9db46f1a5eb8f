package org.mfsha.node.status;

/**
 * The size of the archive and the time of its last update. Quarantined files are not counted.
 *
 * @param bytes the total compressed size of the archived files
 * @param lastArchivedMillis the last time at which all pending files had been archived, in milliseconds since the Unix
 *     epoch
 */
public record ArchiveStatus(long files, long bytes, long lastArchivedMillis) {}
